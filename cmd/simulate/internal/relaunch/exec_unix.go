//go:build unix

package relaunch

import (
	"os"
	"syscall"
)

func replaceProcess(executable string, args []string) error {
	return syscall.Exec(executable, args, os.Environ())
}
