package main

import (
	"fmt"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/txtar"
)

// stub is the Go file that declares the API of one package.
type stub struct {
	imports      []string          // a package's name in the file is its position here
	declarations map[string]string // by name
}

// stubWriter collects the exported declarations of a module, and the types that they name.
type stubWriter struct {
	module module
	stubs  map[string]*stub // by relative path
}

// stubsOf returns Go files with empty functions that declare all that other modules can use of m.
func stubsOf(m module) *txtar.Archive {
	w := stubWriter{m, map[string]*stub{}}
	for _, p := range m.public().Packages {
		w.stubOf(relative(p.Path()))
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				w.add(o)
			}
		}
	}
	archive := &txtar.Archive{}
	for _, path := range slices.Sorted(maps.Keys(w.stubs)) {
		s := w.stubs[path]
		text := fmt.Appendf(nil, "package %s\n", m[path].Name())
		for i, imported := range s.imports {
			text = fmt.Appendf(text, "import _%d %q\n", i, imported)
		}
		for _, name := range slices.Sorted(maps.Keys(s.declarations)) {
			text = fmt.Appendln(text, s.declarations[name])
		}
		archive.Files = append(archive.Files, txtar.File{Name: path, Data: text})
	}
	return archive
}

func (w stubWriter) stubOf(path string) *stub {
	if w.stubs[path] == nil {
		w.stubs[path] = &stub{declarations: map[string]string{}}
	}
	return w.stubs[path]
}

// markedName matches the name of a type in the result of markedType.
var markedName = regexp.MustCompile(`\x00([^\x00]+)\x00\.([\pL\pN_]+)`)

// markedType prints a type with the package of each name between two zero bytes. No string in Go's
// printed form has that byte.
func markedType(t types.Type) string {
	return types.TypeString(t, func(p *types.Package) string { return "\x00" + relative(p.Path()) + "\x00" })
}

// add declares an object, and each type of the module that its declaration names.
func (w stubWriter) add(o types.Object) {
	own := relative(o.Pkg().Path())
	s := w.stubOf(own)
	if _, added := s.declarations[o.Name()]; added {
		return
	}
	s.declarations[o.Name()] = "" // ends the recursion of a type that names itself
	s.declarations[o.Name()] = markedName.ReplaceAllStringFunc(declaration(o), func(marked string) string {
		parts := markedName.FindStringSubmatch(marked)
		path, name := parts[1], parts[2]
		if named := w.module.lookup(path, name); named != nil {
			w.add(named)
		}
		if path == own {
			return name
		}
		if !slices.Contains(s.imports, path) {
			s.imports = append(s.imports, path)
		}
		return fmt.Sprintf("_%d.%s", slices.Index(s.imports, path), name)
	})
}

// declaration returns the source of an object, with names as markedType prints them.
func declaration(o types.Object) string {
	switch o := o.(type) {
	case *types.Const:
		return "const " + o.Name() + constantSpec(o)
	case *types.Func:
		return "func " + o.Name() + afterName(o)
	case *types.TypeName:
		if alias, ok := o.Type().(*types.Alias); ok {
			return "type " + o.Name() + typeParameters(alias.TypeParams()) + " = " + markedType(alias.Rhs())
		}
		return namedDeclaration(o.Type().(*types.Named))
	}
	return "var " + o.Name() + " " + markedType(o.Type())
}

// constantSpec returns the type and the value of a constant.
func constantSpec(c *types.Const) string {
	value, basic := c.Val().ExactString(), c.Type().Underlying().(*types.Basic)
	switch {
	case basic.Info()&types.IsFloat != 0:
		value = "1.0 * " + value // the exact form is a fraction of integers
	case basic.Kind() == types.UntypedRune:
		value = `'\000' + ` + value
	}
	if basic.Info()&types.IsUntyped != 0 {
		return " = " + value
	}
	return " " + markedType(c.Type()) + " = " + value
}

// afterName returns the signature of a function, and an empty body, which generic functions need.
func afterName(f *types.Func) string { return strings.TrimPrefix(markedType(f.Type()), "func") + " {}" }

func typeParameters(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	text := ""
	for p := range list.TypeParams() {
		text += p.Obj().Name() + " " + markedType(p.Constraint()) + ","
	}
	return "[" + text + "]"
}

// namedDeclaration returns the source of a type and its methods. An unexported method is left out,
// unless it can make the type implement an interface.
func namedDeclaration(t *types.Named) string {
	underlying := markedType(t.Underlying())
	if s, ok := t.Underlying().(*types.Struct); ok {
		underlying = visibleFields(s)
	}
	text := "type " + t.Obj().Name() + typeParameters(t.TypeParams()) + " " + underlying
	for method := range t.Methods() {
		if method.Exported() || isInterfaceMethod(method) {
			text += fmt.Sprintf("\nfunc (_ %s) %s%s", markedType(method.Signature().Recv().Type()), method.Name(), afterName(method))
		}
	}
	return text
}

// isInterfaceMethod reports whether an interface of the method's package has a method of that name.
func isInterfaceMethod(method *types.Func) bool {
	scope := method.Pkg().Scope()
	return slices.ContainsFunc(scope.Names(), func(name string) bool {
		i, ok := scope.Lookup(name).Type().Underlying().(*types.Interface)
		return ok && slices.ContainsFunc(slices.Collect(i.Methods()), func(m *types.Func) bool { return m.Name() == method.Name() })
	})
}

// visibleFields returns the source of a struct without its unexported fields. It keeps embedded
// fields, whose members may be exported, and it stays incomparable if the original is.
func visibleFields(s *types.Struct) string {
	text, incomparable := "", false
	for field := range s.Fields() {
		switch {
		case field.Embedded():
			text += "\t" + markedType(field.Type()) + "\n"
		case field.Exported():
			text += "\t" + field.Name() + " " + markedType(field.Type()) + "\n"
		case !types.Comparable(field.Type()):
			incomparable = true
		}
	}
	if incomparable {
		text += "\t_ func()\n"
	}
	return "struct {\n" + text + "}"
}
