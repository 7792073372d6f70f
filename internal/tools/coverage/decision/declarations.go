package decision

import (
	"go/ast"
	"strings"
)

// Definition is a declaration at the top level of a file, other than one of imports.
type Definition struct {
	File, Name string // the name of a method is "Type.Method"
	Syntax     ast.Decl

	source *source
}

// Definitions returns those of the text of a Go file.
func Definitions(file, text string) (all []Definition, err error) {
	s, err := parse(file, text)
	if err != nil {
		return nil, err
	}
	for _, decl := range s.syntax.Decls {
		if name := nameOf(decl); name != "" {
			all = append(all, Definition{file, name, decl, s})
		}
	}
	return all, nil
}

// Header returns the package clause and the imports of the definition's file.
func (d Definition) Header() string {
	end := d.source.syntax.Name.End()
	for _, decl := range d.source.syntax.Decls {
		if nameOf(decl) == "" {
			end = decl.End()
		}
	}
	return d.source.text[:d.source.offset(end)] + "\n"
}

// Span returns the offsets at which a node of the definition begins and ends in its file.
func (d Definition) Span(n ast.Node) (from, to int) {
	return d.source.offset(n.Pos()), d.source.offset(n.End())
}

// Text returns the code of a node of the definition.
func (d Definition) Text(n ast.Node) string {
	from, to := d.Span(n)
	return d.source.text[from:to]
}

// Tokens returns the code of a node without its comments and its layout.
func (d Definition) Tokens(n ast.Node) string { return strings.Join(d.source.wordsOf(n), " ") }

// Lines returns the first and the last line of the definition.
func (d Definition) Lines() (first, last int) {
	return d.source.position(d.Syntax.Pos()).Line, d.source.position(d.Syntax.End()).Line
}
