package build

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"simulacrum/internal/host/status"
	"simulacrum/simtest/internal/guest/overlay"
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
	// Library is MODULE@VERSION, which replaces the version that the program requires; "": none.
	Library string
	// Constants get other values.
	Constants []Constant

	Log io.Writer // if not nil, receives which packages were compiled without their Linux code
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
		name, library = "std-race", standardWithRace
	}
	replaced, err := g.prepareToolchain(name, library, p.Log)
	if err != nil {
		return err
	}
	g.experiments = strings.TrimPrefix(g.experiments+","+overlay.Experiments(), ",")
	c.gocmd, c.scratch, c.target, c.tags, c.standard = g, scratch, target, p.Tags, replaced
	c.cover, c.coverPackages = p.Cover, p.CoverPackages
	c.library = p.Library
	for i, k := range p.Constants {
		if err := k.Validate(); err != nil {
			return err
		}
		c.overrides = append(c.overrides, &override{Constant: k, index: i, conversions: map[sourceLine]string{}})
	}
	if p.Race {
		if err := c.enableRace(p); err != nil {
			return err
		}
	}
	if err := c.compile(); err != nil {
		return err
	}
	if err := c.writeWithOmissions(out, p.Log); err != nil {
		return err
	}
	return errors.Join(c.appendAssertions(out), c.appendConstants(out))
}

// ErrNoTests is the error of BuildTests for a package without test files.
var ErrNoTests = errors.New("no test files")

// Packages returns the import paths that a pattern such as ./... matches in the current folder's module.
func Packages(pattern, tags string) ([]string, error) {
	out, err := (&gocmd{host: true}).run("list", "-tags="+tags, "-find", "--", pattern)
	return strings.Fields(out), err
}

// fetch creates a module that requires the package of another, and returns its folder.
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
	// The module is to require no newer Go than its packages do, so that another toolchain can build it.
	if _, err := g.run("mod", "edit", "-go="+strings.TrimPrefix(overlay.Release(), "go")+".0"); err != nil {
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
