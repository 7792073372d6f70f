package hunks

import (
	"fmt"
	"go/ast"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/imports"

	"simulacrum/internal/tools/coverage/decision"
)

// Sources has the texts that replace files of the working tree. An empty one removes its file.
type Sources map[string]string

// oldSuffix ends the name of the base's version of a function in a switched program.
const oldSuffix = "OfTheBase"

// Counted returns the changed program, which reports its decisions to the package tap, given by its import path.
func (c *Change) Counted(tap string) Sources { return decision.WithCalls(tap, c.Decisions) }

// Switched is like Counted, but each changed function first asks tap.Old whether to call its version of the base.
// CanSwitch must be true. Line numbers stay the same.
func (c *Change) Switched(tap string) (Sources, error) {
	s, moved := c.Counted(tap), oldFiles{}
	for _, f := range c.files {
		text := s.textOf(f)
		current, err := definitions(f.Name, text)
		if err != nil {
			return nil, err
		}
		isSwitched := false
		for _, d := range slices.Backward(current) { // so that earlier offsets stay valid
			i := slices.IndexFunc(c.Hunks, func(h Hunk) bool { return h.File == d.File && h.Name == d.Name && h.changesOnlyBody() })
			if i < 0 {
				continue
			}
			start, _ := d.Span(d.Syntax.(*ast.FuncDecl).Body)
			text, isSwitched = text[:start+1]+fmt.Sprintf("if changetap.Old(%d) { %s };", i, callOfOld(d))+text[start+1:], true
			old := c.Hunks[i].old
			from, _ := old.Span(old.Syntax)
			_, nameEnd := old.Span(old.Syntax.(*ast.FuncDecl).Name)
			moved.add(old, old.Text(old.Syntax)[:nameEnd-from]+oldSuffix+old.Text(old.Syntax)[nameEnd-from:])
		}
		if isSwitched {
			end := packageClause.FindStringIndex(text)[1]
			s[f.Name] = fmt.Sprintf("%s; import changetap %q%s", text[:end], tap, text[end:])
		}
	}
	return s, c.addOldFiles(s, moved)
}

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

func (s Sources) textOf(f File) string {
	if text, isReplaced := s[f.Name]; isReplaced {
		return text
	}
	return f.New
}

// callOfOld returns the statements that pass a function's arguments to its version of the base, and return.
func callOfOld(d decision.Definition) string {
	f := d.Syntax.(*ast.FuncDecl)
	arguments := func(list *ast.FieldList) (all []string) {
		for _, field := range list.List {
			variadic, isVariadic := field.Type.(*ast.Ellipsis)
			for i := range max(len(field.Names), 1) {
				switch isNamed := i < len(field.Names) && field.Names[i].Name != "_"; {
				case isNamed && isVariadic:
					all = append(all, field.Names[i].Name+"...")
				case isNamed:
					all = append(all, field.Names[i].Name)
				case isVariadic:
					all = append(all, "[]"+d.Text(variadic.Elt)+"{}...")
				default: // the old body cannot use it either
					all = append(all, "(*new("+d.Text(field.Type)+"))")
				}
			}
		}
		return all
	}
	call := f.Name.Name + oldSuffix
	if f.Recv != nil {
		call = arguments(f.Recv)[0] + "." + call
	}
	if f.Type.TypeParams != nil {
		call += "[" + strings.Join(arguments(f.Type.TypeParams), ", ") + "]"
	}
	call += "(" + strings.Join(arguments(f.Type.Params), ", ") + ")"
	if f.Type.Results == nil {
		return call + "; return"
	}
	return "return " + call
}

// Without returns the program that has the base's version of some hunks, and reports no decisions. It may not compile.
func (c *Change) Without(hunks []int) (Sources, error) {
	s, moved := Sources{}, oldFiles{}
	if len(hunks) == len(c.Hunks) {
		for _, f := range c.files {
			s[f.Name] = f.Old
		}
		return s, nil
	}
	for _, f := range c.files {
		text := f.New
		for i, h := range slices.Backward(c.Hunks) {
			switch {
			case h.File != f.Name || h.Added || !slices.Contains(hunks, i):
			case h.Name == "":
				s[f.Name] = f.Old
			default:
				from, to := h.new.Span(h.new.Syntax)
				text = text[:from] + text[to:]
				moved.add(h.old, h.old.Text(h.old.Syntax))
			}
		}
		if text != f.New {
			if err := s.setPruned(f.Name, text); err != nil {
				return nil, err
			}
		}
	}
	return s, c.addOldFiles(s, moved)
}

// oldFiles collects declarations of the base, by the file that they come from, whose imports they need.
type oldFiles map[string]string

func (o oldFiles) add(d decision.Definition, text string) {
	if o[d.File] == "" {
		o[d.File] = d.Header()
	}
	o[d.File] += "\n" + text + "\n"
}

// addOldFiles adds the files with declarations of the base, and with the removed ones that those mention.
func (c *Change) addOldFiles(s Sources, moved oldFiles) error {
	for rest := slices.Clone(c.removed); ; {
		text := strings.Join(slices.Collect(maps.Values(moved)), "")
		i := slices.IndexFunc(rest, func(d decision.Definition) bool { return isMentioned(d, text) })
		if i < 0 {
			break
		}
		moved.add(rest[i], rest[i].Text(rest[i].Syntax))
		rest = slices.Delete(rest, i, i+1)
	}
	for file, text := range moved {
		if err := s.setPruned(path.Join(path.Dir(file), "base_"+path.Base(file)), text); err != nil {
			return err
		}
	}
	return nil
}

// isMentioned reports whether a text has the name of a function, or of the first part of another declaration.
func isMentioned(d decision.Definition, text string) bool {
	name := d.Name[strings.LastIndex(d.Name, ".")+1:]
	return regexp.MustCompile(`\b` + regexp.QuoteMeta(name) + `\b`).MatchString(text)
}

// setPruned sets the text of a Go file, without its unused imports.
func (s Sources) setPruned(file, text string) error {
	pruned, err := imports.Process(file, []byte(text), nil)
	s[file] = string(pruned)
	return err
}
