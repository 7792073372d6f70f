package race

import (
	"strings"
	"testing"
	"time"

	"simulacrum/db/sql/conn"
)

func TestOriginOf(t *testing.T) {
	// Each execution has its stale, current and written value.
	for _, c := range []struct {
		name, executions string
		want             origin
	}{
		{"two lost increments", "5 5 6; 5 6 6; 6 7 7", staleOrigin},
		{"a serial execution gives another result", "5 5 6; 5 6 6; 6 6 7", staleOrigin},
		{"an increment or a constant", "5 5 6; 5 6 6", unknownOrigin},
		{"a counter reaches its limit", "4 4 5; 5 5 6; 5 6 6", unknownOrigin},
		{"a counter stays at its limit", "4 4 5; 5 5 6; 5 6 6; 6 6 6", unknownOrigin},
		{"no serial execution", "5 6 7; 7 8 9", unknownOrigin},
		{"reloaded", "5 5 6; 5 6 7; 7 8 9", soundOrigin},
		{"decimals", "0.10 0.10 -0.20; 1 2 0.7; 2 3 1.70", staleOrigin},
		{"a constant", "new new done; paid paid done; new paid done", soundOrigin},
		{"a reset to the first value", "0 0 0; 0 1 0; 0 2 0", unknownOrigin},
		{"an old value is saved again", "a a a; a b a; c d c", staleOrigin},
		{"lost elements", "{a} {a} {a,b}; {a} {a,b} {a,c}; {a,c} {a,c,d} {a,c,e}", staleOrigin},
		{"kept elements", "{a} {a} {a,b}; {a} {a,b} {a,b,c}", soundOrigin},
	} {
		var overlapping, serial []execution
		for text := range strings.SplitSeq(c.executions, ";") {
			v := strings.Fields(text)
			sql := "UPDATE t SET n = '" + v[2] + "'"
			s := &step{Statement: &Statement{Statement: conn.Statement{Text: sql}, shape: &shape{}}}
			s.txn = &Txn{steps: []*step{s}}
			if e := (execution{s, v[0], v[1], v[2]}); e.stale == e.current {
				serial = append(serial, e)
			} else {
				overlapping = append(overlapping, e)
			}
		}
		if got := originOf(overlapping, serial); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}

// A statement that waits for a lock can end before the proxy has recorded the commit that released it.
func TestReloadDuringCommitIsNoLostUpdate(t *testing.T) {
	tracker := NewTracker(func() time.Duration { return time.Second })
	first, second := Remote{tracker.Connect("a")}, Remote{tracker.Connect("b")}
	run := func(r Remote, sql string) *Statement {
		r.StartStatement(conn.Statement{Text: sql}, conn.SessionInfo{InBlock: true})
		defer r.Done()
		return r.Run()
	}
	rows := []Row{{Table: "t"}}
	read := run(first, "SELECT n FROM t")
	run(second, "UPDATE t SET n = 6")
	second.SendCommit()
	run(first, "SELECT n FROM t FOR UPDATE")
	second.Commit(rows, []*Probe{{Read: read, Answer: Answer{Answered: true, Changed: true}}})
	run(first, "UPDATE t SET n = 7")
	first.Commit(rows, nil)
	if patterns, _ := tracker.Find(AnswerFromProbes, func([]*RowChange) {}); len(patterns) > 0 {
		t.Errorf("got %s", patterns[0].Name)
	}
}
