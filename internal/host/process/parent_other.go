//go:build !linux

package process

import "os/exec"

// DieWithParent has nothing to set here. On Unix, a paused process receives SIGHUP when its group
// loses its parent, and Windows pauses no processes.
func DieWithParent(*exec.Cmd) {}
