//go:build !unix

package node

import "syscall"

func ownProcessGroup() *syscall.SysProcAttr { return nil }

func makeFilesPrivate() {}

// SetPaused is never reached: StartProcess fails on systems where children inherit no sockets.
func (p *Process) SetPaused(bool) {}
