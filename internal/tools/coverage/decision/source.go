package decision

import (
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// source is one version of a Go file.
type source struct {
	file, text string
	syntax     *ast.File
	positions  *token.File
	// words are the file's tokens without comments, commas and semicolons, so that formatting does
	// not affect a comparison. starts has their positions.
	words  []string
	starts []token.Pos
}

func parseFile(root, file string) (*source, error) {
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		return nil, err
	}
	return parse(file, string(text))
}

func parse(file, text string) (*source, error) {
	set := token.NewFileSet()
	syntax, err := parser.ParseFile(set, file, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	s := &source{file: file, text: text, syntax: syntax, positions: set.File(syntax.FileStart)}
	var tokens scanner.Scanner
	tokens.Init(s.positions, []byte(text), nil, 0)
	for {
		start, kind, word := tokens.Scan()
		switch {
		case kind == token.EOF:
			return s, nil
		case kind == token.COMMA, kind == token.SEMICOLON:
			continue
		case word == "":
			word = kind.String()
		}
		s.words = append(s.words, word)
		s.starts = append(s.starts, start)
	}
}

func (s *source) offset(p token.Pos) int { return s.positions.Offset(p) }

func (s *source) position(p token.Pos) Position {
	at := s.positions.PositionFor(p, false)
	return Position{at.Line, at.Column}
}

func (s *source) wordsBetween(from, to token.Pos) []string {
	first, _ := slices.BinarySearch(s.starts, from)
	end, _ := slices.BinarySearch(s.starts, to)
	return s.words[first:end]
}

// wordsOf returns the tokens of a node, which may be nil.
func (s *source) wordsOf(n ast.Node) []string {
	if n == nil {
		return nil
	}
	return s.wordsBetween(n.Pos(), n.End())
}

// wordsAround returns the tokens of a node that belong to none of its children.
func (s *source) wordsAround(n ast.Node) (words []string) {
	from := n.Pos()
	for _, child := range children(n) {
		words = append(words, s.wordsBetween(from, max(from, child.Pos()))...)
		from = child.End()
	}
	return append(words, s.wordsBetween(from, max(from, n.End()))...)
}

// code returns the text of a node on one line.
func (s *source) code(n ast.Node) string {
	return strings.Join(strings.Fields(s.text[s.offset(n.Pos()):s.offset(n.End())]), " ")
}

// firstLine returns a node's text up to the end of its first line.
func (s *source) firstLine(n ast.Node) string {
	line, _, _ := strings.Cut(s.text[s.offset(n.Pos()):s.offset(n.End())], "\n")
	return line
}

// function returns the function with a body that is named "Name" or "Type.Method", or nil.
func (s *source) function(name string) *ast.FuncDecl {
	for _, decl := range s.syntax.Decls {
		if f, ok := decl.(*ast.FuncDecl); ok && f.Body != nil && nameOf(f) == name {
			return f
		}
	}
	return nil
}

// nameOf returns the name of a function, "Type.Method", or the first name of another declaration.
// It returns "" for imports.
func nameOf(decl ast.Decl) string {
	switch d := decl.(type) {
	case *ast.FuncDecl:
		if d.Recv.NumFields() == 0 {
			return d.Name.Name
		}
		receiver, _, _ := strings.Cut(types.ExprString(d.Recv.List[0].Type), "[")
		return strings.TrimPrefix(receiver, "*") + "." + d.Name.Name
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			switch spec := spec.(type) {
			case *ast.ValueSpec:
				return spec.Names[0].Name
			case *ast.TypeSpec:
				return spec.Name.Name
			}
		}
	}
	return ""
}

func children(parent ast.Node) (nodes []ast.Node) {
	ast.Inspect(parent, func(n ast.Node) bool {
		if n != nil && n != parent {
			nodes = append(nodes, n)
		}
		return n == parent
	})
	return nodes
}

// functionLiterals returns the outermost function literals in a node, which may be nil.
func functionLiterals(parent ast.Node) (literals []*ast.FuncLit) {
	if parent == nil {
		return nil
	}
	ast.Inspect(parent, func(n ast.Node) bool {
		literal, ok := n.(*ast.FuncLit)
		if ok {
			literals = append(literals, literal)
		}
		return !ok
	})
	return literals
}

// site is a statement of a block or a case, before which another statement can be inserted.
type site struct {
	ast.Stmt
	next token.Pos // the start of the following statement; for the last one, its own start
}

// sitesOf returns the statements of a list, except those like "_ = x", with which a patch keeps a
// name in use.
func sitesOf(list []ast.Stmt) (sites []site) {
	for i, stmt := range list {
		if a, ok := stmt.(*ast.AssignStmt); ok && len(a.Lhs) == 1 && isName(a.Lhs[0], "_") {
			if _, isCall := a.Rhs[0].(*ast.CallExpr); !isCall {
				continue
			}
		}
		sites = append(sites, site{stmt, list[min(i+1, len(list)-1)].Pos()})
	}
	return sites
}

// startOf returns the start of a list's first statement, or fallback if it has none.
func startOf(list []ast.Stmt, fallback token.Pos) token.Pos {
	if len(list) == 0 {
		return fallback
	}
	return list[0].Pos()
}

func isName(e ast.Expr, name string) bool {
	ident, ok := e.(*ast.Ident)
	return ok && ident.Name == name
}
