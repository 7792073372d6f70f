package decision

import (
	"errors"
	"go/ast"
	"io/fs"
	"os"
	"path"
	"strconv"
	"strings"
)

// databaseFolder holds the code in which callsOfProbe searches.
const databaseFolder = "db"

// callsOfProbe returns the statements of the database that call Probe with the constant whose value
// is name.
func callsOfProbe(root, name string) (found []Decision, err error) {
	declaring, err := filesContaining(root, "env.Probe")
	if err != nil {
		return nil, err
	}
	for _, home := range declaring {
		constant := home.constantWithValue(name)
		if constant == "" {
			continue
		}
		users, err := filesContaining(root, constant+")")
		if err != nil {
			return nil, err
		}
		for _, s := range users {
			argument := constant
			if path.Dir(s.file) != path.Dir(home.file) {
				argument = home.syntax.Name.Name + "." + constant
			}
			found = append(found, s.probeCalls(argument)...)
		}
	}
	if len(found) == 0 {
		return nil, errors.New("no statement of db calls Probe with a constant of this value: take a name from simulate -list probes, or name a statement")
	}
	return found, nil
}

// filesContaining parses the files of the database that contain a text.
func filesContaining(root, text string) (sources []*source, err error) {
	module := os.DirFS(root)
	err = fs.WalkDir(module, databaseFolder, func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "testdata":
			return fs.SkipDir
		case !isProgramFile(file):
			return nil
		}
		content, err := fs.ReadFile(module, file)
		if err != nil || !strings.Contains(string(content), text) {
			return err
		}
		s, err := parse(file, string(content))
		sources = append(sources, s)
		return err
	})
	return sources, err
}

// constantWithValue returns the name that the file declares with a string as its value, or "".
func (s *source) constantWithValue(want string) string {
	values := map[string]string{}
	for n := range ast.Preorder(s.syntax) {
		spec, ok := n.(*ast.ValueSpec)
		if !ok || len(spec.Values) != len(spec.Names) {
			continue
		}
		for i, name := range spec.Names {
			values[name.Name] = stringValue(spec.Values[i], values)
			if values[name.Name] == want {
				return name.Name
			}
		}
	}
	return ""
}

// stringValue evaluates a sum of string literals and earlier constants, such as Prefix + "name".
func stringValue(e ast.Expr, constants map[string]string) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		value, _ := strconv.Unquote(e.Value) // a number gives "", which is no probe's name
		return value
	case *ast.Ident:
		return constants[e.Name]
	case *ast.BinaryExpr:
		return stringValue(e.X, constants) + stringValue(e.Y, constants)
	}
	return ""
}

// probeCalls returns the statements of the form x.Probe(argument).
func (s *source) probeCalls(argument string) (found []Decision) {
	for _, decl := range s.syntax.Decls {
		c := comparison{own: s, function: nameOf(decl)}
		for _, candidate := range allSites(decl) {
			_, isCall := candidate.Stmt.(*ast.ExprStmt)
			if isCall && strings.HasSuffix(s.code(candidate.Stmt), ".Probe("+argument+")") {
				found = append(found, c.executes(candidate))
			}
		}
	}
	return found
}
