package procedural

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestExpand(t *testing.T) {
	g, err := parseGrammar(fstest.MapFS{"g": {Data: []byte(
		"# comment\nword:\n\t[loud] A\n\t[5 !loud] a\npair:\n\t@word+loud\n\t\t@word\nnest:\n\tx\n\t[1000000] (@nest)\n")}}, "g")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string][]string{
		"@pair":            {"A a"},
		"@pair+loud":       {"A A"},
		"@word*0-2":        {"", "a", "a a"},
		"<@{b|@word|}> @>": {"<> @>", "<a> @>", "<b> @>"},
		"@nest":            {"((x))"},
	} {
		e := expansion{g, rand.New(rand.NewPCG(1, 0)), map[string]int{}}
		var got []string
		for range 50 {
			got = append(got, e.expand(text, flagSet{}))
		}
		if slices.Sort(got); !slices.Equal(slices.Compact(got), want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

// TestGrammarIsClosed checks that each reference names a rule, and that no inline choice is nested.
func TestGrammarIsClosed(t *testing.T) {
	g := New(false).grammar
	var check func(rule, text string)
	check = func(rule, text string) {
		for _, m := range referencePattern.FindAllStringSubmatch(text, -1) {
			if m[2] != "" && g[m[2]] == nil || strings.Contains(m[1], "@{") {
				t.Errorf("rule %s: invalid reference %s", rule, m[0])
			}
			check(rule, m[1])
		}
	}
	for rule, alternatives := range g {
		for _, a := range alternatives {
			check(rule, a.text)
		}
	}
}
