package race

import (
	"strings"
	"testing"
	"time"

	"simulacrum/db/sql/conn"
)

func TestOverwrites(t *testing.T) {
	const lost, sound = doubt("lost"), doubt("")
	reread := func(o *overwrite) { o.reread = true }
	withOthers := func(o *overwrite) { o.changesOthers = true }
	as := func(form writeForm) func(*overwrite) { return func(o *overwrite) { o.form = form } }
	for _, c := range []struct {
		name string
		// values has the stale value, the other side's and the written one. set is the statement's expression.
		values, set string
		change      func(*overwrite)
		want        doubt
	}{
		{"a sum with the outdated value", "5; 9; 7", "5 + 2", nil, lost},
		{"a difference of decimals", "-0.5; 9; -0.75", "-0.5 - 0.25", nil, lost},
		{"the sum outweighs a second read", "5; 9; 7", "2 + 5", reread, lost},
		{"a sum with the current value", "1; 2; 3", "2 + 1", reread, sound},
		{"an amount that equals the current value", "1; 2; 3", "1 + 2", nil, lost},
		{"the database adds", "5; 6; 5", "n - 1", as(computed), sound},

		{"the same new number", "5; 6; 6", "6", nil, lost},
		{"the same new number in a document", `{"a": 1}; {"a": 2}; {"a": 2}`, `'{"a": 2}'`, as(combined), lost},
		{"a guard accepts it", "5; 6; 6", "6", as(guarded), lost},
		{"a routine receives it", "5; 6; 6", "put(6)", as(throughCode), lost},
		{"a routine computes it", "5; 6; 6", "refresh(1)", as(throughCode), overwriteDoubt},
		{"a second read may have been ignored", "5; 6; 6", "6", reread, rereadDoubt},
		{"a reloaded row is saved", "5; 6; 6", "6", func(o *overwrite) { o.reread, o.changesOthers = true, true }, sound},
		{"the same new text", "a; x; x", "'x'", nil, textDoubt},
		{"the same first number", "NULL; 7; 7", "7", nil, overwriteDoubt},

		{"a whole object is saved", "a; x; a", "'a'", withOthers, lost},
		{"a field of a document is reverted", `{"a": "p", "b": "q"}; {"a": "x", "b": "q"}; {"a": "p", "b": "y"}`, "$1", nil, lost},
		{"an element is dropped", "{a}; {a,b}; {a,c}", "$1", nil, lost},
		{"an element of JSON is dropped", `[1]; [1, 2]; [1, 3]`, "$1", nil, lost},
		{"a list is replaced", "{a}; {a,b}; {c}", "$1", withOthers, overwriteDoubt},
		{"a list keeps both", "{a}; {a,b}; {a,b,c}", "$1", nil, overwriteDoubt},
		{"the old value is typed again", "a; x; a", "'a'", nil, textDoubt},
		{"a text is extended", "a; ax; ay", "'ay'", nil, overwriteDoubt},
		{"a guard permits the way back", "new; paid; new", "'new'", func(o *overwrite) { o.form, o.changesOthers = guarded, true }, guardDoubt},

		{"a rename", "a; x; y", "'y'", withOthers, textDoubt},
		{"another number", "5; 9; 7", "7", nil, overwriteDoubt},
		{"another number after a second read", "5; 9; 7", "7", reread, sound},
		{"a maximum", "5; 9; 9", "7", as(combined), sound},
		{"a time", "2026-01-01 10:00:00; 2026-01-01 10:00:05; 2026-01-01 10:00:05", "$1", withOthers, sound},
		{"an old time is saved again", "2026-01-01 10:00:00; 2026-01-01 10:00:05; 2026-01-01 10:00:00", "$1", withOthers, lost},
	} {
		v := strings.Split(c.values, "; ")
		o := overwrite{stale: v[0], theirs: v[1], current: v[1], written: v[2], form: plain, operands: operandsOf("UPDATE t SET n = "+c.set, nil, nil)}
		if c.change != nil {
			c.change(&o)
		}
		got := o.doubt()
		if o.isLost() {
			got = lost
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// overlapOnServer returns the patterns of a request that reads, waits for another's commit, and writes.
// The values of the row are unknown. With reload, the request reads again while that commit is in flight.
func overlapOnServer(reload bool) []*Pattern {
	tracker := NewTracker(func() time.Duration { return time.Second })
	first, second := Remote{tracker.Connect("a")}, Remote{tracker.Connect("b")}
	run := func(r Remote, sql string) *Statement {
		r.StartStatement(conn.Statement{Text: sql}, conn.SessionInfo{InBlock: true})
		defer r.Done()
		return r.Run()
	}
	rows := []Row{{Table: "t", Unkeyed: true, Values: &RowChange{}}}
	read := run(first, "SELECT n FROM t")
	run(second, "UPDATE t SET n = 6")
	second.SendCommit()
	if reload {
		run(first, "SELECT n FROM t FOR UPDATE")
	}
	second.Commit(rows, []*Probe{{Read: read, Answer: Answer{Answered: true, Changed: true}}})
	run(first, "UPDATE t SET n = 7")
	first.Commit(rows, nil)
	patterns, _ := tracker.Find(AnswerFromProbes, func([]*RowChange) {})
	return patterns
}

func TestOverwriteOfUnknownValuesOnlyWarns(t *testing.T) {
	if patterns := overlapOnServer(false); len(patterns) == 0 || !patterns[0].MayBeLostUpdate() {
		t.Errorf("got %v", patterns)
	}
}

// A statement that waits for a lock can end before the proxy has recorded the commit that released it.
func TestReloadDuringCommitIsNoLostUpdate(t *testing.T) {
	if patterns := overlapOnServer(true); len(patterns) > 0 {
		t.Errorf("got %s", patterns[0].Name)
	}
}
