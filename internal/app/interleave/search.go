package interleave

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/checker"
	"simulacrum/internal/app/race"
)

// Limits for one kind of request. Each interleaving needs its own copy of the database, so their
// product bounds the time of a search. Report.Untried counts what maxPartners and maxPauses leave out.
const (
	maxPartners = 4 // other kinds of requests
	maxPauses   = 4 // with each
	// maxOccurrences applies with invariants, which may break only in some states. Otherwise one is tried.
	maxOccurrences = 4
	// maxDistance is how many requests before and after it are considered as partners.
	maxDistance = 200
)

// Config describes a search.
type Config struct {
	// Open returns a new database.
	Open   func() (Database, error)
	Always []string
	// Selects reports whether a request with these statements is to be tested.
	Selects func(statements []string) bool
}

// Report is the result of a search.
type Report struct {
	// Races has one race for each name, the gravest first.
	Races []*Race
	// Requests counts the kinds of requests that were tested, and Trials their interleavings.
	Requests, Trials int
	// Gaps describe what was not tested.
	Gaps []string
	// Untried describes the interleavings beyond the bounds of the search, or is "".
	Untried string
}

type search struct {
	Config
	Report
	timelines []*timeline     // the recording, and then its tests
	tried     map[string]bool // see pairName
	implicit  bool            // see beginsImplicitly
	untried   int             // interleavings and pairs beyond the limits

	// By the shape of a request:
	attempts map[string]int
	tested   map[string]bool
	gaps     map[string]string
}

// Search replays the recorded requests against each other. After an error, which may be that of the
// context, the report has the results so far.
func (r *Recorder) Search(ctx context.Context, config Config) (Report, error) {
	s := &search{Config: config, tried: map[string]bool{}, attempts: map[string]int{}, tested: map[string]bool{}, gaps: map[string]string{}}
	recording := &timeline{txns: r.txns}
	s.addTimeline(recording)
	s.implicit = beginsImplicitly(recording)
	s.addTests(recording)
	err := s.run(ctx)
	err = errors.Join(err, recording.close())
	s.Gaps = slices.Compact(slices.Sorted(maps.Values(s.gaps)))
	if r.size > maxRecorded {
		s.Gaps = append(s.Gaps, fmt.Sprintf("the requests after the first %d MiB of statements and results", maxRecorded>>20))
	}
	if s.untried > 0 {
		s.Untried = fmt.Sprintf("%s, since a request meets at most %d others, at %d steps", checker.Plural(s.untried, "interleaving"), maxPartners, maxPauses)
	}
	slices.SortStableFunc(s.Races, compareRaces)
	return s.Report, err
}

func (s *search) addTimeline(l *timeline) {
	l.requests = slices.DeleteFunc(requestsOf(l), func(r *request) bool {
		var statements []string
		for _, step := range r.steps {
			statements = append(statements, step.String())
		}
		return !s.Selects(statements)
	})
	s.timelines = append(s.timelines, l)
}

// addTests adds a timeline for each test that the suite has rolled back.
func (s *search) addTests(recording *timeline) {
	hasFlatTests := rollsBackTests(recording.txns)
	for i, x := range recording.txns {
		flat := hasFlatTests && x.isFlatTest()
		if !flat && (x.committed || !x.hasSavepoint()) {
			continue
		}
		for _, test := range testsIn(x) {
			l := &timeline{parent: recording, offset: i, txns: test}
			s.addTimeline(l)
			if flat {
				markPartial(l)
			}
		}
	}
}

// run visits all requests in the order of the recording, whose state only advances.
func (s *search) run(ctx context.Context) (err error) {
	recording, tests := s.timelines[0], s.timelines[1:]
	requests := recording.requests
	for i := range recording.txns {
		if len(requests) > 0 && requests[0].index == i {
			err = s.visit(ctx, requests[:1])
			requests = requests[1:]
		}
		for ; err == nil && len(tests) > 0 && tests[0].offset == i; tests = tests[1:] {
			err = s.visit(ctx, tests[0].requests)
			err = errors.Join(err, tests[0].close())
		}
		if err != nil {
			return fmt.Errorf("at transaction %d of %d: %w", i+1, len(recording.txns), err)
		}
	}
	return nil
}

// visit tests the requests whose kinds have not been tested enough, and notes those that it cannot test.
func (s *search) visit(ctx context.Context, requests []*request) error {
	for _, r := range requests {
		// An invariant may break only in some states, so then one occurrence is not enough.
		testedEnough := s.attempts[r.shape] == maxOccurrences || s.tested[r.shape] && len(s.Always) == 0
		if testedEnough || len(r.pauses(true)) == 0 {
			continue
		}
		if r.partial { // it takes no attempt, since another test may begin with the same request
			if !s.tested[r.shape] {
				s.gaps[r.shape] = "a request whose transaction may begin earlier in a test without savepoints: " + race.Abbreviate(r.writeFrom(0).fingerprint())
			}
			continue
		}
		s.attempts[r.shape]++
		trials := s.Trials
		why, err := s.test(ctx, r)
		switch {
		case err != nil:
			return err
		case s.tested[r.shape]:
		case why != "":
			s.gaps[r.shape] = "a request that " + why + ": " + race.Abbreviate(r.writeFrom(0).fingerprint())
		case s.Trials > trials:
			s.tested[r.shape] = true
			delete(s.gaps, r.shape)
			s.Requests++
		}
	}
	return nil
}

// test replays a request against itself and its partners, also the borrowed ones.
// It returns why that is impossible, or "".
func (s *search) test(ctx context.Context, a *request) (why string, err error) {
	if a.txn.guarded {
		return "runs under an advisory lock of its session", nil
	} else if len(a.steps) > maxSteps {
		return fmt.Sprintf("has more than %d statements", maxSteps), nil
	}
	st, err := s.stateAt(ctx, a.timeline, a.index)
	if err != nil {
		return "", err
	}
	parents, err := st.parents(ctx, a.txn.before)
	if err != nil {
		return "", err
	}
	const unrepeatable = "has other results when it is repeated"
	for _, b := range slices.Concat([]*request{a}, s.partners(a, parents), s.borrowedPartners(a)) {
		pauses := a.pauses(b != a && b.locksSeveral(parents))
		s.untried += max(0, len(pauses)-maxPauses)
		p := &pair{search: s, a: a, b: b}
		for _, pause := range pauses[:min(len(pauses), maxPauses)] {
			t, err := s.tryOnCopy(ctx, order{a, b, pause})
			if err != nil {
				return "", err
			}
			if d := t.deviation; d != nil && d.side == t.a && d.index < pause {
				return unrepeatable, nil
			}
			s.Trials++
			for _, gap := range t.gaps {
				s.gaps[gap] = gap
			}
			if err := p.judge(ctx, t, pause); err != nil {
				return "", err
			}
		}
		s.tried[pairName(a, b)] = true
	}
	err = st.advance(ctx, a.timeline.txns[:a.index+1])
	if st.differs[a.txn] {
		return unrepeatable, err
	}
	return "", err
}

// locked returns the tables in which the request locks rows, directly or by foreign keys.
func (r *request) locked(parents map[string][]string) []string {
	all := r.tables((*step).takesLocks)
	for _, child := range r.tables(func(s *step) bool { return s.Is(0, "insert") }) {
		all = append(all, parents[child]...)
	}
	return all
}

// locksSeveral reports whether the request can be a part of a deadlock.
func (r *request) locksSeveral(parents map[string][]string) bool {
	return len(r.locked(parents)) > 1 || slices.ContainsFunc(r.steps, func(s *step) bool { return s.takesLocks() && pgconn.NewCommandTag(s.Tag).RowsAffected() > 1 })
}

// pairName is equal for pairs with the same statements, in which the same statements share values.
func pairName(a, b *request) string {
	name := a.shape + "|" + b.shape
	if a.shape != b.shape || len(a.steps) != len(b.steps) {
		return name
	}
	// Transfers from x to y and from y to x can deadlock, and two from x to y cannot.
	for i, s := range b.steps {
		inputs := s.inputs()
		name += fmt.Sprint(slices.Equal(inputs, a.steps[i].inputs()), len(inputs) > 0 && a.values[inputs[0]], len(inputs) > 0 && a.values[inputs[len(inputs)-1]])
	}
	return name
}

// partners returns the nearest requests that seem to use the rows of a, one of each kind.
func (s *search) partners(a *request, parents map[string][]string) (all []*request) {
	requests := a.timeline.requests
	i := slices.Index(requests, a)
	read, locked := a.tables((*step).reads), a.locked(parents)
	readsAll := slices.ContainsFunc(a.steps, func(s *step) bool { return s.reads() && len(s.inputs()) == 0 })
	chosen := map[string]bool{pairName(a, a): true}
	for distance := 1; distance <= maxDistance; distance++ {
		for _, j := range []int{i + distance, i - distance} {
			if j < 0 || j >= len(requests) {
				continue
			}
			b := requests[j]
			conflicts := intersect(read, b.tables((*step).writesRows)) || b.locksSeveral(parents) && intersect(locked, b.locked(parents))
			// A write without any values is usually a test's cleanup.
			sameRows := slices.ContainsFunc(b.steps, a.sharesValue) || readsAll && len(b.values) > 0
			// The plain INSERTs before the request have created its rows, and would only collide with them.
			isFixture := j < i && !b.txn.has(func(s *step) bool {
				isPlainInsert := s.Is(0, "insert") && len(s.Tables) == 1 && len(parents[s.Tables[0]]) == 0
				return s.IsData() && !isPlainInsert
			})
			sameDatabase := b.txn.before.login.Database == a.txn.before.login.Database
			mayRace := sameDatabase && conflicts && sameRows
			replayable := !b.partial && len(b.steps) <= maxSteps
			if !mayRace || !replayable || isFixture {
				continue
			}
			if name := pairName(a, b); !chosen[name] && !s.tried[name] {
				chosen[name] = true
				all = append(all, b)
			}
		}
	}
	s.untried += max(0, len(all)-maxPartners)
	return all[:min(len(all), maxPartners)]
}

// tryOnCopy executes an order on a copy of the state before A.
func (s *search) tryOnCopy(ctx context.Context, o order) (*trial, error) {
	st, err := s.copyOf(ctx, o.a.timeline, o.a.index)
	if err != nil {
		return nil, err
	}
	t, err := try(ctx, st, o, s.Always)
	return t, errors.Join(err, st.close())
}
