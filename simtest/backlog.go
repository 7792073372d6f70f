package simtest

import (
	"slices"
	"time"

	"simulacrum/internal/verdict/availability"
)

// backlog estimates when the members were busy with the operator's requests. A request continues after
// the operator has given up, and nothing reports its end. So each member is modeled as a queue, in
// which such a request takes as long as the successful ones of its kind did on average.
type backlog struct {
	requests []*operatorRequest // in order of their start
}

type operatorRequest struct {
	availability.Period // To is Forever while the operator waits
	operation, via      string
	succeeded           bool
}

// begin notes a request, whose end the caller sets.
func (b *backlog) begin(operation, via string, now time.Duration) *operatorRequest {
	q := &operatorRequest{Period: availability.Period{From: now, To: availability.Forever}, operation: operation, via: via}
	b.requests = append(b.requests, q)
	return q
}

// isWaiting reports whether the operator still waits for a response.
func (b *backlog) isWaiting() bool {
	return slices.ContainsFunc(b.requests, func(q *operatorRequest) bool { return q.To == availability.Forever })
}

// busy returns the sorted periods in which some member may have worked on a request.
func (b *backlog) busy() (all []availability.Period) {
	total, successes := map[string]time.Duration{}, map[string]time.Duration{}
	for _, q := range b.requests {
		if q.succeeded {
			total[q.operation] += q.Length()
			successes[q.operation]++
		}
	}
	freeAt := map[[2]string]time.Duration{}
	for _, q := range b.requests {
		p, queue := q.Period, [2]string{q.operation, q.via}
		switch usual := total[q.operation] / max(successes[q.operation], 1); {
		case q.succeeded:
			freeAt[queue] = q.To
		case q.Length() > usual: // a quicker failure is a refusal
			freeAt[queue] = max(freeAt[queue], q.From) + usual
			p.To = freeAt[queue]
		}
		all = availability.AppendPeriod(all, p)
	}
	return all
}

// drainedAt returns when the requests so far have ended, but no less than a given time.
func (b *backlog) drainedAt(earliest time.Duration) time.Duration {
	if busy := b.busy(); len(busy) > 0 {
		return max(earliest, busy[len(busy)-1].To)
	}
	return earliest
}
