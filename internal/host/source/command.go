package source

import (
	"bytes"
	"fmt"
	"os/exec"
	"slices"
)

// BuildCommand builds the main package pkg, as seen from dir, into the file at the absolute path
// output. The executable has no debug information. flags are build flags of the go command.
//
// It uses go run, which unlike go build keeps executables in the build cache. Linking takes
// seconds, and unchanged sources are then linked only once.
func BuildCommand(dir, pkg, output string, flags ...string) error {
	if err := declareModule(dir); err != nil {
		return err
	}
	cmd := exec.Command("go", slices.Concat([]string{"run", "-exec", "cp"}, flags, []string{pkg, output})...)
	cmd.Dir = dir
	// Fewer garbage collections save a seventh of the compiler's time. The user's own GOGC comes later, and wins.
	cmd.Env = append([]string{"GOGC=400"}, cmd.Environ()...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s does not build (%w):\n%s", pkg, err, bytes.TrimSpace(out))
	}
	return nil
}
