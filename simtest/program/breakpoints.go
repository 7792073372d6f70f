package program

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/nemesis"
	"simulacrum/sim/guest"
)

// variant is a program with breakpoints at the functions that a plan waits for.
type variant struct {
	program *guest.Program
	found   []bool // which of the functions it has
}

// withBreakpoints returns the variant for a list of functions, which is compiled once.
func (c *compiled) withBreakpoints(functions []string) (variant, error) {
	if len(functions) == 0 {
		return variant{program: c.Program}, nil
	}
	loaded.Lock()
	defer loaded.Unlock()
	key := strings.Join(functions, "\n")
	if v, ok := c.variants[key]; ok {
		return v, nil
	}
	v := variant{program: c.Program}
	module, found, err := guest.WithBreakpoints(c.module, functions)
	if v.found = found; slices.Contains(found, true) {
		v.program, err = c.compile(module)
	}
	if err == nil {
		c.variants[key] = v
	}
	return v, err
}

// preparePatterns compiles the programs of the nodes for a plan. Each function that the plan waits
// for must be in one of them.
func (all parts) preparePatterns(patterns nemesis.Patterns) error {
	functions := patterns.Functions()
	var variants []variant
	for _, p := range slices.Concat(all...) {
		v, err := p.program.withBreakpoints(functions)
		if err != nil {
			return fmt.Errorf("faults at functions of %s: %w", p.spec.Module+p.spec.Package, err)
		}
		variants = append(variants, v)
	}
	for i, name := range functions {
		if !slices.ContainsFunc(variants, func(v variant) bool { return v.found[i] }) {
			return fmt.Errorf(`at func %q: no program has this function: write its name as in a stack trace, such as "main.(*Log).Append", `+
				"and mark it //go:noinline if all its calls are inlined", name)
		}
	}
	return nil
}
