//go:build unix

package suite

import (
	osexec "os/exec"
	"syscall"
)

// isolate puts a command in a new process group, which receives SIGTERM when the command is
// canceled. The returned function kills what is left of the group.
func isolate(cmd *osexec.Cmd) (killGroup func()) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	return func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // usually the group is empty
}

func shellCommand(line string) []string { return []string{"sh", "-c", line} }
