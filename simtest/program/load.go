package program

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"simulacrum/internal/host/status"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/program/build"
)

// loaded are the programs of this process, by what was asked for and by what was compiled: tests and sweeps have many scenarios with one of
// them. A package is built once, so that all runs of a process have the same program, whatever is edited meanwhile.
var loaded = struct {
	sync.Mutex
	programs map[string]*compiled
	all      []*compiled
}{programs: map[string]*compiled{}}

// compiled is a program that is ready to run.
type compiled struct {
	*guest.Program
	assertions       []build.Assertion // that its source contains
	assertionCaveats []string          // see build.AssertionCaveats
	omissions        []string          // see build.Omissions
	constants        []build.BuiltConstant

	engine string
	module []byte
	// Guarded by loaded.
	functions []function          // nil until a plan waits for one
	variants  map[string]*variant // by their functions of the standard library
}

// portableEngine is the one name that Program.Engine takes.
const portableEngine = "wazero"

const translatingStatus = "translating the program to machine code"

// load builds a program if need be, and translates it to machine code.
func load(spec *Program) (*compiled, error) {
	loaded.Lock()
	defer loaded.Unlock()
	file, asked := spec.Module, spec.buildKey()+"\n"+spec.Engine
	if file == "" {
		if p := loaded.programs[asked]; p != nil {
			return p, nil
		}
		var err error
		if file, err = built(spec); err != nil {
			return nil, err
		}
	}
	module, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("%w; simulate build makes it", err)
	}
	var p *compiled
	// Comparing modules is much faster than hashing them.
	if i := slices.IndexFunc(loaded.all, func(o *compiled) bool { return o.engine == spec.Engine && bytes.Equal(o.module, module) }); i >= 0 {
		p = loaded.all[i]
	} else {
		compile := guest.Compile
		if spec.Engine == portableEngine {
			compile = guest.CompilePortable
		}
		p = &compiled{assertions: build.Assertions(module), omissions: build.Omissions(module), engine: spec.Engine, module: module, variants: map[string]*variant{}}
		p.assertionCaveats = build.AssertionCaveats(module)
		p.constants = build.Constants(module)
		step := status.Begin(translatingStatus)
		p.Program, err = compile(module, filepath.Join(cache(), "code"))
		step.End()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if err := guest.CheckRuntime(module); err != nil {
			p.Program.Close()
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		loaded.all = append(loaded.all, p)
	}
	if spec.Module == "" {
		loaded.programs[asked] = p
	}
	return p, nil
}

// buildKey returns a text that differs between programs that are built differently.
func (p *Program) buildKey() string {
	return fmt.Sprintf("%q %t %t %q %q %q", p.Package, p.Cover, p.Race, p.Tags, p.Library, p.withVersionSettings().Constants)
}

// cache is the folder of what is made once.
func cache() string {
	dir, err := os.UserCacheDir()
	if err != nil {
		dir = os.TempDir()
	}
	return filepath.Join(dir, "simulacrum")
}

// place returns the file of a package's module. Its name depends on all inputs of the build but the source.
func place(spec *Program) (string, error) {
	rules, err := build.Digest()
	sum := sha256.Sum256([]byte(spec.buildKey() + "\n" + rules))
	return filepath.Join(cache(), "programs", hex.EncodeToString(sum[:8])+".wasm"), err
}

// built returns the file of a package's module. One with an exact version is built once; others may have changed.
func built(spec *Program) (string, error) {
	_, version, _ := strings.Cut(spec.Package, "@")
	file, err := place(spec)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(file); err == nil && isExact(version) {
		return file, nil
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
		return "", err
	}
	p := build.Program{Package: spec.Package, Tags: spec.Tags, Cover: spec.Cover, Race: spec.Race, Output: file + fmt.Sprintf(".%d", os.Getpid())}
	p.Library = spec.Library
	p.Constants = buildConstants(spec.withVersionSettings().Constants)
	if filepath.IsAbs(spec.Package) {
		p.Dir, p.Package = spec.Package, "."
	}
	if err := p.Build(); err != nil {
		return "", err
	}
	return file, os.Rename(p.Output, file)
}
