package decision

import (
	"cmp"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"simulacrum/internal/tools/patch"
)

const storeSource = `package store
const limit = 4
func (s *Store[K]) Put(n int) {
	s.count++
	if n > limit {
		s.env.Probe(rules.Spilled)
		return
	}
	s.count--
}
`

func TestProbes(t *testing.T) {
	root := t.TempDir()
	err := os.CopyFS(root, fstest.MapFS{
		"db/store/put.go":    {Data: []byte(storeSource)},
		"db/rules/probes.go": {Data: []byte("package rules\nconst Prefix = \"rule: \"\nconst Spilled env.Probe = Prefix + \"spilled\"\n")},
	})
	if err != nil {
		t.Fatal(err)
	}
	const (
		put       = "db/store/put.go:Store.Put: "
		constant  = "@@ -2 +2 @@\n-const limit = 4\n+const limit = 5\n"
		statement = "@@ -4 +4 @@\n-\ts.count++\n+\ts.count += 2\n"
		condition = "@@ -5 +5 @@\n-\tif n > limit {\n+\tif false {\n"
	)
	resolve := func(lines, hunks string) (string, error) {
		diff, err := patch.Parse("bug", "--- a/db/store/put.go\n+++ b/db/store/put.go\n"+cmp.Or(hunks, constant))
		var p Probe
		for line := range strings.Lines(lines) {
			err = cmp.Or(err, p.Add(strings.TrimSpace(line)))
		}
		if err != nil {
			return "", err
		}
		decisions, err := p.Resolve(root, diff)
		return describe(decisions), err
	}
	for _, c := range []struct{ lines, hunks, want string }{
		{"", constant + statement, "statement s.count++"},
		{"", statement + condition, "condition n > limit"},
		{put + "s.count--", condition, "statement s.count--"},
		{put + "if n >\n" + put + "return", "", "condition n > limit; statement return"},
		{put + "s.count++ when n == 5", "", "condition n == 5"},
		{`"rule: spilled"`, "", "statement s.env.Probe(rules.Spilled)"},
		{"none: only a tool", "", ""},
	} {
		if got, err := resolve(c.lines, c.hunks); err != nil || got != c.want {
			t.Errorf("%q: got %q, %v; want %q", c.lines, got, err, c.want)
		}
	}
	for lines, want := range map[string]string{
		"":                              "no probe follows",
		"none":                          "is no probe",
		"none:":                         "is no probe",
		put:                             "is no probe",
		"none: why\n" + put + "return":  "cannot be combined",
		put + "return\nnone: why":       "cannot be combined",
		put + "return when n >":         "no Go expression",
		put + "s.count":                 "lines [4 9]",
		put + "panic(":                  "no statement of Store.Put",
		"db/store/put.go:Put: return":   "no function Put",
		"db/store/other.go:Put: return": "other.go",
		`"spilled"`:                     "-list probes",
	} {
		if _, err := resolve(lines, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got the error %v, want %q", lines, err, want)
		}
	}
}
