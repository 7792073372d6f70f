package sqlname

import (
	"fmt"
	"testing"
)

func TestNamesAreDistinctAndRoundTrip(t *testing.T) {
	n, seen, quoted := New(1), map[string]bool{}, 0
	for i := range 300 {
		stem := fmt.Sprint("t", i)
		name := n.Of(stem)
		if seen[name] || n.Of(stem) != name || Quote(Stored(name)) != name {
			t.Errorf("%s is named %s", stem, name)
		}
		if seen[name] = true; name != stem {
			quoted++
		}
	}
	if quoted < 150 || len(n.keywords) > 0 {
		t.Errorf("%d names need quotes, and the keywords %v are unused", quoted, n.keywords)
	}
}

func TestRename(t *testing.T) {
	n := &Names{drawn: map[string]string{"t": `"t'""x"`}}
	for sql, want := range map[string]string{
		`SELECT t.a, t2, "t", 'a t' FROM t`: `SELECT "t'""x".a, t2, "t", 'a t' FROM "t'""x"`,
		`relname = 't'`:                     `relname = 't''"x'`,
		`'t'::regclass, nextval('t')`:       `'"t''""x"'::regclass, nextval('"t''""x"')`,
		`AS 'TABLE t'; DO $$ PERFORM t; $$`: `AS 'TABLE "t''""x"'; DO $$ PERFORM "t'""x"; $$`,
	} {
		if got := n.Rename(sql); got != want {
			t.Errorf("%s becomes %s, want %s", sql, got, want)
		}
	}
}

func TestMentionsAndReplace(t *testing.T) {
	const name = `"t1""q"`
	for text, want := range map[string]bool{`TABLE "t1""q"`: true, `relation "t1"q" does not exist`: true, `TABLE "t11""q"`: false, "TABLE t1": false} {
		if Mentions(text, name) != want {
			t.Errorf("Mentions(%s) = %t", text, !want)
		}
	}
	if got, want := Replace(`t1.t11, nextval('t1'), "t1 x"`, "t1", `"a'"`), `"a'".t11, nextval('"a''"'), "t1 x"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
