//go:build !linux

package node

import "syscall"

// dieWithParent relies on the SIGHUP that a stopped process receives when its group is orphaned.
func dieWithParent(*syscall.SysProcAttr) {}
