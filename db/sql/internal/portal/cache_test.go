package portal

import (
	"fmt"
	"testing"
)

func TestWithPlaceholders(t *testing.T) {
	for sql, want := range map[string]string{
		"SELECT a FROM t WHERE b = 12 AND c=3;": "SELECT a FROM t WHERE b = $1 AND c=$2; [12 3]",
		"SELECT a1 FROM t_2 WHERE b3 = 4":       "SELECT a1 FROM t_2 WHERE b3 = $1 [4]",
		"SELECT a FROM t":                       "",
		"SELECT '1', a FROM t WHERE b = 1":      "",
		"SELECT a FROM t WHERE b = 1.5":         "",
		"SELECT a FROM t WHERE b = .5":          "",
		"SELECT a FROM t WHERE b = 1e5":         "",
		"SELECT a FROM t WHERE b = 0x1F":        "",
		"SELECT a FROM t WHERE b = 1_000":       "",
		"SELECT a FROM t -- 5":                  "",
		"SELECT a FROM t WHERE b = 5 /* 6 */":   "",
		"SELECT a FROM t WHERE b = $1 + 5":      "",
	} {
		got := ""
		if text, args, ok := withPlaceholders(nil, sql); ok {
			got = fmt.Sprintf("%s %v", text, args)
		}
		if got != want {
			t.Errorf("%s: %q, not %q", sql, got, want)
		}
	}
}

// BenchmarkTemplate finds the statement of a text that differs from an earlier one by a number.
func BenchmarkTemplate(b *testing.B) {
	c := &Cache{templates: map[string]*Statement{"SELECT abalance FROM pgbench_accounts WHERE aid = $1;": {Point: &PointRead{}}}}
	b.ReportAllocs()
	for b.Loop() {
		if s, _ := c.Template("SELECT abalance FROM pgbench_accounts WHERE aid = 76543;", Stamp{}); s == nil {
			b.Fatal("the template is not found")
		}
	}
}
