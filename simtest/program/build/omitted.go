package build

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// omissionSection is the name of the custom section of a module that holds its Omissions.
const omissionSection = "simulacrum.omissions"

// Omissions returns a line for each package of a compiled module that has other code on Linux.
func Omissions(module []byte) []string { return readSection[string](module, omissionSection) }

// wantsLinuxTests reports whether p is the package under test and has tests only for Linux. They
// are compiled, with the package's Linux code, unless that has failed.
func (c *compilation) wantsLinuxTests(p listed) bool {
	if !c.tests || c.linuxTestsRefused != nil || p.Dir != c.targetDir || p.Module.Path == sysModule {
		return false
	}
	files, _ := linuxFiles(p.Dir, c.fileTags(), true) // the go command reports an unreadable folder
	return slices.ContainsFunc(slices.Collect(maps.Values(files)), func(text []byte) bool { return text != nil })
}

// omittedFiles returns the files that a platform has in dir, and that were not compiled.
func (c *compilation) omittedFiles(on platform, dir string, tests bool) []string {
	wanted, _ := on.list(dir, c.fileTags(), tests) // the package has compiled, so its folder is readable
	has, _ := wasiPlatform.list(dir, c.fileTags(), tests)
	return slices.DeleteFunc(wanted, func(name string) bool {
		return slices.Contains(has, name) || c.swapped[filepath.Join(dir, unconstrainedName(name))] != ""
	})
}

// maxNamedFiles is how many of its omitted files the line on a package names.
const maxNamedFiles = 3

// stubs describes the packages that were compiled without their Linux code. Portable replacements
// for assembly do not count.
func (c *compilation) stubs() (lines []string) {
	seen := map[string]bool{} // go list repeats the package under test
	for _, p := range c.packages {
		if seen[p.Dir] || p.Module.Path == sysModule {
			continue
		}
		seen[p.Dir] = true
		if files := c.omittedFiles(platform{"linux", "wasm"}, p.Dir, false); len(files) > 0 && !c.linux[p.ImportPath] {
			if len(files) > maxNamedFiles {
				files = append(files[:maxNamedFiles], "...")
			}
			name, _, _ := strings.Cut(p.ImportPath, " ")
			lines = append(lines, fmt.Sprintf("%s has its code for other systems in place of %s", name, strings.Join(files, ", ")))
		}
	}
	return lines
}

// omittedTests describes the test files that go test would run on Linux and that were left out,
// or returns "".
func (c *compilation) omittedTests() string {
	files := c.omittedFiles(serverPlatform, c.targetDir, true)
	if !c.tests || len(files) == 0 {
		return ""
	}
	text := fmt.Sprintf("%s: these tests are not compiled for the simulator: %s", c.target, strings.Join(files, ", "))
	if c.linuxTestsRefused != nil {
		text += "\n" + c.linuxTestsRefused.Error()
	}
	return text
}

// writeWithOmissions writes the program to a file, and reports what it lacks there and to the log.
func (c *compilation) writeWithOmissions(file string, log io.Writer) error {
	omitted, stubs := c.omittedTests(), c.stubs()
	if err := c.writeProgram(file); errors.Is(err, ErrNoTests) && omitted != "" {
		return errors.New(omitted)
	} else if err != nil {
		return err
	}
	if omitted != "" {
		stubs = append(stubs, omitted)
	}
	for _, line := range stubs {
		fmt.Fprintln(cmp.Or(log, io.Discard), "notice:", line)
	}
	return appendSection(file, omissionSection, stubs)
}
