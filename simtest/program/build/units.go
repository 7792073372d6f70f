package build

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/base/modpath"
)

// sysModule makes real system calls in its files for Linux, so those are never compiled.
const sysModule = "golang.org/x/sys"

// packagePath returns the import path of the package's folder, also for its tests.
func (p listed) packagePath() string {
	if p.Module == nil {
		return p.ImportPath
	}
	below, _ := filepath.Rel(p.Module.Dir, p.Dir) // both are absolute
	return path.Join(p.Module.Path, filepath.ToSlash(below))
}

// isPorted reports whether the files of a package for WASI are the right ones for the simulator.
func (c *compilation) isPorted(p listed) bool {
	// The SDK's files for Linux only connect it to Antithesis, whose place the simulator takes.
	// Without cgo, they fail an assertion of their own.
	if p.Module.Path == path.Dir(assertPackage) {
		return true
	}
	return p.Module.Path == sysModule || p.packagePath() == modpath.Path+"/simtest/crash" || len(libraryFiles(p, c.libraries)) > 0
}

// addUnits reads and plans the packages that are new in the last listing.
func (c *compilation) addUnits() error {
	first := len(c.units)
	for _, p := range c.packages {
		for _, tests := range []bool{false, true} {
			wanted := !tests || c.tests && p.Dir == c.targetDir
			if !wanted || c.unitOf(p, tests) != nil {
				continue
			}
			files, err := readFolder(p.Dir, tests)
			if err != nil {
				return fmt.Errorf("the files of %s: %w", p.ImportPath, err)
			}
			u := &unit{listed: p, path: p.packagePath(), dir: p.Dir, tests: tests, all: files, wasi: files.on(wasiPlatform, c.fileTags())}
			c.units = append(c.units, u)
		}
	}
	// A plan depends on the importers, so all are read first.
	for _, u := range c.units[first:] {
		if c.isPorted(u.listed) && (!u.tests || u.listed.Module.Path != modpath.Path) {
			u.deployed = u.wasi
			u.selections = []selection{{files: u.wasi}}
		} else {
			u.plan(c.fileTags(), func(f *goFile) []string { return c.missingCalls(u, f) })
		}
	}
	return nil
}

// unitOf returns the unit of a package or of its tests, or nil.
func (c *compilation) unitOf(p listed, tests bool) *unit {
	name := p.packagePath()
	for _, u := range c.units {
		if u.path == name && u.tests == tests && u.listed.Module.Version == p.Module.Version {
			return u
		}
	}
	return nil
}

// imports reports whether one of the files imports a unit.
func imports(files fileSet, u *unit) bool {
	return slices.ContainsFunc(files, func(f *goFile) bool { return f.mayContain(u.path) && f.qualifiers(u.path) != nil })
}

// writeUnits writes the overlays of the units that are new or have another selection. It reports
// whether any of them has changes, which may import further packages.
func (c *compilation) writeUnits() (changed bool, err error) {
	for _, u := range c.units {
		if u.overlay != nil {
			continue
		}
		if err := c.writeUnit(u); err != nil {
			return false, fmt.Errorf("adapting %s: %w", u.path, err)
		}
		changed = changed || len(u.overlay) > 0
	}
	return changed, nil
}

// writeUnit writes the changed files of a unit to the scratch folder, and sets its overlay.
func (c *compilation) writeUnit(u *unit) error {
	files, err := c.changedFiles(u)
	if err == nil && len(files) > 0 && c.inModuleCache(u.dir) {
		if err := c.relocate(u); err != nil {
			return err
		}
		return c.writeUnit(u) // the files name their folder
	}
	u.overlay = map[string]string{}
	for name, text := range files {
		replacement := "" // the go command leaves the file out
		if text != nil {
			var err error
			if replacement, err = c.writeScratch(text); err != nil {
				return err
			}
		}
		u.overlay[filepath.Join(u.dir, name)] = replacement
	}
	return err
}

// writeScratch writes a new Go file to the scratch folder, and returns its path.
func (c *compilation) writeScratch(text []byte) (string, error) {
	c.written++
	file := filepath.Join(c.scratch, fmt.Sprintf("%d.go", c.written))
	return file, os.WriteFile(file, text, 0o666)
}

// changedFiles returns the rewritten files of a unit, and those that package overlay has for it.
func (c *compilation) changedFiles(u *unit) (map[string][]byte, error) {
	if u.tests || !c.isPorted(u.listed) {
		return u.rewrittenFiles(), nil
	}
	files := libraryFiles(u.listed, c.libraries)
	if u.path == sysModule+"/cpu" {
		// Libraries divide by the size of a cache line.
		const none, amd64 = "cacheLineSize = 0", "cacheLineSize = 64"
		for _, f := range u.wasi.where(func(f *goFile) bool { return f.mayContain(none) }) {
			files[f.name] = bytes.Replace(f.text, []byte(none), []byte(amd64), 1)
		}
	}
	if u.path == unixPackage && !c.inModuleCache(u.dir) {
		return files, c.completeUnix(u.dir, files)
	}
	return files, nil
}

// relocate takes a unit's module out of the module cache, where the go command allows no overlay.
func (c *compilation) relocate(u *unit) error {
	m := u.listed.Module
	if c.relocated[m.Dir] == "" {
		dir, err := c.outsideOfCache(m)
		if err == nil {
			err = c.replace(c.scratch, m, dir)
		}
		if err != nil {
			return err
		}
		c.relocated[m.Dir] = dir
	}
	u.dir = filepath.Join(c.relocated[m.Dir], strings.TrimPrefix(u.dir, m.Dir))
	return nil
}

// overlayFiles returns the overlay of the whole program.
func (c *compilation) overlayFiles() map[string]string {
	replaced := maps.Clone(c.standard)
	for _, u := range c.units {
		maps.Copy(replaced, u.overlay)
	}
	return replaced
}
