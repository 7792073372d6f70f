package decision

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// prelude declares the names that the cases use. It has one line.
const prelude = "package p; type flag bool; var a, b, c bool; var x, y flag; var n int; var err error; " +
	"func f() {}; func g() {}; func try() error { return nil }; func call(func() bool) {};"

// inFunction returns a file with a function that has the given body.
func inFunction(body string) string { return prelude + "func F() bool {" + body + "; return true }" }

func describe(decisions []Decision) string {
	var texts []string
	for _, d := range decisions {
		texts = append(texts, fmt.Sprintf("%s %s", d.Kind, d.Text))
	}
	return strings.Join(texts, "; ")
}

// instrumented returns the text of the decisions' file with their calls, after it has type-checked it.
func instrumented(t *testing.T, text string, decisions []Decision) string {
	t.Helper()
	var insertions []insertion
	for i, d := range decisions {
		if d.Kind != Declaration {
			insertions = append(insertions, d.mark.insertions(fmt.Sprintf("hit(%d)", i))...)
		}
	}
	text = insert(text, insertions)
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, "p.go", text+"\nfunc hit(int) bool { return true }", 0)
	if err == nil {
		_, err = new(types.Config).Check("p", set, []*ast.File{file}, nil)
	}
	if err != nil {
		t.Errorf("%v in\n%s", err, text)
	}
	return text
}

func TestStatements(t *testing.T) {
	for _, c := range []struct{ name, own, other, want string }{
		{"removed if", "f(); if a { g() }", "f()", "condition a"},
		{"disabled if", "if a && b { g() }", "if false && b { g() }", "condition a && b"},
		{"forced if", "if a { g() }", "if true || a { g() }", "condition !(a)"},
		{"unwrapped if", "if !a { g() }", "g()", "condition a"},
		{"nested if", "if a { m := n; if m > 0 { g() } }", "", "condition m > 0"},
		{"nested if after an effect", "if a { f(); if b { g() } }", "", "condition a; condition b"},
		{"else", "if a { f() } else if b { g() } else { n++ }", "", "condition a; condition b; condition !(b)"},
		{"removed else", "if a { f() } else { g() }", "if a { f() }", "condition !(a)"},
		{"one of two similar ifs", "if a { f() }; if b { f(); g() }", "if b { f(); n++ }", "condition a; statement g()"},
		{"removed operand of ||", "if a || b { f() }", "if a { f() }", "condition b"},
		{"removed operand of &&", "if a && b { f() }", "if b { f() }", "condition !(a)"},
		{"removed inner operand", "if a && (b || c) { f() }", "if a && b { f() }", "condition c"},
		{"removed negated operand", "if !(a || b) { f() }", "if !(a) { f() }", "condition b"},
		{"added operand of &&", "if a { f() }", "if a && b { f() }", "condition a"},
		{"added operand of ||", "if a { f() }", "if a || b { f() }", "condition !(a)"},
		{"changed operand of ||", "if a || n > 1 { f() }", "if a || n > 2 { f() }", "condition n > 1"},
		{"changed comparison", "if n > 1 { f() }", "if n >= 1 { f() }", "condition n > 1"},
		{"loop condition", "for a && b { f() }", "for a { f() }", "condition !(b)"},
		{"new loop", "for range n { if a { f() } }", "", "condition a"},
		{"labeled loop", "L: for range n { if a { break L } }", "L: for range 3 { if a { break L } }", "statement L: for range n { if a { break L } }"},
		{"removed case", "switch n { case 1: f(); case 2: g() }", "switch n { case 2: g() }", "condition case 1: f()"},
		{"removed value of a case", "switch n { case 1, 2: }", "switch n { case 2: }", "condition case 1, 2:"},
		{"operand of a case", "switch { case a || b: f() }", "switch { case a: f() }", "condition b"},
		{"added case", "switch n { case 2: }", "switch n { case 1: f(); case 2: }", "statement switch n { case 2: }"},
		{"assigned condition", "x = x && y", "x = x", "condition !(y)"},
		{"returned condition", "if a { return b }", "if a { return false }", "condition b"},
		{"argument that is no condition", "print(n)", "print(false)", "statement print(n)"},
		{"constant", "const k = 1 < 2", "const k = false", "statement const k = 1 < 2"},
		{"function literal", "call(func() bool { return a || b })", "call(func() bool { return a })", "condition b"},
		{"removed statements", "m := n; print(m); f()", "_ = f", "statement print(m)"},
		{"changed statement", "if a { n += 2 }", "if a { n += 1 }", "statement n += 2"},
		{"statement after a guard", "if a { return false }; f()", "", "condition a; statement f()"},
		{"error check", "err := try(); if err != nil { return false }; f()", "", "statement f()"},
		{"inserted statement", "f(); n++", "f(); g(); n++", "statement n++"},
		{"inserted into an empty block", "if a {}", "if a { f() }", "statement {}"},
		{"only formatting", "if a { // why\n f()\n }", "if a { f() }", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			own := inFunction(c.own)
			decisions, err := Compare("p.go", own, inFunction(c.other))
			if got := describe(decisions); err != nil || got != c.want {
				t.Errorf("got %q, %v; want %q", got, err, c.want)
			}
			instrumented(t, own, decisions)
		})
	}
}

func TestDeclarations(t *testing.T) {
	for _, c := range []struct{ own, other, want string }{
		{"const k = 1", "const k = 2", "declaration k"},
		{"var h = func() { if a { f() } }", "var h = func() {}", "declaration h; condition a"},
		{"func h() { if a { f() } }", "", "condition a"},
		{"func h(int) {}", "func h() {}", "statement func h(int) {}"},
		{"", "func init() { f() }", "declaration init of the other version"},
		{"func init() { f() }; func init() { g() }", "func init() { g() }", "statement f()"},
		{"func h() int { for {} }", "func h() int { for {}; return 0 }", "statement for {}"},
	} {
		decisions, err := Compare("p.go", prelude+c.own, prelude+c.other)
		if got := describe(decisions); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v; want %q", c.own, got, err, c.want)
		}
		instrumented(t, prelude+c.own, decisions)
	}
}

func TestBranchIsWhereTheChangeDecides(t *testing.T) {
	for _, c := range []struct{ own, other, want string }{
		{"if a { f() }; g()", "g()", "f()"},
		{"if a || b { f() }; g()", "if a { f() }; g()", "f()"},
		{"if a && b { f() }; g()", "if a { f() }; g()", "g()"},
		{"if a && b { f() } else { n++ }", "if a { f() } else { n++ }", "n++"},
		{"if !(a || b) { f() }; g()", "if !(a) { f() }; g()", "g()"},
		{"switch { case a: f() }", "switch {}", "f()"},
	} {
		own := inFunction(c.own)
		decisions, err := Compare("p.go", own, inFunction(c.other))
		if err != nil || len(decisions) != 1 {
			t.Fatalf("%s: got %v, %v", c.own, decisions, err)
		}
		if got := own[decisions[0].Branch.Column-1:]; !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: the branch starts at %q, want %q", c.own, got, c.want)
		}
	}
}

// Two patches may mark one condition, and the inner mark must end first.
func TestNestedMarks(t *testing.T) {
	own := inFunction("if a && b { f() }")
	var all []Decision
	for _, other := range []string{"", "if a { f() }"} {
		decisions, err := Compare("p.go", own, inFunction(other))
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, decisions...)
	}
	const want = "if ((a && ((b) || hit(1) == false)) && hit(0) == true) {"
	if got := instrumented(t, own, all); !strings.Contains(got, want) {
		t.Errorf("want %q in\n%s", want, got)
	}
}

// The tests of the command coverage use a fake module, which would not notice a change of the real one.
func TestInstrumentFindsTheStartOfRuns(t *testing.T) {
	files, err := Instrument("m", nil, func(file string) ([]byte, error) { return os.ReadFile(filepath.Join("../../../..", file)) })
	if err != nil {
		t.Fatal(err)
	}
	if want := "(q run.Request) (*run.Result, error) {defer "; !strings.Contains(files[runFile], want) {
		t.Errorf("%s no longer has the parameter that Instrument uses: want %q", runFunction, want)
	}
}
