package process

import (
	"os/exec"
	"syscall"
)

// DieWithParent makes a detached command end with this process even while it is paused, when it
// cannot notice that its input has closed.
func DieWithParent(cmd *exec.Cmd) { attributes(cmd).Pdeathsig = syscall.SIGKILL }
