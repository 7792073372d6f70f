//go:build !unix

package suite

import osexec "os/exec"

// isolate does nothing on systems without process groups: only the command itself is killed.
func isolate(*osexec.Cmd) (killGroup func()) { return func() {} }

func shellCommand(line string) []string { return []string{"cmd", "/C", line} }
