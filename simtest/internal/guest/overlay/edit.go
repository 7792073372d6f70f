package overlay

import (
	"bytes"
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// edit is a change to a file of the standard library.
//
// Where it can, an edit finds its place by the name of a declaration, which survives new parameters,
// comments and formatting. Only a change in the middle of a function needs a text.
type edit struct {
	file string
	// decl names a function, a method as "Type.Method", or a struct. It is empty for the whole file.
	decl     string
	kind     editKind
	old, new string
}

type editKind int

const (
	replaceOnce editKind = iota // old must occur exactly once
	replaceEach                 // old must occur at least once
	insertFirst                 // after the opening brace of decl
	insertLast                  // before its closing brace
	renameDecl
	appendToFile
)

// replace returns an edit that replaces a text of a file.
func replace(file, old, new string) edit { return edit{file: file, old: old, new: new} }

// replaceAll returns an edit that replaces each occurrence of a text.
func replaceAll(file, old, new string) edit {
	return edit{file: file, kind: replaceEach, old: old, new: new}
}

// after returns an edit that inserts code after a text.
func after(file, text, code string) edit { return replace(file, text, text+code) }

// before returns an edit that inserts code before a text.
func before(file, text, code string) edit { return replace(file, text, code+text) }

// prepend returns an edit that starts a function with statements, or a struct with fields. If the
// statements return, the old body is dead code, which keeps the file's imports used and its line
// numbers unchanged.
func prepend(file, decl, code string) edit {
	return edit{file: file, decl: decl, kind: insertFirst, new: " " + code + ";"}
}

// prependAll returns edits that start several functions of a file with the same statements.
func prependAll(file, statements string, functions ...string) (all []edit) {
	for _, function := range functions {
		all = append(all, prepend(file, function, statements))
	}
	return all
}

// extend returns an edit that ends a function with statements, or a struct with fields.
func extend(file, decl, code string) edit {
	return edit{file: file, decl: decl, kind: insertLast, new: code + " "}
}

// rename returns an edit that gives a function another name. Its callers keep the old one.
func rename(file, function, name string) edit {
	return edit{file: file, decl: function, kind: renameDecl, new: name}
}

// declare returns an edit that adds declarations to the end of a file.
func declare(file, code string) edit { return edit{file: file, kind: appendToFile, new: "\n" + code} }

// in returns the edit, with the search for its text limited to one declaration.
func (e edit) in(decl string) edit {
	e.decl = decl
	return e
}

// MisfitError reports the edits that do not fit a standard library.
type MisfitError struct {
	Version  string   // of the library
	Problems []string // each begins with the name of a file
}

func (e *MisfitError) Error() string {
	return fmt.Sprintf("the changes for guests do not fit the standard library of %s:\n  %s", e.Version, strings.Join(e.Problems, "\n  "))
}

// apply makes the edits in files, to which it adds those that it has to read. It reports all edits
// that do not fit at once, since that is the list of work for a new release.
func apply(edits []edit, files map[string][]byte, goVersion string, read func(name string) ([]byte, error)) (map[string][]byte, error) {
	byFile := map[string][]edit{}
	for _, e := range edits {
		byFile[e.file] = append(byFile[e.file], e)
	}
	var problems []string
	for _, name := range slices.Sorted(maps.Keys(byFile)) {
		text, edited := files[name]
		var err error
		if !edited {
			text, err = read(name)
		}
		errs := []error{err}
		if err == nil {
			files[name], errs = editFile(text, byFile[name])
		}
		for _, err := range errs {
			problems = append(problems, name+": "+err.Error())
		}
	}
	if len(problems) > 0 {
		return nil, &MisfitError{goVersion, problems}
	}
	return files, nil
}

// splice replaces the bytes from start to end of a file.
type splice struct {
	start, end int
	text       string
}

// editFile returns a file with the edits, and the errors of those that do not fit. All edits find
// their places in the original, so that none depends on another.
func editFile(text []byte, edits []edit) (edited []byte, errs []error) {
	var decls map[string]declaration
	if slices.ContainsFunc(edits, func(e edit) bool { return e.decl != "" }) {
		var err error
		if decls, err = declarations(text); err != nil {
			return nil, []error{err}
		}
	}
	var splices []splice
	for _, e := range edits {
		found, err := e.locate(text, decls)
		if err != nil {
			errs = append(errs, err)
		}
		splices = append(splices, found...)
	}
	slices.SortStableFunc(splices, func(a, b splice) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.end, b.end))
	})
	copied := 0
	for _, s := range splices {
		if s.start < copied {
			errs = append(errs, fmt.Errorf("two edits change line %d", 1+bytes.Count(text[:s.start], []byte("\n"))))
			continue
		}
		edited = append(edited, text[copied:s.start]...)
		edited = append(edited, s.text...)
		copied = s.end
	}
	return append(edited, text[copied:]...), errs
}

// locate returns the splices that carry out the edit.
func (e edit) locate(text []byte, decls map[string]declaration) ([]splice, error) {
	d, declared := decls[e.decl]
	switch {
	case e.decl == "":
		d = declaration{open: 0, close: len(text)}
	case !declared:
		return nil, fmt.Errorf("%s is not declared", e.decl)
	case d.open == 0 && e.kind != renameDecl:
		return nil, fmt.Errorf("%s has no body", e.decl)
	}
	switch e.kind {
	case insertFirst:
		return []splice{{d.open, d.open, e.new}}, nil
	case insertLast, appendToFile:
		return []splice{{d.close, d.close, e.new}}, nil
	case renameDecl:
		return []splice{{d.nameStart, d.nameEnd, e.new}}, nil
	}
	var found []splice
	for at := d.open; ; {
		i := bytes.Index(text[at:d.close], []byte(e.old))
		if i < 0 {
			break
		}
		found = append(found, splice{at + i, at + i + len(e.old), e.new})
		at += i + len(e.old)
	}
	if len(found) == 0 || len(found) > 1 && e.kind == replaceOnce {
		first, _, _ := strings.Cut(strings.TrimSpace(e.old), "\n")
		return nil, fmt.Errorf("%s has the text that begins with %q %d times, not once", cmp.Or(e.decl, "the file"), first, len(found))
	}
	return found, nil
}

// declaration has the offsets of a function or a struct in its file.
type declaration struct {
	nameStart, nameEnd int
	open, close        int // of its body, without the braces; 0 for a function in assembly
}

// declarations returns the functions, methods and structs of a file, by the names that edits use.
func declarations(text []byte) (map[string]declaration, error) {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	offset := func(p token.Pos) int { return int(p - file.FileStart) }
	decls := map[string]declaration{}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.FuncDecl:
			d := declaration{nameStart: offset(n.Name.Pos()), nameEnd: offset(n.Name.End())}
			if n.Body != nil {
				d.open, d.close = offset(n.Body.Lbrace)+1, offset(n.Body.Rbrace)
			}
			decls[functionName(n)] = d
		case *ast.TypeSpec:
			if s, ok := n.Type.(*ast.StructType); ok {
				decls[n.Name.Name] = declaration{open: offset(s.Fields.Opening) + 1, close: offset(s.Fields.Closing)}
			}
		}
		return false
	})
	return decls, nil
}

// functionName returns the name of a function, or "Type.Method" without a star or type parameters.
func functionName(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	receiver, _, _ := strings.Cut(types.ExprString(f.Recv.List[0].Type), "[")
	return strings.TrimPrefix(receiver, "*") + "." + f.Name.Name
}
