// Package process has the operations on processes that differ between operating systems: process
// groups, signals, accounts and the use of resources.
//
// A Group and Detach work on all systems. The functions whose comments say "needs Unix" panic on
// Windows, so a feature that uses them first calls RequireUnix.
package process

import (
	"fmt"
	"os/exec"
	"runtime"
)

// RequireUnix returns an error with a remedy if this system is not a Unix. feature is the subject of
// the error's sentence, such as "a real node".
func RequireUnix(feature string) error { return requireUnix(runtime.GOOS, feature) }

func requireUnix(goos, feature string) error {
	if goos != "windows" {
		return nil
	}
	return fmt.Errorf("%s needs a Unix system, such as Linux or macOS; on Windows, run it in WSL", feature)
}

// NewGroup returns the group of a command that has not started. Start it with Group.Start.
func NewGroup(cmd *exec.Cmd) *Group {
	Detach(cmd)
	return &Group{cmd: cmd}
}

// Account identifies a user and a group of a Unix system.
type Account struct{ UID, GID int }
