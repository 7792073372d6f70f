package interleave

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"simulacrum/internal/app/invariant"
	"simulacrum/internal/app/race"
)

const (
	// pollInterval is how long a statement runs before the server is asked whether it waits for a lock.
	pollInterval = 20 * time.Millisecond
	// maxTableRows limits the rows of a table that are compared.
	maxTableRows = 5000
)

// side is one of the two requests of a trial.
type side struct {
	*request
	name     string
	conn     *pgconn.PgConn
	renaming *renaming
	next     int
	results  []result    // of the steps before next
	sent     *step       // steps[next] with its new values
	running  chan result // nil unless that is at the server
	waited   *step       // the last that has waited for a lock
}

// deviation is the first result of a trial that the application did not see.
type deviation struct {
	side  *side
	index int
	result
}

func (d *deviation) step() *step { return d.side.steps[d.index] }

// trial is one execution of two requests.
type trial struct {
	a, b      *side
	observer  *pgconn.PgConn
	lines     []string
	deviation *deviation // nil if both have committed with the recorded results

	before, after map[string]tableRows // the written tables
	broken        []string             // invariants
	gaps          []string             // what could not be examined
}

// order is the schedule of a trial: A runs up to the step pause, then B, and then the rest of A.
type order struct {
	a, b  *request
	pause int
}

// try executes an order on a state, which it changes.
func try(ctx context.Context, st *state, o order, invariants []string) (t *trial, err error) {
	t = &trial{a: &side{request: o.a, name: "A"}, b: &side{request: o.b, name: "B"}}
	t.observer, err = st.acquire(ctx, o.a.txn.before)
	if err != nil {
		return nil, err
	}
	defer t.observer.Close(ctx)
	t.before = t.writtenTables(ctx)
	if err := t.run(ctx, st, o.pause); err != nil {
		return nil, err
	}
	t.after = t.writtenTables(ctx)
	for _, query := range invariants {
		r, err := invariant.Evaluate(ctx, t.observer, query)
		if err != nil && !invariant.LacksSchema(err) {
			return nil, fmt.Errorf("the invariant %s: %w", query, err)
		}
		if err != nil {
			t.gaps = append(t.gaps, "an invariant, while its tables did not exist: "+query)
		}
		if r.Broken != "" {
			t.broken = append(t.broken, query)
		}
	}
	return t, ctx.Err()
}

func (t *trial) run(ctx context.Context, st *state, pause int) (err error) {
	defer t.disconnect(ctx)
	for _, s := range []*side{t.a, t.b} {
		s.renaming = st.renaming.forTrial()
		s.conn, err = st.acquire(ctx, s.txn.before)
		if err != nil {
			return err
		}
	}
	if t.a.request == t.b.request {
		t.b.renaming.regenerate(t.b.request)
	}
	err = t.drive(ctx, t.a, pause)
	// If both wait, this polls until the server breaks the deadlock.
	for s, other := t.b, t.a; err == nil && t.deviation == nil && s.next+other.next < len(s.steps)+len(other.steps); s, other = other, s {
		err = t.drive(ctx, s, len(s.steps))
	}
	return err
}

// disconnect rolls back what is open. A side that waits comes last, when the other's locks are gone.
func (t *trial) disconnect(ctx context.Context) {
	sides := []*side{t.a, t.b}
	if t.a.running != nil {
		slices.Reverse(sides)
	}
	for _, s := range sides {
		if s.running != nil {
			<-s.running
		}
		if s.conn != nil {
			s.conn.Close(ctx)
		}
	}
}

// drive runs a side up to the step end, or until it waits for a lock or deviates.
func (t *trial) drive(ctx context.Context, s *side, end int) error {
	for s.next < end && t.deviation == nil {
		recorded := s.steps[s.next]
		if s.running == nil {
			sent, running := s.renaming.apply(recorded), make(chan result, 1)
			s.sent, s.running = sent, running
			go func() { running <- sent.execute(ctx, s.conn) }()
		}
		select {
		case r := <-s.running:
			s.running = nil
			if r.err != nil {
				return r.err
			}
			t.log(s, r.String())
			s.results = append(s.results, r)
			if !s.renaming.matches(recorded, r) {
				t.deviation = &deviation{s, s.next, r}
			}
			s.next++
			// If the other's wait has ended before the commit, this statement has closed a cycle, which
			// the database broke between two polls.
			if other := t.otherThan(s); other.running != nil && recorded.takesLocks() {
				if waits, err := t.waits(ctx, other); !waits {
					s.waited = recorded
					return err
				}
			}
		case <-time.After(pollInterval):
			waits, err := t.waits(ctx, s)
			if waits && s.waited != recorded {
				s.waited = recorded
				t.log(s, "waits")
			}
			if waits || err != nil {
				return err
			}
		}
	}
	return nil
}

// waits reports whether a side waits for a lock.
func (t *trial) waits(ctx context.Context, s *side) (bool, error) {
	blockers := controlStep(fmt.Sprintf("SELECT unnest(pg_blocking_pids(%d))", s.conn.PID())).execute(ctx, t.observer)
	return len(blockers.rows) > 0, blockers.err
}

func (t *trial) otherThan(s *side) *side {
	if s == t.a {
		return t.b
	}
	return t.a
}

func (t *trial) log(s *side, outcome string) {
	line := s.name + "  " + race.Abbreviate(s.sent.String())
	if s.sent.IsData() || outcome != (result{}).String() {
		line += "  => " + race.Abbreviate(outcome)
	}
	t.lines = append(t.lines, line)
}

// tableRows is the content of a table.
type tableRows struct {
	rows   []string
	stable []string // sorted, and without times and UUIDs
}

func (t *trial) writtenTables(ctx context.Context) map[string]tableRows {
	tables := map[string]tableRows{}
	for _, s := range slices.Concat(t.a.steps, t.b.steps) {
		for _, name := range s.Targets {
			if _, done := tables[name]; !done {
				tables[name] = t.readTable(ctx, s.qualified(name))
			}
		}
	}
	return tables
}

// readTable returns no rows if the table is too large, or cannot be read.
func (t *trial) readTable(ctx context.Context, name string) (table tableRows) {
	r := controlStep(fmt.Sprintf("SELECT * FROM %s LIMIT %d", name, maxTableRows+1)).execute(ctx, t.observer)
	if len(r.rows) > maxTableRows || r.code != "" {
		t.gaps = append(t.gaps, fmt.Sprintf("the resulting rows of %s, which is unreadable or has more than %d", name, maxTableRows))
		return table
	}
	for _, row := range r.rows {
		table.rows = append(table.rows, invariant.FormatRow(row))
		for i, f := range r.fields {
			if isTime(f.DataTypeOID) || f.DataTypeOID == pgtype.UUIDOID {
				row[i] = nil
			}
		}
		table.stable = append(table.stable, invariant.FormatRow(row))
	}
	slices.Sort(table.stable)
	return table
}

// sameUpdates reports whether two trials leave equal rows in the tables that both requests update.
// Tables with new rows are left out, since their keys depend on the order.
func (t *trial) sameUpdates(other *trial) bool {
	updates := func(s *step) bool { return s.Is(0, "update") }
	for _, name := range t.a.tables(updates) {
		comparable := len(t.after[name].rows) == len(t.before[name].rows) && slices.Equal(t.before[name].stable, other.before[name].stable)
		if comparable && slices.Contains(t.b.tables(updates), name) && !slices.Equal(t.after[name].stable, other.after[name].stable) {
			return false
		}
	}
	return true
}

// sameRows reports whether two trials leave equal rows in all tables that they write.
func (t *trial) sameRows(other *trial) bool {
	equal := func(a, b tableRows) bool { return slices.Equal(a.stable, b.stable) }
	return len(t.gaps)+len(other.gaps) == 0 && maps.EqualFunc(t.after, other.after, equal)
}

// changes returns a line for each row that the trial has removed or added.
func (t *trial) changes() (lines []string) {
	const maxLines = 12
	for _, name := range slices.Sorted(maps.Keys(t.after)) {
		list := func(sign string, rows, except []string) {
			counts := map[string]int{}
			for _, row := range except {
				counts[row]++
			}
			for _, row := range rows {
				counts[row]--
				if counts[row] < 0 {
					lines = append(lines, sign+name+" "+race.Abbreviate(row))
				}
			}
		}
		list("- ", t.before[name].rows, t.after[name].rows)
		list("+ ", t.after[name].rows, t.before[name].rows)
	}
	if more := len(lines) - maxLines; more > 0 {
		lines = append(lines[:maxLines], fmt.Sprintf("... and %d more", more))
	}
	return lines
}
