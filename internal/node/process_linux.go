package node

import "syscall"

// dieWithParent also ends a child that is stopped, and so cannot notice that its input has closed.
func dieWithParent(a *syscall.SysProcAttr) { a.Pdeathsig = syscall.SIGKILL }
