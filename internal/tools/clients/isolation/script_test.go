package isolation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const maxSessions = 4

// step is a statement of one session.
type step struct {
	session int
	sql     string
}

// script is an interleaving. A step is skipped while its session waits, so every subsequence of a
// script is valid too.
type script struct {
	setup, final string // run before the steps, and after all transactions have ended
	steps        []step
}

// database is PostgreSQL or a simulated cluster, with maxSessions connections and one for control.
type database interface {
	// control runs statements on the control connection and returns the rows of the last.
	control(sql string) [][]string
	pid(session int) string
	start(step)
	// result returns the result of a session's statement once it has finished.
	result(session int) (string, bool)
	// pause waits until all statements have finished, or for a time in which deadlocks are found.
	pause()
}

// formatResult returns the rows in sorted order, and the command tag.
func formatResult(tag string, rows [][]string) string {
	slices.SortFunc(rows, slices.Compare)
	if len(rows) == 0 {
		return tag
	}
	return fmt.Sprint(tag, " ", rows)
}

// blockers lists, for each session, those for which it waits.
type blockers [maxSessions][]int

// reachable returns the sessions for which a session waits, directly or not.
func (b *blockers) reachable(session int) []int {
	found := slices.Clone(b[session])
	for i := 0; i < len(found); i++ {
		for _, next := range b[found[i]] {
			if !slices.Contains(found, next) {
				found = append(found, next)
			}
		}
	}
	return found
}

// event is a step, with the state in which all sessions have come to rest after it.
type event struct {
	step
	results [maxSessions]string // of the statements that have finished
	waits   blockers
}

func (e event) String() string {
	text := fmt.Sprintf("s%d: %s", e.session, e.sql)
	for s := range maxSessions {
		if e.results[s] != "" {
			text += fmt.Sprintf("\n      s%d => %s", s, e.results[s])
		} else if e.waits[s] != nil {
			text += fmt.Sprintf("\n      s%d waits for %v", s, e.waits[s])
		}
	}
	return text
}

// transcript is a run of a script.
type transcript []event

func (t transcript) String() string {
	var b strings.Builder
	for _, e := range t {
		fmt.Fprintln(&b, e)
	}
	return b.String()
}

// player runs a script on a database.
type player struct {
	t          *testing.T
	db         database
	busy, open [maxSessions]bool
	events     transcript
}

// play runs a script, and commits the transactions that it leaves open.
func play(t *testing.T, db database, s script) transcript {
	p := &player{t: t, db: db}
	db.control(s.setup)
	for _, st := range s.steps {
		p.run(st)
	}
	for round := 0; slices.Contains(p.open[:], true) || slices.Contains(p.busy[:], true); round++ {
		if round > maxSessions {
			t.Fatalf("%T: sessions wait although all others have committed:\n%s", db, p.events)
		}
		for session := range maxSessions {
			if p.open[session] {
				p.run(step{session, "COMMIT"})
			}
		}
	}
	return append(p.events, event{step: step{0, s.final}, results: [maxSessions]string{formatResult("SELECT", db.control(s.final))}})
}

func (p *player) run(st step) {
	if p.busy[st.session] {
		return
	}
	switch sql := strings.ToUpper(strings.TrimSuffix(st.sql, ";")); {
	case strings.HasPrefix(sql, "BEGIN"):
		p.open[st.session] = true
	case sql == "COMMIT", sql == "ROLLBACK", sql == "ABORT":
		p.open[st.session] = false
	}
	p.busy[st.session] = true
	p.db.start(st)
	e := event{step: st}
	for polls := 0; !p.poll(&e); polls++ {
		if polls > 2000 {
			p.t.Fatalf("%T: sessions neither finish nor come to rest:\n%s%s", p.db, p.events, e)
		}
	}
	p.events = append(p.events, e)
}

// poll updates an event and reports whether the sessions are at rest. The blockers of several
// sessions cannot be read atomically, so they must be the same twice.
func (p *player) poll(e *event) bool {
	p.db.pause()
	previous, rest := e.waits, true
	e.waits = blockers{}
	for s := range maxSessions {
		if !p.busy[s] {
			continue
		}
		if result, ok := p.db.result(s); ok {
			e.results[s], p.busy[s], rest = result, false, false
			continue
		}
		pids := strings.Split(strings.Trim(p.db.control("SELECT pg_blocking_pids(" + p.db.pid(s) + ")")[0][0], "{}"), ",")
		for other := range maxSessions {
			if slices.Contains(pids, p.db.pid(other)) {
				e.waits[s] = append(e.waits[s], other)
			}
		}
		rest = rest && e.waits[s] != nil && slices.Equal(e.waits[s], previous[s])
	}
	for s := range maxSessions {
		rest = rest && !slices.Contains(e.waits.reachable(s), s)
	}
	return rest || !slices.Contains(p.busy[:], true)
}
