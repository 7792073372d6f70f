package program

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	"simulacrum/internal/host/status"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/world"
)

// libraryShare is one in how many packages of other modules a wildcard can choose from in one run.
// Most functions that a server calls are those of its libraries for RPC, encoding and logging.
const libraryShare = 4

// variant is a program with breakpoints.
type variant struct {
	program   *guest.Program
	functions []function // by breakpoint
}

// function is a function of a program.
type function struct {
	name    string // as in a stack trace
	pkg     string // the import path
	own     bool   // it is in the module of the main package
	library bool   // it is in another module, and not in the standard library
}

// mainModule matches the module of the main package in a program's build information.
var mainModule = regexp.MustCompile(`\Apath\t[^\n]+\nmod\t([^\t\n]+)`)

// buildInfoStart precedes the build information in a Go program.
const buildInfoStart = "\x30\x77\xaf\x0c\x92\x74\x08\x02\x41\xe1\xc1\x07\xe6\xd6\x18\xe6"

// listFunctions returns the functions of a module, in the order of guest.Functions.
func listFunctions(module []byte) ([]function, error) {
	names, err := guest.Functions(module)
	if err != nil {
		return nil, err
	}
	own := "main"
	for part := range bytes.SplitSeq(module, []byte(buildInfoStart)) {
		if m := mainModule.FindSubmatch(part); m != nil {
			own = string(m[1])
		}
	}
	all := make([]function, len(names))
	for i, name := range names {
		f := function{name: name, pkg: packageOf(name)}
		first, _, _ := strings.Cut(f.pkg, "/")
		f.own = f.pkg == "main" || f.pkg == own || strings.HasPrefix(f.pkg, own+"/")
		f.library = !f.own && strings.Contains(first, ".") && !strings.Contains(first, ":") // as in type:.eq.T
		all[i] = f
	}
	return all, nil
}

// packageOf returns the import path in the name of a function.
func packageOf(name string) string {
	slash := strings.LastIndexByte(name, '/') + 1
	last, _, _ := strings.Cut(name[slash:], ".")
	return strings.ReplaceAll(name[:slash]+last, "%2e", ".")
}

// listFunctions sets c.functions if that is nil. The caller holds the lock of loaded.
func (c *compiled) listFunctions() (err error) {
	if c.functions == nil {
		c.functions, err = listFunctions(c.module)
	}
	return err
}

// isNamed reports whether a plan's name stands for the function. It may omit the import path up to
// its last slash.
func (f function) isNamed(name string) bool {
	return f.name == name || f.name[strings.LastIndexByte(f.name, '/')+1:] == name
}

// withBreakpoints returns the variant for the functions that a plan waits for. All functions outside
// of the standard library get a breakpoint, so that the plans of all seeds share one variant.
func (c *compiled) withBreakpoints(patterns nemesis.Patterns) (*variant, error) {
	names := patterns.Functions()
	if len(names) == 0 && !patterns.ChoosesFunction() {
		return &variant{program: c.Program}, nil
	}
	loaded.Lock()
	defer loaded.Unlock()
	if err := c.listFunctions(); err != nil {
		return nil, err
	}
	selected, key := make([]bool, len(c.functions)), ""
	for i, f := range c.functions {
		if selected[i] = f.own || f.library; !selected[i] && slices.ContainsFunc(names, f.isNamed) {
			selected[i], key = true, key+f.name+"\n"
		}
	}
	if v := c.variants[key]; v != nil {
		return v, nil
	}
	defer status.Begin(translatingStatus).End()
	program, err := c.WithBreakpoints(c.module, selected)
	if err != nil {
		return nil, err
	}
	v := &variant{program: program, functions: c.functions}
	c.variants[key] = v
	return v, nil
}

// breakpoints is a program as one run executes it.
type breakpoints struct {
	program *guest.Program
	probes  [][]env.Probe // the probes that a call reaches, indexed by breakpoint
	main    int           // the breakpoint of main.main

	selector   *functionSelector
	unselected []function // all functions until selectFunctions is called, if the plan has a wildcard
}

// breakpointsIn returns the breakpoints of the program for the run of a process.
func (c *compiled) breakpointsIn(e env.Env) (*breakpoints, error) {
	byProgram := world.Shared(e, "breakpoints", func() map[*compiled]*breakpoints { return map[*compiled]*breakpoints{} }) // looked up only
	if b, ok := byProgram[c]; ok {
		return b, nil
	}
	patterns := world.Patterns(e)
	v, err := c.withBreakpoints(patterns)
	if err != nil {
		return nil, err
	}
	b := &breakpoints{selector: selectorOf(e), program: v.program, probes: make([][]env.Probe, len(v.functions))}
	for i, f := range v.functions {
		if f.name == "main.main" {
			b.main = i
		}
		for _, name := range patterns.Functions() {
			if f.isNamed(name) {
				b.probes[i] = append(b.probes[i], nemesis.FunctionProbe(name))
			}
		}
	}
	if patterns.ChoosesFunction() {
		b.unselected = v.functions
	}
	byProgram[c] = b
	return b, nil
}

// selectFunctions adds the probes of the functions that wildcards can choose.
func (b *breakpoints) selectFunctions(patterns nemesis.Patterns) {
	for i, f := range b.unselected {
		if b.selector.selects(f) && !slices.Contains(patterns.Functions(), f.name) {
			b.probes[i] = append(b.probes[i], nemesis.FunctionProbe(f.name))
		}
	}
	b.unselected = nil
}

// isChosen reports whether wildcards can choose the functions of a library's package in the run
// that has drawn salt.
func isChosen(pkg string, salt uint64) bool {
	return rand.New(rand.NewPCG(salt, uint64(crc32.ChecksumIEEE([]byte(pkg))))).IntN(libraryShare) == 0
}

// preparePatterns compiles the programs of the nodes for a plan. Each function that the plan waits
// for must be in one of them, and each program must have its focus.
func (all parts) preparePatterns(patterns nemesis.Patterns) error {
	for _, versions := range all {
		if err := versions[0].checkFocus(); err != nil {
			return err
		}
	}
	missing := slices.Clone(patterns.Functions())
	for _, p := range slices.Concat(all...) {
		v, err := p.program.withBreakpoints(patterns)
		if err != nil {
			return fmt.Errorf("faults at functions of %s: %w", p.spec.Module+p.spec.Package, err)
		}
		for _, f := range v.functions {
			missing = slices.DeleteFunc(missing, f.isNamed)
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf(`at func %q: no program has this function: write its name as in a stack trace, such as "main.(*Log).Append", `+
			"and mark it //go:noinline if all its calls are inlined", missing[0])
	}
	return nil
}
