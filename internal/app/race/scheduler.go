package race

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/internal/verdict/observed"
	"simulacrum/nemesis/faultspec"
	"simulacrum/sim/env"
)

// Place is a point in a request at which a connection can be held. Its Statement is a fingerprint.
type Place faultspec.HoldPlace

func placeOf(p faultspec.HoldPlace) Place {
	p.Statement = StatementName(p.Statement)
	return Place(p)
}

// String describes the place for reports.
func (p Place) String() string {
	text := "before "
	if p.Response {
		text += "the response to "
	}
	if p.Commit {
		text += "the commit of "
	}
	return text + Abbreviate(p.Statement)
}

// Task is the part of env.Task with which a connection waits.
type Task interface {
	Park(label string, d time.Duration) error
	Wake()
}

// Scheduler holds one connection at a time, so that the others can overtake it.
type Scheduler struct {
	tracker *Tracker
	only    Place // zero: all likely places take turns
	then    Place // the second of a pair, or zero
	limit   time.Duration
	exactly bool   // only the limit ends a hold
	again   bool   // see outside.HoldSpec.Again
	turns   *turns // nil unless no connection may overtake

	places   []*PlaceResult
	backoffs map[approach]*backoff
	current  *hold
	lastEnd  time.Duration
}

// PlaceResult counts the holds at one place.
type PlaceResult struct {
	Place
	Holds int
	// Contended counts the holds during which another connection used the same tables or was in a
	// transaction, and Overtaken those that ended with its commit on the rows of the held request.
	Contended, Overtaken int

	// Busy is set if another connection did anything during a hold, on whatever tables.
	Busy    bool
	Longest time.Duration
	// Repeated is set if a transaction reached the place more than once.
	Repeated bool

	firstLocks int // holds at a statement for which isFirstLock is true

	reached  []Arrival // the likely places of other connections during holds
	examples []*hold   // the first contended holds
}

// maxExamples limits PlaceResult.examples.
const maxExamples = 64

// approach is the way in which a connection arrives at a place. One caller of a statement may lock
// the row first while another does not, and one test may be concurrent while most are not.
type approach struct {
	place      Place
	after      *shape
	concurrent bool
}

// backoff skips twice as many arrivals after each hold that expired. A sequential test that passes
// a place n times is therefore delayed only log n times.
type backoff struct{ skip, next int }

// hold is one delay of a connection.
type hold struct {
	task   Task
	conn   *Connection
	result *PlaceResult
	// awaited is set for the second hold of a pair, and is the connection of the first.
	awaited      *Connection
	statement    *Statement
	first        *Statement // of its request: see Connection.firstOfRequest
	steps        []*step
	began, ended time.Duration
	others       []*Statement // that ran on its tables meanwhile, or were waiting at its end
	overtaker    *Txn
}

// Hold starts holding connections. It replaces the previous Scheduler.
func (t *Tracker) Hold(h faultspec.HoldSpec) *Scheduler {
	t.scheduler = &Scheduler{
		tracker: t, only: placeOf(h.Place()), then: placeOf(h.Then), limit: cmp.Or(h.Limit, faultspec.DefaultHold),
		exactly: h.Exactly || h.Alone, again: h.Again, backoffs: map[approach]*backoff{},
	}
	if h.Alone {
		t.scheduler.turns = &turns{}
	}
	return t.scheduler
}

// HoldsPairs reports whether each hold is followed by one of another connection.
func (s *Scheduler) HoldsPairs() bool { return s.then != Place{} }

// Results returns the places that connections have reached, in that order.
func (s *Scheduler) Results() []*PlaceResult { return s.places }

// Holding reports whether a connection is being held. The task of a paused or crashed gateway cannot
// end its hold, so the time decides.
func (s *Scheduler) Holding() bool {
	return s != nil && s.current != nil && s.tracker.now() < s.current.began+s.limit
}

// Watches reports whether Arrive is to be called.
func (s *Scheduler) Watches(a Arrival) bool {
	return s.aimsAt(a.Place) || a.Likely && (s.only == Place{} || s.Holding())
}

// aimsAt reports whether the fault names p. Connections are then held there whatever they ran
// before, since a pool may have sent the request's read on another one.
func (s *Scheduler) aimsAt(p Place) bool {
	return s != nil && p != Place{} && (s.only == p || s.then == p)
}

// Arrive parks a connection's task if it is its turn, and reports whether it did. It returns an error
// only if the task is canceled.
func (s *Scheduler) Arrive(t Task, a Arrival) (held bool, err error) {
	if first := s.current; s.Holding() && first.awaited == nil && first.conn != a.conn {
		first.result.noteReached(a)
		if a.Place == s.then {
			second := s.newHold(t, a)
			second.awaited = first.conn
			first.task.Wake()
			return true, s.carryOut(second)
		}
	}
	if s.only != a.Place && s.only != (Place{}) {
		return false, nil
	}
	result := s.resultOf(a.Place)
	repeated := !a.Commit && a.statement.isRepetition()
	result.Repeated = result.Repeated || repeated
	if s.again && !repeated || s.Delaying() || !s.isTurnOf(result) {
		return false, nil
	}
	h := s.newHold(t, a)
	way := approach{place: a.Place, concurrent: len(s.othersInTransactions(a.conn)) > 0}
	if n := len(h.steps); n > 0 {
		way.after = h.steps[n-1].shape
	}
	b := s.backoffOf(way)
	if b.skip > 0 {
		b.skip--
		return false, nil
	}
	err = s.carryOut(h)
	if h.overtaker != nil && s.endsAtCommit() {
		*b = backoff{}
	} else {
		b.skip, b.next = b.next, 2*b.next+1
	}
	return true, err
}

// endsAtCommit reports whether a hold ends as soon as it is overtaken.
func (s *Scheduler) endsAtCommit() bool { return !s.exactly && !s.HoldsPairs() }

func (s *Scheduler) newHold(t Task, a Arrival) *hold {
	return &hold{
		task: t, conn: a.conn, result: s.resultOf(a.Place), statement: a.statement, first: a.conn.firstOfRequest(a.statement),
		steps: a.conn.steps(), began: s.tracker.now(),
	}
}

// carryOut waits until a hold ends, and adds it to the result of its place.
func (s *Scheduler) carryOut(h *hold) error {
	result := h.result
	result.Holds++
	if h.statement.isFirstLock() {
		result.firstLocks++
	}
	h.statement.held = true
	if s.turns != nil {
		s.turns.begin(h.conn, h.began+s.limit)
	}
	err := s.wait(h)
	h.ended = s.tracker.now()
	result.Longest = max(result.Longest, h.ended-h.began)
	if result.Response {
		h.statement.delivered = h.ended
	} else if !result.Commit {
		h.statement.heldFor = h.ended - h.began
	}
	if h.overtaker != nil {
		result.Overtaken++
	} else {
		for _, other := range s.othersInTransactions(h.conn) {
			h.addOther(other)
		}
	}
	if h.overtaker != nil || len(h.others) > 0 {
		result.Busy = true
		result.Contended++
		if len(result.examples) < maxExamples {
			result.examples = append(result.examples, h)
		}
	}
	return err
}

func (s *Scheduler) wait(h *hold) (err error) {
	s.current = h
	for err == nil && s.current == h && s.Holding() {
		err = h.task.Park("held for a race", h.began+s.limit-s.tracker.now())
	}
	if s.lastEnd = s.tracker.now(); s.current == h {
		s.current = nil
	}
	if errors.Is(err, env.ErrTimeout) {
		return nil
	}
	return err
}

func (s *Scheduler) resultOf(p Place) *PlaceResult {
	i := slices.IndexFunc(s.places, func(r *PlaceResult) bool { return r.Place == p })
	if i < 0 {
		i, s.places = len(s.places), append(s.places, &PlaceResult{Place: p})
	}
	return s.places[i]
}

func (s *Scheduler) backoffOf(a approach) *backoff {
	if s.backoffs[a] == nil {
		s.backoffs[a] = &backoff{}
	}
	return s.backoffs[a]
}

// isTurnOf reports whether no place has had fewer holds, or such a place has not been reached for a while.
func (s *Scheduler) isTurnOf(p *PlaceResult) bool {
	return s.tracker.now()-s.lastEnd > s.limit/4 || !slices.ContainsFunc(s.places, func(other *PlaceResult) bool { return other.Holds < p.Holds })
}

// othersInTransactions returns the last statements of the other connections' open transactions.
func (s *Scheduler) othersInTransactions(c *Connection) (statements []*Statement) {
	for _, other := range s.tracker.active {
		if other != c && other.current != nil {
			statements = append(statements, other.current)
		}
	}
	return statements
}

// addOther adds a statement, unless a poller has sent it twice already.
func (h *hold) addOther(s *Statement) {
	equal := 0
	for _, other := range h.others {
		if other.shape == s.shape && other.String() == s.String() {
			equal++
		}
	}
	if len(h.others) < maxShown && equal < 2 && !slices.Contains(h.others, s) {
		h.others = append(h.others, s)
	}
}

// uses reports whether the held request has used a statement or one of its tables.
func (h *hold) uses(sh *shape) bool {
	return sh == h.statement.shape || sh.sharesTable(h.statement.shape) || slices.ContainsFunc(h.steps, func(held *step) bool { return held.shape == sh || held.shape.sharesTable(sh) })
}

func (s *Scheduler) noteStatement(statement *Statement) {
	if !s.Holding() {
		return
	}
	h := s.current
	h.result.Busy = true
	statement.duringHold = true
	if len(h.others) < maxShown && h.uses(statement.shape) {
		h.addOther(statement)
	}
}

// noteCommit records that x has overtaken the held request, if it has written a row that this has
// read, and usually releases it.
func (s *Scheduler) noteCommit(x *Txn) {
	if !s.Holding() || s.current.overtaker != nil {
		return
	}
	h := s.current
	for _, held := range h.steps {
		if slices.ContainsFunc(held.reads(), func(r observed.Read) bool { return len(x.writesIn(r.Key, r.End)) > 0 }) {
			h.overtaker = x
		}
	}
	if h.overtaker != nil && s.endsAtCommit() {
		s.release()
	}
}

// noteEnd ends the second hold of a pair when the first connection ends its transaction.
func (s *Scheduler) noteEnd(c *Connection) {
	if s.Holding() && s.current.awaited == c {
		s.current.overtaker = c.open
		s.release()
	}
}

func (s *Scheduler) release() {
	s.current.task.Wake()
	s.current = nil
}

func (r *PlaceResult) noteReached(a Arrival) {
	if !slices.ContainsFunc(r.reached, func(other Arrival) bool { return other.Place == a.Place }) {
		r.reached = append(r.reached, a)
	}
}

// Seconds returns the places for the second hold of a pair: those that other connections reached
// during a hold, on the tables of its request. Those of other kinds of requests come first.
func (r *PlaceResult) Seconds() []Place {
	var others, own []Place
	statements := r.Statements()
	for _, a := range r.reached {
		switch {
		case !slices.ContainsFunc(r.examples, func(h *hold) bool { return h.uses(a.statement.shape) }):
		case slices.Contains(statements, a.Statement):
			own = append(own, a.Place)
		default:
			others = append(others, a.Place)
		}
	}
	return append(others, own...)
}

// Statements returns the fingerprints of the writes and locks of the transactions whose holds met
// another connection, or else that of the place itself.
func (r *PlaceResult) Statements() (all []string) {
	for _, h := range r.examples {
		if h.statement.txn == nil {
			continue
		}
		for _, s := range h.statement.txn.steps {
			if (s.shape.writes || s.shape.locks) && !slices.Contains(all, s.shape.place) {
				all = append(all, s.shape.place)
			}
		}
	}
	if all == nil {
		return []string{r.Statement}
	}
	return all
}

// Example returns the statements of both sides around a hold. It prefers one whose transaction then
// failed, and otherwise one that was overtaken.
func (r *PlaceResult) Example() string {
	if len(r.examples) == 0 && r.Busy {
		return fmt.Sprintf("A connection was held %s, while others used other tables.\n", r.Place)
	}
	if len(r.examples) == 0 {
		return fmt.Sprintf("A connection was held %s, but no other was active. If a timeout expired, use a shorter hold.\n", r.Place)
	}
	rank := func(h *hold) (n int) {
		if h.statement.txn != nil && h.statement.txn.Failed {
			n = 2
		}
		if h.overtaker != nil {
			n++
		}
		return n
	}
	h := slices.MaxFunc(r.examples, func(a, b *hold) int { return rank(a) - rank(b) })
	steps := h.steps
	if x := h.statement.txn; x != nil {
		steps = x.request()
	}
	lines := append(linesOf(steps), line{h.began, h.statement.client, "(held)"})
	if r.Response {
		lines = append(lines, line{h.ended, h.statement.client, "(response delivered)"})
	}
	if h.overtaker != nil {
		lines = append(lines, linesOf(h.overtaker.request())...)
	}
	for _, s := range h.others {
		if l := (line{s.ranAt(), s.client, s.String()}); !slices.Contains(lines, l) {
			lines = append(lines, l)
		}
	}
	return fmt.Sprintf("%s was held %s:\n%s", h.statement.client, r.Place, formatLines(lines))
}
