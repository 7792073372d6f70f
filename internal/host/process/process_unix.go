//go:build unix

package process

import (
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

// Group is a command together with all processes that it starts. The ID of its process group is that
// of the command.
type Group struct{ cmd *exec.Cmd }

func attributes(cmd *exec.Cmd) *syscall.SysProcAttr {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	return cmd.SysProcAttr
}

// Detach makes a command start in a new process group, so that Ctrl-C does not reach it.
func Detach(cmd *exec.Cmd) { attributes(cmd).Setpgid = true }

// Start starts the command.
func (g *Group) Start() error { return g.cmd.Start() }

// Terminate asks all processes of the group to exit, with SIGTERM.
func (g *Group) Terminate() error { return syscall.Kill(-g.cmd.Process.Pid, syscall.SIGTERM) }

// Kill ends all processes of the group at once.
func (g *Group) Kill() error { return syscall.Kill(-g.cmd.Process.Pid, syscall.SIGKILL) }

// Close kills the processes that the command has left behind. Call it after the command's Wait.
func (g *Group) Close() {
	_ = g.Kill() // fails if the group is empty
}

// Shell returns the arguments that run a line in the system's shell.
func Shell(line string) []string { return []string{"sh", "-c", line} }

// DropTerminal makes a command start in a new session, which has no terminal. It needs Unix.
func DropTerminal(cmd *exec.Cmd) { attributes(cmd).Setsid = true }

// RunAs makes a command run with an account, unless that is nil. It needs Unix.
func RunAs(cmd *exec.Cmd, account *Account) {
	if account != nil {
		attributes(cmd).Credential = &syscall.Credential{Uid: uint32(account.UID), Gid: uint32(account.GID)}
	}
}

// SetPaused sends SIGSTOP or SIGCONT. It needs Unix.
func SetPaused(p *os.Process, paused bool) error {
	if paused {
		return p.Signal(syscall.SIGSTOP)
	}
	return p.Signal(syscall.SIGCONT)
}

// MakeFilesPrivate denies other users access to all files that this process creates. It needs Unix.
func MakeFilesPrivate() { syscall.Umask(0o077) }

// PeakMemory returns the largest resident size of a process that has ended, in bytes. It needs Unix.
func PeakMemory(state *os.ProcessState) int64 {
	peak := int64(state.SysUsage().(*syscall.Rusage).Maxrss)
	if runtime.GOOS != "darwin" {
		peak <<= 10 // from KiB
	}
	return peak
}
