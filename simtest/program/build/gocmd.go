package build

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// gocmd runs the go command for one module.
type gocmd struct {
	command string // "": go in PATH
	dir     string
	env     []string
	host    bool // for this machine, not for the simulator

	root, version string // of the standard library
	selection     string // GOTOOLCHAIN
	experiments   string // GOEXPERIMENT
	cache         string // of modules
	mod, work     string // files; work "": there is no workspace

	syscallNames nameSet // that the simulator implements
}

// run runs the go command, and returns its output. The error of a failed command is its message.
func (g *gocmd) run(args ...string) (string, error) {
	c := exec.Command(cmp.Or(g.command, "go"), args...)
	c.Dir = g.dir
	c.Env = append(os.Environ(), g.env...)
	if !g.host {
		c.Env = append(c.Env, "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0")
	}
	if !g.host && g.experiments != "" {
		c.Env = append(c.Env, "GOEXPERIMENT="+g.experiments)
	}
	var out, errs bytes.Buffer
	c.Stdout, c.Stderr = &out, &errs
	err := c.Run()
	if _, ok := errors.AsType[*exec.ExitError](err); ok {
		return out.String(), errors.New(strings.TrimSpace(errs.String()))
	} else if err != nil {
		return "", fmt.Errorf("the go command: %w; install Go, and have it in PATH", err)
	}
	return out.String(), nil
}

// look asks the go command for its toolchain and its module.
func (g *gocmd) look() error {
	out, err := g.run("env", "-json", "GOROOT", "GOVERSION", "GOMOD", "GOWORK", "GOMODCACHE", "GOTOOLCHAIN", "GOEXPERIMENT")
	if err != nil {
		return err
	}
	var e struct{ GOROOT, GOVERSION, GOMOD, GOWORK, GOMODCACHE, GOTOOLCHAIN, GOEXPERIMENT string }
	if err := json.Unmarshal([]byte(out), &e); err != nil {
		return err
	}
	g.root, g.version, g.mod, g.cache = e.GOROOT, e.GOVERSION, e.GOMOD, filepath.Clean(e.GOMODCACHE)
	g.selection, g.experiments = e.GOTOOLCHAIN, e.GOEXPERIMENT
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
