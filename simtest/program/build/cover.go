package build

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
)

//go:embed covertool.go.txt
var coverToolSource []byte

// toolFlags returns the flag -toolexec, if the build needs one.
func (c *compilation) toolFlags() ([]string, error) {
	var command string
	adapted := slices.ContainsFunc(c.units, func(u *unit) bool { return !u.tests && len(u.overlay) > 0 })
	if c.cover && (adapted || len(c.overrides) > 0) {
		tool, err := c.coverTool()
		if err != nil {
			return nil, fmt.Errorf("building the helper for coverage: %w", err)
		}
		command = `"` + tool + `" `
		c.env = append(c.env, "SIMULACRUM_OVERLAY="+c.overlayFile())
	}
	if c.compiler != "" {
		command += `"` + c.compiler + `"`
	}
	if command == "" {
		return nil, nil
	}
	return []string{"-toolexec=" + command}, nil
}

// coverTool returns the path of the compiled coverToolSource.
func (c *compilation) coverTool() (string, error) {
	files := map[string][]byte{"main.go": coverToolSource, "go.mod": []byte("module covertool\ngo 1.27\n")}
	dir, err := stored("cover-"+runtime.GOOS+"-"+runtime.GOARCH, "", files)
	if err != nil {
		return "", err
	}
	tool := filepath.Join(dir, "toolexec.exe") // Windows needs the suffix
	if _, err := os.Stat(tool); err == nil {
		return tool, nil
	}
	return tool, c.buildForHost(tool, dir, "-mod=mod", ".")
}

// buildForHost runs go build in a folder, and then moves the executable into place.
func (c *compilation) buildForHost(executable, dir string, args ...string) error {
	draft := executable + "." + filepath.Base(c.scratch)
	defer os.Remove(draft)
	env := append(slices.Clone(c.env), "GOOS="+runtime.GOOS, "GOARCH="+runtime.GOARCH, "GOWORK=off")
	host := &gocmd{command: c.command, dir: dir, host: true, env: env}
	if _, err := host.run(append([]string{"build", "-buildvcs=false", "-o", draft}, args...)...); err != nil {
		return err
	}
	return os.Rename(draft, executable)
}
