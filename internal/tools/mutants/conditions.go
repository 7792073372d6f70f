package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strings"

	"simulacrum/internal/host/source"
	"simulacrum/internal/tools/patch"
)

// The descriptions of the two mutations of a condition.
const alwaysTrue, neverTrue = "always true", "never true"

// conditionsOf returns two mutations for the condition of each if and case in a file. It leaves out
// the plain checks of errors, and the code that isIgnored and isIgnoredFunction describe.
func conditionsOf(text string, file *ast.File, info *types.Info) []mutation {
	m := &mutator{text: text, file: file, info: info}
	visit := func(n ast.Node, stack []ast.Node) bool {
		if isIgnored(n) {
			return false
		}
		e, isExpr := n.(ast.Expr)
		if !isExpr || !isCondition(e, stack) {
			return true
		}
		isConstant := info.Types[e].Value != nil
		if !isConstant && !m.isErrorCheck(e) {
			m.add(e, alwaysTrue)
			m.add(e, neverTrue)
		}
		return true
	}
	for _, decl := range file.Decls {
		m.function = "" // for the function literals of a variable
		if f, ok := decl.(*ast.FuncDecl); ok {
			if isIgnoredFunction(f.Name.Name) {
				continue
			}
			m.function = m.functionName(f)
		}
		ast.PreorderStack(decl, nil, visit)
	}
	return m.found
}

// sampleConditions returns the mutants of -conditions in random order, and the number of candidates.
// The candidates are in the packages of -package and on the lines that -diff has changed.
func sampleConditions(c Config, only string) (sample []candidate, total int, err error) {
	patterns, err := packagePatterns(c.Root, "-package", c.Packages)
	if err != nil {
		return nil, 0, err
	}
	var edits []patch.Edit
	if c.Diff != "" {
		edits, err = patch.WorkTree{Root: c.Root, Pathspec: "*.go"}.EditsSince(c.Diff)
		if err != nil {
			return nil, 0, fmt.Errorf("-diff: %w", err)
		}
	}
	if len(patterns) == 0 {
		patterns, err = editedPackages(c.Root, edits)
	}
	if err != nil || len(patterns) == 0 {
		return nil, 0, err
	}
	set, err := source.Load(c.Root, patterns...)
	if err != nil {
		return nil, 0, err
	}
	all, err := candidatesOf(set, c.Root, c.Seed, conditionsOf)
	if err != nil {
		return nil, 0, err
	}
	if c.Diff != "" {
		all = slices.DeleteFunc(all, func(cand candidate) bool { return !cand.isEdited(edits) })
	}
	if c.Sample > len(all) {
		return nil, 0, fmt.Errorf("-sample %d: there are only %d mutants", c.Sample, len(all))
	}
	slices.SortFunc(all, func(a, b candidate) int { return cmp.Compare(a.rank, b.rank) })
	sample, err = selectCandidates(all[:cmp.Or(c.Sample, len(all))], fields(only))
	return sample, len(all), err
}

// selectCandidates returns the candidates with the given IDs, or all if there are no IDs.
func selectCandidates(all []candidate, ids []string) ([]candidate, error) {
	if len(ids) == 0 {
		return all, nil
	}
	for _, id := range ids {
		if !slices.ContainsFunc(all, func(c candidate) bool { return c.id == id }) {
			return nil, fmt.Errorf("-only %s: no mutant of the sample has this id", id)
		}
	}
	return slices.DeleteFunc(all, func(c candidate) bool { return !slices.Contains(ids, c.id) }), nil
}

// editedPackages returns the packages of the module in which edits change more than tests.
func editedPackages(root string, edits []patch.Edit) (patterns []string, err error) {
	packages, err := listPackages(root)
	for _, p := range packages {
		changesCode := func(e patch.Edit) bool {
			return packageOf(e.File) == p.pattern && !strings.HasSuffix(e.File, "_test.go")
		}
		if slices.ContainsFunc(edits, changesCode) {
			patterns = append(patterns, p.pattern)
		}
	}
	return patterns, err
}

// packageOf returns the package of a file of the module, in the form that the go command takes.
func packageOf(file string) string { return "./" + path.Dir(file) }

// lineAt returns the line of a byte offset in the candidate's file.
func (c candidate) lineAt(offset int) int { return 1 + strings.Count(c.text[:offset], "\n") }

// isEdited reports whether one of the edits has a line of the mutated text.
func (c candidate) isEdited(edits []patch.Edit) bool {
	first, last := c.lineAt(c.from), c.lineAt(c.to)
	return slices.ContainsFunc(edits, func(e patch.Edit) bool {
		return e.File == c.name && max(first, e.Line) < min(last+1, e.Line+len(e.Old))
	})
}

// writeForced copies the module at root to dir, with a call of mutantswitch.Force around each
// condition. Unlike a copy of the function's body, that call is small enough for thousands of mutants.
func writeForced(root, dir string, conditions []candidate) error {
	insertions := map[string][]insertion{}
	for _, c := range conditions {
		call := fmt.Sprintf(" mutantswitch.Force(%q, %t, ", c.id, c.description == alwaysTrue)
		insertions[c.name] = append(insertions[c.name], insertion{c.from, call}, insertion{c.to, ")"})
	}
	return copyWithInsertions(root, dir, insertions)
}
