package grammar

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// parseStart returns a grammar whose rule "start" has the given text, in line 2.
func parseStart(text string) (*Grammar, error) {
	const rules = "# comment\nword:\n\t[loud] A\n\t[5 !loud] a\npair:\n\t@word+loud\n\t\t@word\n" +
		"nest:\n\tx\n\t[1000000] (@nest)\nchain:\n\t@{y|-@chain}\n"
	return Parse(fstest.MapFS{"g": {Data: []byte("start:\n\t" + text + "\n" + rules)}}, "g")
}

func TestGenerate(t *testing.T) {
	for text, want := range map[string][]string{
		"@pair":             {"A a"},
		"@pair+loud":        {"A A"},
		"@word*0-2":         {"", "a", "a a"},
		"<@{b|@word|}> @>":  {"<> @>", "<a> @>", "<b> @>"},
		"@{1@{2|3}|4} | {}": {"12 | {}", "13 | {}", "4 | {}"},
		"@{`||`}}`@word":    {"|@word", "}@word"},
		"@nest":             {"((x))"},
		"@chain":            {"--y", "-y", "y"},
	} {
		g, err := parseStart(text)
		if err != nil {
			t.Fatal(err)
		}
		r := rand.New(rand.NewPCG(1, 0))
		var got []string
		for range 50 {
			got = append(got, g.Generate(r, "start", nil, Limits{Recursion: 2, Depth: 4}))
		}
		if slices.Sort(got); !slices.Equal(slices.Compact(got), want) {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestParseErrors(t *testing.T) {
	for text, want := range map[string]string{
		"@{a|@missing}": `g:2: there is no rule "missing"`,
		"@{a|@{b}":      "g:2: a choice lacks its }",
		"a\nb":          "g:3: expected a rule",
	} {
		if _, err := parseStart(text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
