package race

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"simulacrum/db/sql/types"
)

// Deadlock is a cycle of waits that the database has broken with error 40P01.
type Deadlock struct {
	// Name has the fingerprints of the waiting statements. It does not depend on the victim.
	Name string
	// Example has the cycle and the statements of its transactions.
	Example string
	Held    bool // one of these was held, or ran during a hold
}

// DeadlockName returns the name of a deadlock between statements.
func DeadlockName(statements ...string) string {
	var names []string
	for _, sql := range statements {
		names = append(names, StatementName(sql))
	}
	slices.Sort(names)
	return "deadlock: " + strings.Join(slices.Compact(names), " | ")
}

// Deadlocks returns one deadlock of each name: the first that involves a hold, or else the first.
func (t *Tracker) Deadlocks() []Deadlock { return t.deadlocks }

var waitingProcess = regexp.MustCompile(`(?m)^Process (\d+) waits`)

// noteDeadlock records the deadlock that has failed a connection's statement.
func (t *Tracker) noteDeadlock(victim *Connection, detail string) {
	var cycle []*Statement
	for _, m := range waitingProcess.FindAllStringSubmatch(detail, -1) {
		for _, c := range t.clients {
			if s := c.waitingWith(victim.latest); s != nil && fmt.Sprint(c.pid) == m[1] {
				cycle = append(cycle, s)
			}
		}
	}
	note := ""
	if len(cycle) < 2 {
		cycle, note = t.inferCycle(victim), " (inferred from the statements that were waiting)"
	}
	var d Deadlock
	var texts, waits []string
	lines := []line{{t.now(), victim.client, "(40P01: deadlock detected)"}}
	for i, waiter := range cycle {
		texts = append(texts, waiter.Text)
		waits = append(waits, waiter.client+" waits for "+cycle[(i+1)%len(cycle)].client)
		lines = append(lines, waiter.transactionLines()...)
		for s := waiter; s != nil; s = s.earlier {
			d.Held = d.Held || s.held || s.duringHold
		}
	}
	if len(cycle) == 1 {
		waits, note = []string{victim.client + " waits for an unknown connection"}, ""
	}
	d.Name = DeadlockName(texts...)
	d.Example = fmt.Sprintf("deadlock: %s%s\n%s", strings.Join(waits, ", "), note, formatLines(lines))
	i := slices.IndexFunc(t.deadlocks, func(other Deadlock) bool { return other.Name == d.Name })
	if i < 0 {
		t.deadlocks = append(t.deadlocks, d)
	} else if d.Held && !t.deadlocks[i].Held {
		t.deadlocks[i] = d
	}
}

// transactionLines returns the lines of a waiting statement and of those before it. Of a long
// transaction it omits the queries without locks.
func (s *Statement) transactionLines() []line {
	lines := []line{{s.ranAt(), s.client, s.String() + "  (waits)"}}
	for e := s.earlier; e != nil && len(lines) < 3*maxShown; e = e.earlier {
		if len(lines) < maxShown || e.takesLocks() {
			lines = append(lines, line{e.ranAt(), e.client, e.String()})
		}
	}
	slices.Reverse(lines)
	return lines
}

func (s *Statement) takesLocks() bool {
	return s.shape.writes || s.shape.locks || s.shape.opaque || !s.shape.data && len(s.shape.tables) > 0
}

// overlap returns for how long the statement ran together with a deadlock's victim.
func (s *Statement) overlap(victim *Statement) time.Duration {
	return cmp.Or(s.answered, victim.answered) - max(s.ranAt(), victim.ranAt())
}

// waitingWith returns the statement that ran longest together with a deadlock's victim, or nil. It
// need not be the latest: the victim's locks are released before its error is sent.
func (c *Connection) waitingWith(victim *Statement) (best *Statement) {
	for s := c.latest; s != nil; s = s.earlier {
		if s.overlap(victim) > 0 && (best == nil || s.overlap(victim) > best.overlap(victim)) {
			best = s
		}
	}
	return best
}

// inferCycle returns the cycle of a deadlock whose error does not list it. From each waiter it goes
// to the other waiter that most likely has its lock.
func (t *Tracker) inferCycle(victim *Connection) []*Statement {
	var waiters []*Statement
	for _, c := range t.clients {
		held := t.scheduler.Holding() && t.scheduler.current.conn == c // it waits, but for no lock
		if s := c.waitingWith(victim.latest); s != nil && c != victim && !held {
			waiters = append(waiters, s)
		}
	}
	cycle := []*Statement{victim.latest}
	for len(waiters) > 0 {
		last := cycle[len(cycle)-1]
		next := slices.MaxFunc(waiters, func(a, b *Statement) int {
			return cmp.Or(a.blocks(last)-b.blocks(last), cmp.Compare(b.ranAt(), a.ranAt()))
		})
		if len(cycle) > 1 && cycle[0].blocks(last) >= next.blocks(last) {
			break
		}
		cycle = append(cycle, next)
		waiters = slices.DeleteFunc(waiters, func(s *Statement) bool { return s == next })
	}
	return cycle
}

// blocks scores the evidence that the statement's transaction has the lock for which waiter waits:
// an earlier lock on its table with one of its arguments, one on its table, or any.
func (s *Statement) blocks(waiter *Statement) (score int) {
	wanted, _ := waiter.Args()
	isWanted := func(a types.Datum) bool {
		return slices.ContainsFunc(wanted, func(b types.Datum) bool { return fmt.Sprint(a) == fmt.Sprint(b) })
	}
	for e := s.earlier; e != nil; e = e.earlier {
		switch args, _ := e.Args(); {
		case !e.takesLocks():
		case !e.shape.sharesTable(waiter.shape):
			score = max(score, 1)
		case e.Text == waiter.Text && len(args) == 0 || slices.ContainsFunc(args, isWanted):
			score = 3
		default:
			score = max(score, 2)
		}
	}
	return score
}
