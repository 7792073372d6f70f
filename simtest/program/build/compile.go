package build

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"simulacrum/sim/guest/overlay"
)

// compilation is the work on one program. It takes rounds: a package that the compiler refuses is tried again with its files for Linux, and
// those may import further packages.
type compilation struct {
	*gocmd
	scratch, target, tags string
	tests                 bool // compile the target's tests
	cover                 bool
	buildFlags            []string // that go list does not need
	coverPackages         string
	standard              map[string]string // the overlay of the standard library

	args     []string          // that go list and go build share
	linux    map[string]bool   // packages that are compiled from their files for Linux, by import path
	swapped  map[string]string // their overlay
	packages []listed          // all that the program imports, as of the last round

	mainPackage       string // its import path
	binary            []byte // nil: the package has no tests
	targetDir         string
	triedLinuxTests   bool
	linuxTestsRefused error // why the tests for Linux are left out
}

// listed is what go list says of a package.
type listed struct {
	ImportPath, Dir string
	Imports         []string
	GoFiles         []string
	Module          *module // nil: of the standard library, or not found
}

type module struct {
	Path, Version, Dir string
}

func (c *compilation) fileTags() fileTags { return fileTags{user: c.tags, goVersion: c.version} }

func (c *compilation) compile() error {
	known, err := overlay.Libraries()
	if err != nil {
		return err
	}
	if c.args, err = c.ownFiles(c.scratch); err != nil {
		return err
	}
	c.args = append(c.args, "-tags="+c.tags, "-overlay="+filepath.Join(c.scratch, "overlay.json"))
	c.swapped = map[string]string{}
	for {
		if err := c.settle(known); err != nil {
			return err
		}
		command := []string{"build"}
		if c.tests {
			command = []string{"test", "-c", "-vet=off"}
		}
		if c.cover && len(c.packages) > 0 {
			own := c.packages[len(c.packages)-1].Module.Path + "/..." // go list prints dependencies first
			command = append(command, "-covermode=set", "-coverpkg="+cmp.Or(c.coverPackages, own))
		}
		failure := c.link(slices.Concat(command, []string{"-trimpath", "-buildvcs=false", "-ldflags=-s -w"}, c.buildFlags))
		if failure == nil {
			return nil
		}
		refused, more := c.refused(failure.Error()), false
		for _, p := range append(c.incomplete(refused, failure.Error()), refused...) {
			if !c.linux[p.ImportPath] && c.hasLinux(p) {
				c.linux[p.ImportPath], more = true, true
			}
		}
		if !more && c.triedLinuxTests && c.linuxTestsRefused == nil {
			c.linuxTestsRefused, c.linux, c.swapped = c.explain(nil, failure), map[string]bool{}, map[string]string{}
		} else if !more {
			return c.explain(refused, failure)
		}
	}
}

// settle lists the program's packages, and adapts them, until that changes nothing any more.
func (c *compilation) settle(known []overlay.Library) error {
	for changed := true; changed; {
		if err := c.list(); err != nil {
			return err
		}
		var err error
		if changed, err = c.copyModules(known); err != nil {
			return err
		} else if changed {
			continue // their packages are elsewhere now
		}
		before := len(c.swapped)
		for _, p := range c.packages {
			if err := c.adapt(p, known); err != nil {
				return err
			}
		}
		changed = len(c.swapped) != before
	}
	return nil
}

func (c *compilation) list() error {
	replaced := maps.Clone(c.standard)
	maps.Copy(replaced, c.swapped)
	if err := writeOverlay(filepath.Join(c.scratch, "overlay.json"), replaced); err != nil {
		return err
	}
	out, err := c.run(slices.Concat([]string{"list", "-e", "-deps", fmt.Sprint("-test=", c.tests), "-json=ImportPath,Dir,Imports,GoFiles,Module"}, c.args, []string{c.target})...)
	if err != nil {
		return c.explain(nil, err)
	}
	c.packages = nil
	for in := json.NewDecoder(strings.NewReader(out)); in.More(); {
		var p listed
		if err := in.Decode(&p); err != nil {
			return fmt.Errorf("what go list says of %s: %w", c.target, err)
		}
		c.mainPackage, c.targetDir = p.ImportPath, p.Dir // go list prints dependencies first
		if p.Module != nil && p.Dir != "" {
			c.packages = append(c.packages, p)
		}
		if overlay.WantsLinux(p.ImportPath) {
			c.linux[p.ImportPath] = true
		}
	}
	if i := slices.IndexFunc(c.packages, c.wantsLinuxTests); i >= 0 {
		c.linux[c.packages[i].ImportPath], c.triedLinuxTests = true, true
	}
	return nil
}

// writeOverlay writes a file for the go command's -overlay.
func writeOverlay(file string, replaced map[string]string) error {
	text, err := json.Marshal(map[string]map[string]string{"Replace": replaced})
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o666)
}

// copyModules takes the modules that need changes out of the module cache, where the go command allows no overlay.
func (c *compilation) copyModules(known []overlay.Library) (changed bool, err error) {
	done := map[string]bool{}
	for _, p := range c.packages {
		m := p.Module
		needs := c.linux[p.ImportPath] || len(libraryFiles(p, known)) > 0
		if !needs || done[m.Path] || !c.inModuleCache(m.Dir) {
			continue
		}
		dir, err := copyOf(m)
		if err == nil {
			err = c.replace(c.scratch, m, dir)
		}
		if err != nil {
			return false, err
		}
		done[m.Path] = true
	}
	return len(done) > 0, nil
}

// adapt lays over a package the files that package overlay has for it, and its own for Linux if it is to have those.
func (c *compilation) adapt(p listed, known []overlay.Library) error {
	files := map[string][]byte{}
	if c.linux[p.ImportPath] {
		var err error
		if files, err = linuxFiles(p.Dir, c.fileTags(), false); err != nil {
			return fmt.Errorf("the files of %s for Linux: %w", p.ImportPath, err)
		}
	}
	maps.Copy(files, libraryFiles(p, known))
	if c.wantsLinuxTests(p) {
		tests, _ := linuxFiles(p.Dir, c.fileTags(), true) // it has just read them
		maps.Copy(files, tests)
	}
	if p.ImportPath == unixPackage && c.swapped[filepath.Join(p.Dir, generatedFile)] == "" {
		if err := c.completeUnix(p.Dir, files); err != nil {
			return fmt.Errorf("the declarations of %s for Linux: %w", p.ImportPath, err)
		}
	}
	for name, text := range files {
		name = filepath.Join(p.Dir, name)
		if _, done := c.swapped[name]; done {
			continue
		}
		c.swapped[name] = "" // the go command leaves the file out
		if text != nil {
			c.swapped[name] = filepath.Join(c.scratch, fmt.Sprintf("%d.go", len(c.swapped)))
			if err := os.WriteFile(c.swapped[name], text, 0o666); err != nil {
				return err
			}
		}
	}
	return nil
}

// hasLinux reports whether a package has other files for Linux. Those of golang.org/x/sys make real system calls, and are never taken.
func (c *compilation) hasLinux(p listed) bool {
	files, err := linuxFiles(p.Dir, c.fileTags(), false)
	return err == nil && len(files) > 0 && p.Module.Path != sysModule
}

// refused are the packages of which the go command complains.
func (c *compilation) refused(complaint string) []listed {
	lines := strings.Split(complaint, "\n")
	var all []listed
	for _, p := range c.packages {
		if slices.ContainsFunc(lines, func(line string) bool {
			return line == "# "+p.ImportPath || strings.HasSuffix(line, "build constraints exclude all Go files in "+p.Dir)
		}) {
			all = append(all, p)
		}
	}
	return all
}

var undefined = regexp.MustCompile(`(?m)undefined: \w+\.(\w+)$`)

// incomplete are the packages that compile, but have only in their files for Linux a name that a refused package takes from them.
func (c *compilation) incomplete(refused []listed, complaint string) []listed {
	var names []string
	for _, m := range undefined.FindAllStringSubmatch(complaint, -1) {
		names = append(names, m[1])
	}
	var all []listed
	for _, p := range c.packages {
		if slices.ContainsFunc(refused, func(r listed) bool { return slices.Contains(r.Imports, p.ImportPath) }) && c.declaresForLinux(p, names) {
			all = append(all, p)
		}
	}
	return all
}

func (c *compilation) declaresForLinux(p listed, names []string) bool {
	files, _ := linuxFiles(p.Dir, c.fileTags(), false) // an error leaves none
	for _, text := range files {
		if slices.ContainsFunc(declared(text), func(name string) bool { return slices.Contains(names, name) }) {
			return true
		}
	}
	return false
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

// explain returns an error that says what the program, a library or the toolchain lacks.
func (c *compilation) explain(refused []listed, failure error) error {
	text := failure.Error()
	for name, scratch := range c.swapped { // the compiler names the file that it read
		if scratch != "" {
			text = strings.ReplaceAll(text, scratch+":", name+":")
		}
	}
	if c.blamesPatches(text) {
		return fmt.Errorf("the changes for guests do not compile with %s:\n%s\nRun the command again with GOTOOLCHAIN=%s", c.version, text, fallbackToolchain)
	}
	if len(refused) == 0 {
		return fmt.Errorf("%s does not compile:\n%s", c.target, text)
	}
	var lacking []string
	for _, p := range refused {
		if c.linux[p.ImportPath] {
			p.ImportPath += " (tried with its files for Linux as well)"
		}
		lacking = append(lacking, p.ImportPath)
	}
	return fmt.Errorf("%s does not compile for the simulator, which is GOOS=wasip1 GOARCH=wasm without cgo: %s has no files for that, or an error.\n%s\n"+
		"Use a version or a build tag (-tags) with a fallback in pure Go, or replace the package in go.mod", c.target, strings.Join(lacking, ", "), text)
}
