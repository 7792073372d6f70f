package overlay

import (
	"strings"
	"testing"
)

func TestEdits(t *testing.T) {
	const source = `package p
type T[K any] struct {
	a int // first
}
func (t *T[K]) Get(
	key K, more ...int,
) int { return one() }
func Get() int {
	// func one() {
	return one()
}
func fast()
`
	for _, c := range []struct {
		name  string
		edits []edit
		want  string // a part of the result, or of the error
	}{
		{"method with any signature", []edit{prepend("f", "T.Get", "hook()")}, ") int { hook(); return one() }\nfunc Get() int {\n"},
		{"function with a method's name", []edit{prepend("f", "Get", "hook()")}, "func Get() int { hook();\n"},
		{"last field", []edit{extend("f", "T", "b int;"), extend("f", "T", "c int;")}, "// first\nb int; c int; }"},
		{"wrapper", []edit{rename("f", "fast", "slow"), declare("f", "func fast() {}\n")}, "func slow()\n\nfunc fast() {}\n"},
		{"text in one function", []edit{replace("f", "one()", "two()").in("T.Get")}, "{ return two() }\nfunc Get() int {\n\t// func one"},
		{"each text", []edit{replaceAll("f", "return one", "return two")}, "two() }\nfunc Get() int {\n\t// func one() {\n\treturn two"},
		{"ambiguous text", []edit{replace("f", "return one", "")}, `f: the file has the text that begins with "return one" 2 times`},
		{"missing text", []edit{replaceAll("f", "key", "").in("Get")}, `f: Get has the text that begins with "key" 0 times`},
		{"declaration in a comment", []edit{prepend("f", "one", "hook()")}, "f: one is not declared"},
		{"assembly", []edit{prepend("f", "fast", "hook()")}, "f: fast has no body"},
		{"overlap", []edit{replace("f", "a int", ""), replace("f", "int // first", "")}, "f: two edits change line 3"},
	} {
		files, err := apply(c.edits, map[string][]byte{"f": []byte(source)}, "go1.27.1", nil)
		got := string(files["f"])
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: the result lacks %q:\n%s", c.name, c.want, got)
		}
	}
}
