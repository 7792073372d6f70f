package build

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"simulacrum/internal/status"
	"simulacrum/sim/guest/overlay"
)

// Program says what to compile.
type Program struct {
	Dir     string // in which the go command runs; "": the current one
	Package string // as for go build, or with @VERSION as for go install
	Output  string // the file
	Tags    string // build tags
	// Cover adds coverage counters to the packages that CoverPackages matches, as -coverpkg of go build
	// does; "": those of the program's own module.
	Cover         bool
	CoverPackages string
	// Race adds the race detector.
	Race bool

	Log io.Writer // if not nil, receives which packages were compiled with or without their Linux code
}

// Build compiles the program. Its errors say which package, or which version of Go, is in the way, and what to do.
func (p Program) Build() error { return p.build(&compilation{}) }

// BuildTests compiles the tests of the package, as go test -c does, and returns the package's folder.
func (p Program) BuildTests() (dir string, err error) {
	c := &compilation{tests: true}
	if err := p.build(c); err != nil {
		return "", err
	}
	return c.targetDir, nil
}

// build compiles the program or its tests, and shows its progress on a terminal.
func (p Program) build(c *compilation) error {
	shown := p.Package
	if shown == "." && p.Dir != "" {
		shown = filepath.Base(p.Dir)
	}
	defer status.Begin("building " + shown + " (the first build takes a minute or two)").End()
	if p.Log != nil {
		p.Log = status.Writer(p.Log)
	}
	out, err := filepath.Abs(p.Output)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "simulate-build-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	g := &gocmd{dir: p.Dir}
	target := p.Package
	if name, version, ok := strings.Cut(p.Package, "@"); ok {
		if g.dir, err = fetch(scratch, name, version, c.tests); err != nil {
			return err
		}
		target = name
	}
	if err := g.look(); err != nil {
		return err
	}
	name, library := "std", overlay.Standard
	if p.Race {
		name, library = "std-race", overlay.StandardWithRace
	}
	_, replaced, err := g.patchRoot(name, library)
	if err != nil {
		return err
	}
	c.gocmd, c.scratch, c.target, c.tags, c.standard, c.linux = g, scratch, target, p.Tags, replaced, map[string]bool{}
	c.cover, c.coverPackages = p.Cover, p.CoverPackages
	if p.Race {
		if err := c.enableRace(p); err != nil {
			return err
		}
	}
	if err := c.compile(); err != nil {
		return err
	}
	if p.Log != nil && len(c.linux) > 0 {
		fmt.Fprintf(p.Log, "compiled from their files for Linux: %s\n", strings.Join(slices.Sorted(maps.Keys(c.linux)), ", "))
	}
	if err := c.writeWithOmissions(out, p.Log); err != nil {
		return err
	}
	return c.appendAssertions(out)
}

// ErrNoTests is the error of BuildTests for a package without test files.
var ErrNoTests = errors.New("no test files")

// Packages returns the import paths that a pattern such as ./... matches in the current folder's module.
func Packages(pattern, tags string) ([]string, error) {
	out, err := (&gocmd{host: true}).run("list", "-tags="+tags, "-find", "--", pattern)
	return strings.Fields(out), err
}

// fetch makes a module that has a package of another.
func fetch(scratch, name, version string, tests bool) (dir string, err error) {
	defer status.Begin("downloading " + name + "@" + version).End()
	dir = filepath.Join(scratch, "module")
	if err := os.Mkdir(dir, 0o777); err != nil {
		return "", err
	}
	g := &gocmd{dir: dir, env: []string{"GOWORK=off"}, host: true}
	if _, err := g.run("mod", "init", "example.test/scratch"); err != nil {
		return "", err
	}
	if _, err := g.run("get", fmt.Sprint("-t=", tests), name+"@"+version); err != nil {
		return "", fmt.Errorf("cannot download %s@%s: %w", name, version, err)
	}
	return dir, g.adoptDirectives(name, tests)
}

// adoptDirectives copies the replacements of a package's module, and for tests its GODEBUG defaults,
// which would apply in its own repository. Replacements by folders are not published with it.
func (g *gocmd) adoptDirectives(name string, tests bool) error {
	file, err := g.run("list", "-e", "-f", "{{with .Module}}{{.GoMod}}{{end}}", name)
	if file = strings.TrimSpace(file); err != nil || file == "" {
		return err
	}
	text, err := g.run("mod", "edit", "-json", file)
	if err != nil {
		return err
	}
	var mod struct {
		debugSettings
		Replace []replacement
	}
	if err := json.Unmarshal([]byte(text), &mod); err != nil {
		return err
	}
	if tests {
		if err := g.adoptDebugSettings(mod.debugSettings); err != nil {
			return err
		}
	}
	for _, r := range mod.Replace {
		if r.New.Version == "" {
			continue
		}
		if _, err := g.run("mod", "edit", "-replace="+r.Old.String()+"="+r.New.String()); err != nil {
			return err
		}
	}
	return nil
}

// replacement is a replace directive, as go mod edit -json prints it.
type replacement struct{ Old, New moduleVersion }

type moduleVersion struct{ Path, Version string }

// String is the form that go mod edit takes.
func (m moduleVersion) String() string { return strings.TrimSuffix(m.Path+"@"+m.Version, "@") }

// gocmd runs the go command for one module.
type gocmd struct {
	dir  string
	env  []string
	host bool // for this machine, not for the simulator

	root, version string // of the standard library
	cache         string // of modules
	mod, work     string // files; work "": there is no workspace

	syscallNames nameSet // that the simulator implements
}

func (g *gocmd) run(args ...string) (string, error) {
	c := exec.Command("go", args...)
	c.Dir = g.dir
	c.Env = append(os.Environ(), g.env...)
	if !g.host {
		c.Env = append(c.Env, "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0")
	}
	var out, errs bytes.Buffer
	c.Stdout, c.Stderr = &out, &errs
	err := c.Run()
	var ended *exec.ExitError
	if errors.As(err, &ended) {
		return out.String(), errors.New(strings.TrimSpace(errs.String()))
	} else if err != nil {
		return "", fmt.Errorf("the go command: %w; install Go, and have it in PATH", err)
	}
	return out.String(), nil
}

// look asks which Go and which module there is.
func (g *gocmd) look() error {
	out, err := g.run("env", "-json", "GOROOT", "GOVERSION", "GOMOD", "GOWORK", "GOMODCACHE")
	if err != nil {
		return err
	}
	var e struct{ GOROOT, GOVERSION, GOMOD, GOWORK, GOMODCACHE string }
	if err := json.Unmarshal([]byte(out), &e); err != nil {
		return err
	}
	g.root, g.version, g.mod, g.cache = e.GOROOT, e.GOVERSION, e.GOMOD, e.GOMODCACHE
	if e.GOWORK != "off" {
		g.work = e.GOWORK
	}
	if g.mod == "" || g.mod == os.DevNull {
		return errors.New("there is no go.mod in this folder or above it: run it in the program's module, or name a package with its version")
	}
	return nil
}

// rootPatch returns changed files of GOROOT/src, as overlay.Standard does.
type rootPatch func(version string, read func(name string) ([]byte, error)) (map[string][]byte, error)

// patchedRoot is the result of a rootPatch, with the generated declarations.
type patchedRoot struct {
	files        map[string][]byte
	syscallNames nameSet
}

// patchedRoots holds a patchedRoot by the patch's name, GOROOT and version. simulate test builds
// many packages in one process.
var patchedRoots sync.Map

// patchedFiles returns the files of a patch, which the caller must not change.
func (g *gocmd) patchedFiles(name string, patch rootPatch) (map[string][]byte, error) {
	key := [...]string{name, g.root, g.version}
	if known, ok := patchedRoots.Load(key); ok {
		g.syscallNames = known.(patchedRoot).syscallNames
		return known.(patchedRoot).files, nil
	}
	files, err := patch(g.version, func(name string) ([]byte, error) {
		return os.ReadFile(filepath.Join(g.root, "src", filepath.FromSlash(name)))
	})
	if err == nil {
		err = g.completeSyscall(files)
	}
	if err == nil {
		patchedRoots.Store(key, patchedRoot{files, g.syscallNames})
	}
	return files, err
}

// patchRoot writes the files of a patch to a folder in the cache, and returns which they replace.
func (g *gocmd) patchRoot(name string, patch rootPatch) (dir string, replaced map[string]string, err error) {
	src := filepath.Join(g.root, "src")
	files, err := g.patchedFiles(name, patch)
	if err != nil {
		return "", nil, err
	}
	dir, err = stored(name+"-"+g.version, "", files)
	if err != nil {
		return "", nil, err
	}
	replaced = map[string]string{}
	for name := range files {
		replaced[filepath.Join(src, filepath.FromSlash(name))] = filepath.Join(dir, filepath.FromSlash(name))
	}
	return dir, replaced, nil
}
