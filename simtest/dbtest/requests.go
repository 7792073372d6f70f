package dbtest

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/app/race"
	"simulacrum/simtest/dbtest/internal/bubble"
)

// Requests is all that the application has sent in one case.
type Requests struct {
	all      []request
	unseeded bool // see randomness
}

type request struct {
	at        time.Duration
	conn      uint64
	data      []byte
	statement string // "" for a login or the like
	callers   bubble.Callers
	byTimer   bool // see conn
}

// Requests returns the record of the case's requests. It must not be used until the case has ended.
func (c *Cluster) Requests() *Requests { return c.driver.requests }

// add records the unsent bytes of a connection.
func (r *Requests) add(c *conn, now time.Duration) {
	r.all = append(r.all, request{now, c.id, c.unsent, c.tracker.Latest(), c.callers, c.byTimer})
}

// The causes that Difference names.
const (
	causeTimer = "a timer with a random length, such as jitter from math/rand/v2, which no test can seed, or sleeps in a loop over a map. Turn the jitter off"
	causeValue = "a value from math/rand/v2, from a generator that outlives the case, from an earlier case or from a map's order. Draw it with rapid"
	causeOrder = "goroutines that run at the same instant, and compete for a connection, for a mutex or in a select. Start your own with Cluster.Concurrently"
	causeLoop  = "one call that sends its statements in another order, as in a loop over a map. Sort them"
)

// Difference explains why two executions of one case have different traces: it returns the first
// requests that differ, their stacks and the likely cause. It returns "" if all are equal.
func (r *Requests) Difference(other *Requests) string {
	a, b := r.all, other.all
	for len(a) > 0 && len(b) > 0 && a[0].equal(b[0]) {
		a, b = a[1:], b[1:]
	}
	if len(a)+len(b) == 0 {
		return ""
	}
	cause, offset := likelyCause(a, b), 0
	if len(a) > 0 && len(b) > 0 {
		offset = commonPrefix(a[0].data, b[0].data)
	}
	if r.unseeded {
		cause += ". In a parallel test, crypto/rand and math/rand are not seeded either: remove t.Parallel"
	}
	return fmt.Sprintf("The likely cause is %s.\nThe first difference:\n%s%s", cause, describeFirst(a, offset), describeFirst(b, offset))
}

func (r request) equal(other request) bool {
	return r.at == other.at && r.conn == other.conn && bytes.Equal(r.data, other.data)
}

// likelyCause returns the cause for two sequences that differ in their first requests. One may be empty.
// Requests from the same source lines count as one call.
func likelyCause(a, b []request) string {
	if len(a) == 0 || len(b) > 0 && b[0].at < a[0].at {
		a, b = b, a
	}
	first := a[0]
	if len(b) == 0 || first.at < b[0].at {
		// Only one execution has sent a request at this time. Without a timer, the two have reacted
		// differently to the same response.
		postponed := len(b) > 0 && b[0].byTimer && b[0].callers.SameLines(first.callers)
		if first.byTimer || postponed {
			return causeTimer
		}
		return causeOrder
	}
	reordered := slices.ContainsFunc(b, func(r request) bool { return r.at == first.at && bytes.Equal(r.data, first.data) })
	switch {
	case reordered || first.conn != b[0].conn:
		return causeOrder
	case race.Fingerprint(first.statement) == race.Fingerprint(b[0].statement):
		return causeValue
	case first.callers.SameLines(b[0].callers):
		return causeLoop
	}
	return causeOrder
}

func commonPrefix(a, b []byte) (n int) {
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// describeFirst describes the first request, with its bytes around an offset.
func describeFirst(all []request, offset int) string {
	const context = 24 // bytes, enough for an ID
	if len(all) == 0 {
		return "  no further request\n"
	}
	r := all[0]
	statement := cmp.Or(strings.Join(strings.Fields(r.statement), " "), "no statement")
	excerpt := r.data[max(offset-context, 0):min(offset+context, len(r.data))]
	return fmt.Sprintf("  T+%v c%d: %.120s, with the bytes %+q\n%s", r.at, r.conn, statement, excerpt, r.callers)
}
