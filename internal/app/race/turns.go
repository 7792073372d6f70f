package race

import (
	"errors"
	"slices"
	"time"

	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

const (
	// turnPause is how long a connection is idle before its request counts as complete.
	turnPause = 50 * time.Millisecond
	// maxTurns limits the time for which connections take turns after a hold, since the request whose
	// turn it is may depend on one that waits.
	maxTurns = 5 * time.Second
	turnPoll = 5 * time.Millisecond
)

// turns makes the requests that arrive during a hold run after it, one at a time. If they were
// released together, they would race with each other instead of with the held one.
type turns struct {
	holdEnd time.Duration
	owner   *Connection
	since   time.Duration
	sent    []string // the owner's statements outside transactions; a repetition is another request
	queue   []*Connection
}

func (q *turns) begin(held *Connection, holdEnd time.Duration) {
	*q = turns{holdEnd: holdEnd, owner: held, since: holdEnd}
}

// free reports whether the owner's turn is over.
func (q *turns) free(now time.Duration) bool {
	c := q.owner
	if c == nil || c.latest == nil {
		return true
	}
	return c.open == nil && c.latest.answered != 0 && now > max(c.latest.answered, q.since)+turnPause
}

// Delaying reports whether a connection is being held, or waits for its turn.
func (s *Scheduler) Delaying() bool {
	return s.Holding() || s != nil && s.turns != nil && len(s.turns.queue) > 0
}

// AwaitTurn delays a statement that would overtake, if the fault forbids that. It returns an error
// only if the task is canceled.
func (s *Scheduler) AwaitTurn(t Task, c *Connection, statement conn.Statement, session conn.SessionInfo) error {
	if s == nil || s.turns == nil || s.turns.holdEnd == 0 {
		return nil
	}
	q, now := s.turns, s.tracker.now
	switch {
	case session.InBlock || c.open != nil:
		// It may have locks that the owner needs, so it waits only for the hold.
		return pollUntil(t, func() bool { return c == q.owner || now() > q.holdEnd+turnPause })
	case c == q.owner && !slices.Contains(q.sent, statement.Text):
		q.sent = append(q.sent, statement.Text)
		return nil
	case c == q.owner:
		q.owner = nil
	}
	if len(q.queue) == 0 && q.free(now()) {
		q.owner = nil
		return nil
	}
	q.queue = append(q.queue, c)
	err := pollUntil(t, func() bool { return q.queue[0] == c && q.free(now()) || now() > q.holdEnd+maxTurns })
	q.queue = slices.DeleteFunc(q.queue, func(other *Connection) bool { return other == c })
	q.owner, q.since, q.sent = c, now(), []string{statement.Text}
	return err
}

func pollUntil(t Task, done func() bool) error {
	for !done() {
		err := t.Park("waiting behind a held connection", turnPoll)
		if err != nil && !errors.Is(err, env.ErrTimeout) {
			return err
		}
	}
	return nil
}
