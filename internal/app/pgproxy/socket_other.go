//go:build !linux

package pgproxy

import (
	"io"
	"net"
)

// newSocket returns the connection itself. Only Linux has a stable interface for raw system calls.
func newSocket(conn net.Conn) io.ReadWriter { return conn }
