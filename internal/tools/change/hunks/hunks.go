// Package hunks divides a change into hunks, and writes the sources of programs that have only some of them.
//
// A hunk is all that has changed in one declaration of Go code, or in one other file. Comments, layout and moves
// within a package are no change.
package hunks

import (
	"fmt"
	"go/ast"
	"path"
	"slices"
	"strings"

	"simulacrum/internal/tools/coverage/decision"
	"simulacrum/internal/tools/coverage/table"
)

// File is one that differs from the base. The text of a version that lacks it is "".
type File struct{ Name, Old, New string }

// Hunk is a changed or an added declaration, or a changed file that is not Go code.
type Hunk struct {
	File, Name string
	Line       int
	// Added is set if the base has nothing of this name. Such a hunk has an effect only through others.
	Added bool

	old, new decision.Definition // their Syntax is nil in a version that lacks it
}

// String returns the hunk's place and name.
func (h Hunk) String() string {
	if h.Name == "" {
		return h.File
	}
	return fmt.Sprintf("%s:%d: %s", h.File, h.Line, h.Name)
}

// Change is the difference between a base and the working tree.
type Change struct {
	Hunks []Hunk
	// Decisions are the places in db at which the hunks decide, and HunkOf has the hunk of each.
	Decisions []decision.Decision
	HunkOf    []int

	files   []File
	removed []decision.Definition
}

func isGo(file string) bool { return strings.HasSuffix(file, ".go") }

// definitions returns those of a version of a file.
func definitions(file, text string) ([]decision.Definition, error) {
	if text == "" {
		return nil, nil
	}
	return decision.Definitions(file, text)
}

// Divide returns the change that consists of the files.
func Divide(files []File) (*Change, error) {
	c := &Change{files: files}
	var current []decision.Definition
	for _, f := range files {
		if !isGo(f.Name) {
			c.Hunks = append(c.Hunks, Hunk{File: f.Name})
			continue
		}
		old, err := definitions(f.Name, f.Old)
		if err != nil {
			return nil, fmt.Errorf("the base's %w", err)
		}
		own, err := definitions(f.Name, f.New)
		if err != nil {
			return nil, err
		}
		c.removed, current = append(c.removed, old...), append(current, own...)
	}
	// Equal declarations are matched first, since the names init and _ can be declared twice.
	current = slices.DeleteFunc(current, func(d decision.Definition) bool {
		return c.take(d, func(old decision.Definition) bool { return old.Tokens(old.Syntax) == d.Tokens(d.Syntax) }).Syntax != nil
	})
	for _, d := range current {
		old := c.take(d, func(decision.Definition) bool { return true })
		line, _ := d.Lines()
		c.Hunks = append(c.Hunks, Hunk{File: d.File, Name: d.Name, Line: line, Added: old.Syntax == nil, old: old, new: d})
	}
	if len(c.Hunks) == 0 && len(c.removed) > 0 { // the lack of a method can change a run
		c.Hunks = append(c.Hunks, Hunk{File: c.removed[0].File})
	}
	return c, c.findDecisions()
}

// take returns the base's matching definition of the same name and package, which then is no removed one.
func (c *Change) take(d decision.Definition, matches func(old decision.Definition) bool) (old decision.Definition) {
	i := slices.IndexFunc(c.removed, func(old decision.Definition) bool {
		return old.Name == d.Name && path.Dir(old.File) == path.Dir(d.File) && matches(old)
	})
	if i >= 0 {
		old = c.removed[i]
		c.removed = slices.Delete(c.removed, i, i+1)
	}
	return old
}

func (c *Change) findDecisions() error {
	for _, f := range c.files {
		if !table.InDatabase(f.Name) || f.New == "" {
			continue
		}
		all, err := decision.Compare(f.Name, f.New, f.Old)
		if err != nil {
			return err
		}
		for _, d := range all {
			hunk := slices.IndexFunc(c.Hunks, func(h Hunk) bool {
				if h.File != d.File || h.new.Syntax == nil {
					return false
				}
				_, last := h.new.Lines()
				return h.Line <= d.Line && d.Line <= last
			})
			if hunk >= 0 && d.Kind != decision.Declaration {
				c.Decisions, c.HunkOf = append(c.Decisions, d), append(c.HunkOf, hunk)
			}
		}
	}
	return nil
}

// CanSwitch reports whether one program can hold both versions. That requires that the change only adds and removes
// declarations, adds fields, and changes the bodies of functions of db.
func (c *Change) CanSwitch() bool {
	return !slices.ContainsFunc(c.Hunks, func(h Hunk) bool {
		return !(h.Added && h.Name != "init" || h.changesOnlyBody() || h.onlyAddsFields())
	})
}

// CanLeaveOut reports whether it makes sense to run the change without a hunk.
func (h Hunk) CanLeaveOut() bool { return !h.Added && !h.onlyAddsFields() }

func (h Hunk) changesOnlyBody() bool {
	old, wasFunction := h.old.Syntax.(*ast.FuncDecl)
	f, isFunction := h.new.Syntax.(*ast.FuncDecl)
	return wasFunction && isFunction && old.Body != nil && f.Body != nil && table.InDatabase(h.File) && h.Name != "init" &&
		strings.TrimSuffix(h.old.Tokens(old), h.old.Tokens(old.Body)) == strings.TrimSuffix(h.new.Tokens(f), h.new.Tokens(f.Body))
}

func (h Hunk) onlyAddsFields() bool {
	old, own := fieldsOf(h.old), fieldsOf(h.new)
	return len(old) > 0 && !slices.ContainsFunc(old, func(field string) bool { return !slices.Contains(own, field) })
}

// fieldsOf returns the fields of a single struct type, with their types.
func fieldsOf(d decision.Definition) (fields []string) {
	decl, ok := d.Syntax.(*ast.GenDecl)
	if !ok || len(decl.Specs) != 1 {
		return nil
	}
	spec, ok := decl.Specs[0].(*ast.TypeSpec)
	if !ok {
		return nil
	}
	if s, ok := spec.Type.(*ast.StructType); ok {
		for _, f := range s.Fields.List {
			if len(f.Names) == 0 {
				fields = append(fields, d.Tokens(f.Type))
			}
			for _, name := range f.Names {
				fields = append(fields, name.Name+" "+d.Tokens(f.Type))
			}
		}
	}
	return fields
}
