package main

import (
	"bytes"
	"strings"
	"testing"

	"simulacrum/internal/modpath"
)

// A snapshot gives the same breaking changes as the source from which it was written.
func TestSnapshotStandsForSource(t *testing.T) {
	const internal = "type Hidden struct{ Field int }; type Unused struct{}"
	public := `import "` + modpath.Path + `/internal"
		const (Tenth = 0.1; Whole = 2.0; Letter = 'a'; Text = "\x00a\x00.b"; Typed Level = 3)
		type Level uint8
		var Default = &Tree[string]{}
		type Tree[K comparable] struct{ Left *Tree[K]; base; keys []K }
		func (t *Tree[K]) Get(K, ...int) internal.Hidden { return internal.Hidden{} }
		type base struct{ Promoted bool }
		type Pair struct{ a, b int }
		func (Pair) sealed() {}
		type Sealed interface{ sealed() }
		type List[T any] = []T
		func Max[T ~int | ~uint](a, b T) T { return a }`
	build := func(from, to string) module {
		edit := func(source string) string { return strings.Replace(source, from, to, 1) }
		return module{}.add(t, "internal", edit(internal)).add(t, "a", edit(public)).add(t, "empty", "")
	}
	var file bytes.Buffer
	if err := writeSnapshot(&file, build("", "")); err != nil {
		t.Fatal(err)
	}
	snapshot, err := readSnapshot(&file, nil)
	if err != nil {
		t.Fatal(err)
	}
	if snapshot["./empty"] == nil || snapshot.lookup("./internal", "Unused") != nil {
		t.Error("the snapshot lacks a package without declarations, or has a type that no API names")
	}
	for _, c := range []struct{ from, to, want string }{
		{"", "", ""},
		{"a, b int", "c int", ""},
		{"0.1", "0.2", "Tenth"},
		{"2.0", "2", "Whole"},
		{"'a'", "97", "Letter"},
		{"Promoted bool", "promoted bool", "Promoted"},
		{"a, b int", "a []int", "comparable"},
		{"func (Pair) sealed() {}", "", "no longer implements"},
		{"...int", "[]int", "Get"},
		{"(a, b T)", "(a T)", "Max"},
	} {
		got := strings.Join(breakingChanges(snapshot, build(c.from, c.to)), "\n")
		want := strings.Join(breakingChanges(build("", ""), build(c.from, c.to)), "\n")
		if got != want || !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%q to %q: the snapshot gives %q, and the source %q; want %q", c.from, c.to, got, want, c.want)
		}
	}
}
