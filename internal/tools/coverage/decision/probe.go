package decision

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/tools/patch"
)

// probeForms is the remedy for a missing or malformed probe.
const probeForms = `write "probe: FILE:FUNCTION: STATEMENT [when CONDITION]", "probe: none: REASON", ` +
	"or the quoted name of an env.Probe; go doc ./internal/tools/coverage/decision has examples"

// Probe holds the lines "probe:" of a patch's header. Without any, the decisions follow from the diff.
type Probe struct {
	// Unreachable is the reason why no run of -scenario all can reach the patch, or empty.
	Unreachable string
	places      []namedPlace
}

// namedPlace is a line of a Probe that names either a statement or an env.Probe.
type namedPlace struct {
	line                            string
	file, function, statement, when string
	envProbe                        string
}

// Add parses the value of a line "probe:".
func (p *Probe) Add(value string) error {
	reason, isNone := strings.CutPrefix(value, "none:")
	if p.Unreachable != "" || isNone && len(p.places) > 0 {
		return errors.New(`"probe: none" cannot be combined with another probe: remove one of them`)
	}
	if reason = strings.TrimSpace(reason); isNone && reason != "" {
		p.Unreachable = reason
		return nil
	}
	place := namedPlace{line: value}
	if name, err := strconv.Unquote(value); err == nil && name != "" {
		place.envProbe = name
		p.places = append(p.places, place)
		return nil
	}
	fields := strings.SplitN(value, ":", 3)
	if len(fields) < 3 || !isProgramFile(fields[0]) || strings.TrimSpace(fields[2]) == "" {
		return fmt.Errorf("%q is no probe: %s", value, probeForms)
	}
	place.file, place.function = fields[0], fields[1]
	statement, when, isGuarded := strings.Cut(fields[2], " when ")
	place.statement, place.when = strings.Join(strings.Fields(statement), " "), when
	if _, err := parser.ParseExpr(when); isGuarded && err != nil {
		return fmt.Errorf("%q after \"when\" is no Go expression: %w", when, err)
	}
	p.places = append(p.places, place)
	return nil
}

// Places returns the decisions that the lines name in the module at root, or else all those of the diff.
func (p Probe) Places(root string, diff []patch.FileDiff) (all []Decision, err error) {
	if len(p.places) == 0 {
		edits, err := patch.Edits(diff, root)
		if err != nil {
			return nil, err
		}
		return OfEdits(root, edits)
	}
	for _, place := range p.places {
		found, err := place.resolve(root)
		if err != nil {
			return nil, fmt.Errorf("probe: %s: %w", place.line, err)
		}
		all = append(all, found...)
	}
	return all, nil
}

// Resolve returns the decisions at which the probe fires, which are none only if it is unreachable.
func (p Probe) Resolve(root string, diff []patch.FileDiff) ([]Decision, error) {
	if p.Unreachable != "" {
		return nil, nil
	}
	all, err := p.Places(root, diff)
	if err != nil || len(p.places) > 0 {
		return all, err
	}
	// A statement beside a condition usually prepares it in every run, and would hide that the
	// condition never decides.
	for _, kind := range []Kind{Condition, Statement} {
		if found := slices.DeleteFunc(slices.Clone(all), func(d Decision) bool { return d.Kind != kind }); len(found) > 0 {
			return found, nil
		}
	}
	return nil, fmt.Errorf("no probe follows from the diff, which changes no statement of a function: in the header, %s", probeForms)
}

func (p namedPlace) resolve(root string) ([]Decision, error) {
	if p.envProbe != "" {
		return callsOfProbe(root, p.envProbe)
	}
	s, err := parseFile(root, p.file)
	if err != nil {
		return nil, err
	}
	f := s.function(p.function)
	if f == nil {
		return nil, fmt.Errorf("the file has no function %s: write Name or Type.Method", p.function)
	}
	var lines []int
	var match site
	for _, candidate := range allSites(f) {
		if strings.HasPrefix(s.code(candidate.Stmt), p.statement) {
			match = candidate
			lines = append(lines, s.position(candidate.Pos()).Line)
		}
	}
	switch {
	case len(lines) == 0:
		return nil, fmt.Errorf("no statement of %s starts with %q: copy its start from the unpatched code", p.function, p.statement)
	case len(lines) > 1:
		return nil, fmt.Errorf("the statements at lines %v start with %q: give more of the text, or name a statement nearby", lines, p.statement)
	}
	c := comparison{own: s, function: p.function}
	if p.when != "" {
		at := match.Pos()
		return []Decision{c.decision(Condition, at, p.when, at, mark{start: s.offset(at), when: p.when})}, nil
	}
	if n, isIf := match.Stmt.(*ast.IfStmt); isIf {
		return []Decision{c.hasValue(n.Cond, true, branchesOf(n, match))}, nil
	}
	return []Decision{c.executes(match)}, nil
}

// allSites returns the statements of all blocks and cases in a node.
func allSites(parent ast.Node) (sites []site) {
	for n := range ast.Preorder(parent) {
		switch n := n.(type) {
		case *ast.BlockStmt:
			sites = append(sites, sitesOf(n.List)...)
		case *ast.CaseClause:
			sites = append(sites, sitesOf(n.Body)...)
		}
	}
	// The block of a switch holds its cases, before which no statement can stand.
	return slices.DeleteFunc(sites, func(s site) bool {
		switch s.Stmt.(type) {
		case *ast.CaseClause, *ast.CommClause:
			return true
		}
		return false
	})
}
