package availability

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
)

// AnyGateway stands for the gateway of requests that any node may serve.
const AnyGateway = ""

// Route is what a request depends on: its gateway, and one range or all.
type Route struct {
	Gateway string
	key     string // "" for all ranges
}

func (r Route) needs(v *Voters) bool { return r.key == "" || v.System || v.hasKey(r.key) }

// Unit is a group of requests whose service is judged together, such as those of one kind through one gateway.
type Unit struct {
	Route
	checker.Service
	// Name is a plural, such as "writes to r4 through n2".
	Name string
	// Bound is how long its outages may last.
	Bound time.Duration
	// subject describes its outages without names, for the title of a finding.
	subject string
	// isShare marks a unit that may have to wait while others are served.
	isShare bool
	// answers are the sorted times at which any statement was answered, if the unit's requests wait for each other.
	answers []time.Duration
}

// kind holds the statistics of all requests of one kind.
type kind struct {
	longest   []int64 // the longest wait of each success
	successes int64
	usual     time.Duration // their lower quartile, since most of a run may be disturbed
	long      time.Duration // their 90th percentile
}

// request is an operation with its waits.
type request struct {
	*history.Op
	Route
	via   string // the node that it was sent to
	name  string // of its kind, in the plural
	kind  *kind
	waits []checker.Wait
}

// units groups the waits of a history. Prompt waits are kept only as successes.
//
// Without locks, each kind of request through each gateway has the bound of the timers. With locks, a request
// may wait for others, so only all requests together have that bound, and each part of them must not starve.
// A transaction of low priority may starve while others are served, so only its last attempt counts for a part.
func (m *Model) units(h *history.History) (all []*Unit) {
	requests, busy := m.requests(h)
	whole, byPooling := m.totals(requests)
	hasLocks, starvation := m.LostGateway > 0, max(m.Bound(), m.Starvation)
	ofGateway, ofClient := m.Bound(), starvation
	if hasLocks {
		// A client that gives up loses its place in the queues. That can happen twice by chance.
		ofClient += 2 * min(m.ClientTimeout, starvation)
		ofGateway = ofClient
	}
	const ofAll = "clients wait beyond the bound"
	type identity struct {
		name string
		Route
	}
	byIdentity := map[identity]*Unit{}
	// rateOf is nil for a unit whose outages end with any success.
	add := func(subject, name string, r Route, bound time.Duration, rateOf *kind, w checker.Wait) *Unit {
		u := byIdentity[identity{name, r}]
		if u == nil {
			u = &Unit{Route: r, Name: name, subject: subject, Bound: bound, isShare: bound >= starvation && (hasLocks || rateOf == nil)}
			if rateOf != nil {
				u.Interval = busy / max(rateOf.successes, 1)
			}
			byIdentity[identity{name, r}], all = u, append(all, u)
		}
		// A client that tries the gateways in turn is refused by this one until it comes back to it.
		if n := len(u.Waits) - 1; n >= 0 && u.Waits[n].Ending == checker.Unanswered && w.From-u.Waits[n].To <= int64(time.Second) {
			u.Waits[n].To = max(u.Waits[n].To, w.From)
		}
		u.Waits = append(u.Waits, w)
		return u
	}
	answers := answerTimes(requests)
	for _, q := range requests {
		shared, through, byClient := Route{AnyGateway, q.key}, "", q.name+" of "+q.Client
		if q.Route.Gateway != AnyGateway {
			through = " through " + q.Route.Gateway
		}
		for i := range q.waits {
			w := &q.waits[i]
			w.Window = m.harmfulPart(q, *w)
			if w.Length() == 0 && w.Ending != checker.Served {
				continue
			}
			entire := *w
			w.From = min(max(w.From, q.GaveWayUntil), w.To)
			add("one client starves", byClient, shared, ofClient, nil, *w)
			if m.OnlyStarvation {
				continue
			}
			add(ofAll, q.name+through, q.Route, ofGateway, q.kind, *w)
			if hasLocks {
				add("one kind of request starves", q.name, shared, starvation, q.kind, *w)
			} else { // each kind alone has only a part of the waits
				add(ofAll, "requests"+through, Route{Gateway: q.Route.Gateway}, ofGateway, byPooling[q.Route.Gateway == AnyGateway], *w)
			}
			if hasLocks && q.Kind != history.SchemaChange { // which also waits for leases on descriptors, at each step
				add(ofAll, "requests", shared, m.Bound()+2*whole.long, &whole, entire).answers = answers // each may wait for another, and then repeat its work
			}
		}
		checker.WaitsForKeys(q.Op, q.waits, func(key string, w checker.Wait) {
			add("one key starves", "requests for key "+key, shared, starvation, nil, w)
		})
	}
	return all
}

// totals returns the statistics of all requests, and of those that any gateway may or may not serve. The
// two parts form different units, so each has its own rate.
func (m *Model) totals(requests []*request) (whole kind, byPooling map[bool]*kind) {
	byPooling = map[bool]*kind{false: {}, true: {}}
	for _, q := range requests {
		if whole.long = max(whole.long, min(q.kind.long, m.Bound())); checker.Answered(q.Op) {
			whole.successes++
			byPooling[q.Route.Gateway == AnyGateway].successes++
		}
	}
	return whole, byPooling
}

// answerTimes returns when the statements of requests were answered, in order.
func answerTimes(requests []*request) (times []time.Duration) {
	for _, q := range requests {
		for _, w := range q.waits {
			if w.Ending != checker.Unanswered {
				times = append(times, time.Duration(w.To))
			}
		}
	}
	slices.Sort(times)
	return times
}

// answersDuring returns how many of the unit's answers are in a period.
func (u *Unit) answersDuring(p Period) int {
	first, _ := slices.BinarySearch(u.answers, p.From)
	end, _ := slices.BinarySearch(u.answers, p.To)
	return end - first
}

// kindName returns the kind of an operation, in the plural. Unnamed transactions are one kind, since one that
// fails early does not show what it would have done.
func kindName(op *history.Op) string {
	if op.Kind == "" && (op.Interactive || len(op.Actions) != 1) {
		return "transactions"
	}
	return fmt.Sprintf("requests (%s)", checker.KindOf(op))
}

// harmfulPart returns the part of a wait that is a sign of an outage, which may be empty. A wait is harmless
// if it was prompt, and while its own client or gateway was out.
func (m *Model) harmfulPart(q *request, w checker.Wait) checker.Window {
	prompt, none := minPrompt+4*q.kind.usual+requestSteps*m.RoundTrip, checker.Window{From: w.To, To: w.To}
	if w.Ending != checker.Unanswered && time.Duration(w.Length()) <= prompt {
		return none
	}
	var delay time.Duration
	for _, x := range m.during(periodOf(w.Window)) {
		now := max(x.nodeDelay(q.Client), x.roundTrip(q.Client, q.via))
		if m.isNode(q.via) {
			now = max(now, x.neededDelay(Route{q.via, q.key}))
		}
		if now < Forever {
			delay = max(delay, now)
		} else if w.Ending != checker.Unanswered {
			w.From, delay = min(int64(x.To), w.To), 0
		} else { // the request may have been lost then
			w.To = max(int64(x.From), w.From)
			break
		}
	}
	// A client that gives up before the steps of a request can be done has seen nothing.
	if (w.Ending != checker.Unanswered || delay > 0) && time.Duration(w.Length()) <= prompt+requestSteps*delay {
		return none
	}
	return w.Window
}

// minPrompt is the wait that is harmless even where requests usually take no time. It covers a retry.
const minPrompt = 250 * time.Millisecond

// nodeOf returns the gateway of an operation, without the incarnation that some clients record.
func nodeOf(op *history.Op) string {
	name, _, _ := strings.Cut(op.Gateway, "/")
	return name
}

func (m *Model) isNode(name string) bool {
	return slices.ContainsFunc(m.Topology.All(), func(p nemesis.Place) bool { return p.Name == name })
}

// requests returns the requests of the workload, and the total time for which its clients were active.
func (m *Model) requests(h *history.History) (all []*request, busy int64) {
	kinds, lastEnd, ranges := map[string]*kind{}, map[string]int64{}, map[string][]*Voters{}
	checker.Waits(h, int64(m.End), func(op *history.Op, waits []checker.Wait) {
		if op.Purpose == history.ForSetup || op.Purpose == history.ForFinalCheck {
			return
		}
		if op.Err == history.Unsupported && time.Duration(op.Return-op.Call) <= m.Request { // a late refusal is still a wait
			return
		}
		q := &request{Op: op, via: nodeOf(op), name: kindName(op), waits: slices.Clone(waits)}
		if v := m.rangeOf(op, ranges); v != nil {
			q.key, q.name = cmp.Or(v.Start, "\x00"), fmt.Sprint("reads of r", v.Range)
			if op.Actions[0].F.Writes() {
				q.name = fmt.Sprint("writes to r", v.Range)
			}
		}
		if kinds[q.name] == nil {
			kinds[q.name] = &kind{}
		}
		q.kind, all = kinds[q.name], append(all, q)
		if checker.Answered(op) {
			q.kind.successes++
			q.kind.longest = append(q.kind.longest, slices.MaxFunc(waits, func(a, b checker.Wait) int { return cmp.Compare(a.Length(), b.Length()) }).Length())
		}
		// A longer pause is a lull of the workload, and no part of its usual rate.
		end := waits[len(waits)-1].To
		busy += max(end-max(op.Call-int64(time.Second), lastEnd[op.Client]), 0)
		lastEnd[op.Client] = end
	})
	for _, q := range all {
		if k := q.kind; len(k.longest) > 0 {
			slices.Sort(k.longest)
			k.usual, k.long, k.longest = time.Duration(k.longest[len(k.longest)/4]), time.Duration(k.longest[len(k.longest)*9/10]), nil
		}
	}
	m.setGateways(all)
	return all, busy
}

// rangeOf returns the voters of the only range that an operation needs, or nil. byKey is a cache.
func (m *Model) rangeOf(op *history.Op, byKey map[string][]*Voters) *Voters {
	if m.KeyOf == nil || len(op.Actions) != 1 || op.Actions[0].F == history.Scan {
		return nil
	}
	key := op.Actions[0].Key
	if _, known := byKey[key]; !known {
		byKey[key] = nil
		for i, stored := 0, m.KeyOf(key); i < len(m.Voters); i++ {
			if m.Voters[i].hasKey(stored) {
				byKey[key] = append(byKey[key], &m.Voters[i])
			}
		}
	}
	if i := slices.IndexFunc(byKey[key], func(v *Voters) bool { return v.contains(time.Duration(op.Call)) }); i >= 0 {
		return byKey[key][i]
	}
	return nil
}

// setGateways sets the gateway that had to serve each request. Any may serve a kind that one of them refuses
// even while no fault is near, as a follower may.
func (m *Model) setGateways(all []*request) {
	disturbed := m.allowed(&Unit{})
	type place struct {
		kind    *kind
		gateway string
	}
	balance, pooled := map[place]int{}, map[*kind]bool{}
	for _, q := range all {
		switch p := periodOf(q.waits[len(q.waits)-1].Window); {
		case slices.ContainsFunc(disturbed, p.overlaps) || len(m.during(p)[0].active()) > 0:
		case checker.Answered(q.Op):
			balance[place{q.kind, q.via}]++
		case p.Length() < m.Request: // one refusal outweighs four answers, so that members that led in turn do not pass
			balance[place{q.kind, q.via}] -= 4
		}
	}
	for _, q := range all {
		pooled[q.kind] = pooled[q.kind] || m.MayRefuse && balance[place{q.kind, q.via}] <= 0
	}
	for _, q := range all {
		if !pooled[q.kind] && m.isNode(q.via) {
			q.Route.Gateway = q.via
		}
	}
}
