//go:build unix

package node

import "syscall"

// ownProcessGroup keeps Ctrl-C from reaching a child directly.
func ownProcessGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

func makeFilesPrivate() { syscall.Umask(0o077) }

// SetPaused sends SIGSTOP or SIGCONT.
func (p *Process) SetPaused(paused bool) {
	signal := syscall.SIGCONT
	if paused {
		signal = syscall.SIGSTOP
	}
	_ = p.cmd.Process.Signal(signal) // fails if it has exited
}
