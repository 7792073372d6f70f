//go:build !linux

package socket

import "net"

func tune(c net.Conn) net.Conn { return c }
