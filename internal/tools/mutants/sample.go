package main

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"go/ast"
	goparser "go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/host/source"
)

// generated is what an automatic mutant has besides its patch.
type generated struct {
	pkg          string // such as ./db/mvcc
	place        string // file and line
	patch        string // the text of Mutant.File
	instrumented string // the mutated file, with the call that reports the execution
}

// candidate is a mutation that a sample may choose.
type candidate struct {
	mutation
	id         string
	rank       string // a sample takes the lowest
	pkg        *source.Package
	file       int    // index into pkg.Files
	name, text string // of the file; the name is relative to the module
}

// sampleMutants returns c.Sample mutants of c.Packages, and the number of candidates. It ranks the
// candidates by a hash of the seed and their IDs. So a larger sample extends a smaller one, and a
// change to one function does not affect which mutants of the others are chosen.
func sampleMutants(c Config) (mutants []Mutant, total int, err error) {
	patterns, err := packagePatterns(c.Root, "-package", c.Packages)
	if err != nil {
		return nil, 0, err
	}
	set, err := source.Load(c.Root, patterns...)
	if err != nil {
		return nil, 0, fmt.Errorf("-package: %w", err)
	}
	all, err := candidatesOf(set, c.Root, c.Seed, mutationsOf)
	if err != nil {
		return nil, 0, err
	}
	slices.SortFunc(all, func(a, b candidate) int { return cmp.Compare(a.rank, b.rank) })
	for _, cand := range all {
		i := slices.IndexFunc(cand.variants, func(v variant) bool { return cand.compiles(set.Fset, v) })
		if i < 0 {
			continue
		}
		m, err := cand.mutant(c, cand.variants[i])
		if err != nil {
			return nil, 0, err
		}
		if mutants = append(mutants, m); len(mutants) == c.Sample {
			return mutants, len(all), nil
		}
	}
	return nil, 0, fmt.Errorf("-sample %d: the packages have only %d mutants", c.Sample, len(mutants))
}

// packagePatterns returns the folders that a flag names in the form that the go command takes.
func packagePatterns(root, flag string, folders []string) (patterns []string, err error) {
	for _, p := range folders {
		if info, err := os.Stat(filepath.Join(root, p)); !filepath.IsLocal(p) || err != nil || !info.IsDir() {
			return nil, fmt.Errorf("%s %s: name a folder of the module, such as db/mvcc", flag, p)
		}
		patterns = append(patterns, "./"+filepath.ToSlash(filepath.Clean(p)))
	}
	return patterns, nil
}

// candidatesOf returns the mutations that find makes of the packages, except in generated files.
func candidatesOf(set *source.Set, root string, seed uint64, find func(string, *ast.File, *types.Info) []mutation) (all []candidate, err error) {
	for _, p := range set.Packages {
		for i, file := range p.Files {
			if ast.IsGenerated(file) {
				continue
			}
			path := set.Fset.File(file.FileStart).Name()
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			name, err := filepath.Rel(root, path)
			if err != nil {
				return nil, err
			}
			c := candidate{pkg: p, file: i, name: filepath.ToSlash(name), text: string(text)}
			seen := map[string]int{} // distinguishes equal statements of one function
			for _, c.mutation = range find(c.text, file, p.Info) {
				key := fmt.Sprintln(c.name, c.function, c.description, c.text[c.from:c.to])
				seen[key]++
				c.id = "X" + hexHash(key, seen[key])[:8]
				c.rank = hexHash(c.id, seed)
				all = append(all, c)
			}
		}
	}
	return all, nil
}

func hexHash[N int | uint64](text string, n N) string {
	return fmt.Sprintf("%X", sha256.Sum256(fmt.Appendln(nil, text, n)))
}

// replaced returns the text of the file with a replacement for the mutated part. It removes a line
// that would be left blank.
func (c candidate) replaced(replacement string) string {
	before, after := c.text[:c.from], c.text[c.to:]
	if start := strings.TrimRight(before, "\t"); replacement == "" && strings.HasSuffix(start, "\n") && strings.HasPrefix(after, "\n") {
		return start + after[1:]
	}
	return before + replacement + after
}

// compiles reports whether the package type-checks with the variant. One invalid mutant would break
// the build that all share.
func (c candidate) compiles(fset *token.FileSet, v variant) bool {
	file, err := goparser.ParseFile(fset, c.name, c.replaced(v.plain), goparser.SkipObjectResolution)
	if err != nil {
		return false
	}
	files := slices.Clone(c.pkg.Files)
	files[c.file] = file
	_, err = (&types.Config{Importer: importsOf{c.pkg.Types}}).Check(c.pkg.Path, fset, files, nil)
	return err == nil
}

// importsOf is an importer of the packages that a type-checked package imports.
type importsOf struct{ pkg *types.Package }

// Import implements types.Importer.
func (i importsOf) Import(path string) (*types.Package, error) {
	for _, p := range i.pkg.Imports() {
		if p.Path() == path {
			return p, nil
		}
	}
	return nil, fmt.Errorf("%s does not import %s", i.pkg.Path(), path)
}

func (c candidate) mutant(config Config, v variant) (Mutant, error) {
	g := &generated{
		pkg:          packageOf(c.name),
		place:        fmt.Sprintf("%s:%d", c.name, c.lineAt(c.from)),
		instrumented: c.replaced(v.instrumented),
	}
	g.patch = fmt.Sprintf("id: %s\nrule: %s in %s\nscenarios: %s\n\n%s", c.id, c.description, c.function,
		strings.Join(config.Scenarios, ", "), unifiedDiff(c.name, c.text, c.replaced(v.plain)))
	m, err := ParseMutant(filepath.Join(config.Out, "auto", c.id+".patch"), g.patch)
	m.generated = g
	return m, err
}

// diffContext is the number of unchanged lines on each side of a change.
const diffContext = 3

// unifiedDiff returns the difference between two texts as one hunk.
func unifiedDiff(name, old, changed string) string {
	a, b := slices.Collect(strings.Lines(old)), slices.Collect(strings.Lines(changed))
	head, tail := 0, 0 // equal lines at the start and at the end
	for head < min(len(a), len(b)) && a[head] == b[head] {
		head++
	}
	for tail < min(len(a), len(b))-head && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}
	from, omitted := max(0, head-diffContext), max(0, tail-diffContext)
	var out strings.Builder
	fmt.Fprintf(&out, "--- a/%s\n+++ b/%s\n@@ -%d,%d +%d,%d @@\n", name, name, from+1, len(a)-omitted-from, from+1, len(b)-omitted-from)
	write := func(prefix string, lines []string) {
		for _, line := range lines {
			out.WriteString(prefix + line)
			if !strings.HasSuffix(line, "\n") {
				out.WriteString("\n\\ No newline at end of file\n")
			}
		}
	}
	write(" ", a[from:head])
	write("-", a[head:len(a)-tail])
	write("+", b[head:len(b)-tail])
	write(" ", a[len(a)-tail:len(a)-omitted])
	return out.String()
}
