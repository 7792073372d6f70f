package build

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// refused returns the units of which the go command complains, and records the first error of each.
func (c *compilation) refused(complaint string) (units []*unit) {
	for _, p := range c.packages {
		errors := errorsOf(p, complaint)
		if errors == "" {
			continue
		}
		u := c.unitOf(p, false)
		onlyInTests := strings.Count(errors, "_test.go:") == max(1, strings.Count(errors, ".go:"))
		if tests := c.unitOf(p, true); tests != nil && onlyInTests {
			u = tests
		}
		u.refusal = cmp.Or(u.refusal, errors)
		if !slices.Contains(units, u) {
			units = append(units, u)
		}
	}
	return units
}

// errorsOf returns the lines in which the loader, the compiler or the linker rejects a package.
func errorsOf(p listed, complaint string) string {
	var lines []string
	inSection := false
	for line := range strings.SplitSeq(complaint, "\n") {
		if heading, ok := strings.CutPrefix(line, "# "); ok {
			inSection = heading == p.ImportPath
			continue
		}
		belongs := inSection
		if strings.Contains(line, ": relocation target ") { // the linker's heading is the main package
			belongs = strings.HasPrefix(line, p.packagePath()+".") || inSection && strings.HasPrefix(line, "main.")
		} else if _, dir, ok := strings.Cut(line, "build constraints exclude all Go files in "); ok {
			belongs = dir == p.Dir
		} else if strings.HasPrefix(line, "package ") || strings.HasPrefix(line, "\timports ") || strings.HasPrefix(line, "FAIL") {
			belongs = false
		}
		if belongs {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

// fallBack advances each refused unit to its next selection. If one has none, the importers that need it
// only on Linux advance instead. It reports whether anything has changed.
func (c *compilation) fallBack(refused []*unit) (changed bool) {
	visited := map[*unit]bool{}
	for _, u := range refused {
		if u.canAdvance() {
			u.advance()
			changed = true
		} else if !u.tests {
			changed = c.avoid(u, u.refusal, visited) || changed
		}
	}
	return changed
}

// avoid advances the nearest importers of a unit that can do without it, and reports whether any has.
func (c *compilation) avoid(u *unit, refusal string, visited map[*unit]bool) (changed bool) {
	for _, importer := range c.units {
		if visited[importer] || !imports(importer.current().files, u) {
			continue
		}
		visited[importer] = true
		if !imports(importer.wasi, u) && importer.canAdvance() {
			importer.advance()
			importer.refusal = cmp.Or(importer.refusal, refusal)
			changed = true
		} else {
			changed = c.avoid(importer, refusal, visited) || changed
		}
	}
	return changed
}

// blamesPatches reports whether the go command complains of a patched package of the standard
// library. An edit can find its function in a new minor version, and yet use a name that has changed.
func (c *compilation) blamesPatches(complaint string) bool {
	lines, src := strings.Split(complaint, "\n"), filepath.Join(c.root, "src")
	for name := range c.standard {
		pkg, _ := filepath.Rel(src, filepath.Dir(name)) // each of them is below src
		if slices.Contains(lines, "# "+filepath.ToSlash(pkg)) {
			return true
		}
	}
	return false
}

// explain returns an error that says what the program, a library, the toolchain or the simulator lacks. It quotes
// the errors in the code for Linux, since those of the later attempts are only consequences.
func (c *compilation) explain(refused []*unit, failure error) error {
	text := failure.Error()
	if c.blamesPatches(text) {
		return fmt.Errorf("the changes for guests do not compile with %s:\n%s\nRun the command again with GOTOOLCHAIN=%s", c.version, text, fallbackToolchain)
	}
	if _, err := os.Stat(filepath.Join(filepath.Dir(c.mod), "vendor", "modules.txt")); err == nil && len(refused) == 0 {
		return fmt.Errorf("%s does not compile for the simulator, which does not use the folder vendor:\n%s\n"+
			"If a module is only in that folder, move it out, and add a replace directive for it to go.mod", c.target, text)
	}
	if len(refused) == 0 {
		return fmt.Errorf("%s does not compile:\n%s", c.target, text)
	}
	var lacking, errors []string
	for _, u := range c.units {
		if u.refusal != "" && !slices.Contains(errors, u.refusal) {
			errors = append(errors, u.refusal)
		}
	}
	for _, u := range refused {
		if slices.Equal(u.all.on(serverPlatform, c.fileTags()), u.wasi) {
			lacking = append(lacking, u.path)
		} else {
			lacking = append(lacking, u.path+" (tried with its files for Linux as well)")
		}
	}
	return fmt.Errorf("%s does not compile for the simulator, which is WebAssembly without cgo: %s has no files for that, or an error.\n%s\n"+
		"Use a version or a build tag (-tags) with a fallback in pure Go, or replace the package in go.mod", c.target, strings.Join(lacking, ", "), strings.Join(errors, "\n"))
}
