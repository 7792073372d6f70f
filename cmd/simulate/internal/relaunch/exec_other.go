//go:build !unix

package relaunch

import (
	"os"
	"os/exec"
)

// replaceProcess runs a child process, and exits with its code.
func replaceProcess(executable string, args []string) error {
	child := &exec.Cmd{Path: executable, Args: args, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
	err := child.Run()
	if child.ProcessState != nil {
		os.Exit(child.ProcessState.ExitCode())
	}
	return err
}
