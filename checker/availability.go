package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker/history"
)

// MinOutage is the shortest time without an answer, in nanoseconds, that counts as an outage.
// Shorter waits are latency.
const MinOutage = 1_000_000_000

// Uptime is availability by time. Counting operations understates an outage, because a client
// that waits for a timeout sends few requests. Times are virtual nanoseconds.
type Uptime struct {
	// Start is when the measurement begins, and Span the time from there to the end of the last request.
	Start, Span int64
	// Down is the total length of the Outages.
	Down int64
	// Outages are the periods of at least MinOutage in which clients had requests outstanding
	// or kept retrying, and none was answered. They are in order of time.
	Outages []Window
}

// Percent returns the share of the span that was outside of outages.
func (u Uptime) Percent() float64 {
	if u.Span == 0 {
		return 100
	}
	return float64(u.Span-u.Down) * 100 / float64(u.Span)
}

// isServed reports whether an operation is a request of the workload that was answered.
func isServed(op *history.Op) bool { return op.Purpose == history.ForWorkload && Answered(op) }

// delaysWorkload reports whether an operation is a probe that kept its client from the workload.
// If such waits were left out, an outage would vanish once all clients are stuck in probes.
func delaysWorkload(op *history.Op) bool {
	return op.Purpose == history.ForProbe && (!Answered(op) || op.Return-op.Call >= MinOutage)
}

// FirstAnswer returns when a request of the workload was first answered to one of the clients that
// include accepts, or history.Never. A nil include accepts all.
func FirstAnswer(h *history.History, include func(client string) bool) int64 {
	first := int64(history.Never)
	for i := 0; i < len(h.Ops) && h.Ops[i].Call < first; i++ {
		if op := &h.Ops[i]; isServed(op) && (include == nil || include(op.Client)) {
			first = min(first, op.Return)
		}
	}
	return first
}

// UptimeAfterStartup is like UptimeOf, but begins when the system first answers any client, since
// booting is no outage. If a fault began earlier, at firstFault, the time from there to the clients'
// first answer is an outage. A system that never answers is measured from the first request.
func UptimeAfterStartup(h *history.History, include func(client string) bool, firstFault int64) Uptime {
	return UptimeAtPrecision(h, include, firstFault, MinOutage)
}

// UptimeAtPrecision is like UptimeAfterStartup, with shortest in place of MinOutage.
func UptimeAtPrecision(h *history.History, include func(client string) bool, firstFault, shortest int64) Uptime {
	whole, serves := measureUptime(h, include, shortest), FirstAnswer(h, nil)
	if serves == history.Never || whole.Span == 0 {
		return whole
	}
	u := Uptime{Start: min(serves, firstFault)}
	u.Span = max(whole.Start+whole.Span-u.Start, 0)
	if first := FirstAnswer(h, include); firstFault < serves && first != history.Never {
		// Clients that wait for the set-up have no request outstanding.
		later := slices.DeleteFunc(whole.Outages, func(w Window) bool { return w.To <= first })
		whole.Outages = slices.Insert(later, 0, Window{firstFault, first})
	}
	for _, w := range whole.Outages {
		if w.From = max(w.From, u.Start); w.To-w.From >= shortest {
			u.Outages, u.Down = append(u.Outages, w), u.Down+w.To-w.From
		}
	}
	return u
}

// UptimeOf measures availability by time for the clients that include accepts; nil accepts all.
// Only an answer to a request of the workload ends an outage.
func UptimeOf(h *history.History, include func(client string) bool) Uptime {
	return measureUptime(h, include, MinOutage)
}

func measureUptime(h *history.History, include func(client string) bool, shortest int64) Uptime {
	requests, answers := requestsOf(h, func(op *history.Op) bool {
		return (op.Purpose == history.ForWorkload || delaysWorkload(op)) && (include == nil || include(op.Client))
	}, isServed)
	if len(requests) == 0 {
		return Uptime{}
	}
	u := Uptime{Start: requests[0].From}
	// since is the start of the current period without an answer; busy is the end of the latest request.
	since, busy := requests[0].From, requests[0].From
	finish := func(to int64) {
		if to-since >= shortest {
			u.Outages = append(u.Outages, Window{since, to})
			u.Down += to - since
		}
	}
	idle := false // the last answer left no request outstanding
	for next := 0; next < len(requests) || len(answers) > 0; {
		if next < len(requests) && (len(answers) == 0 || requests[next].From <= answers[0]) {
			r := requests[next]
			next++
			if !idle && r.From > busy+patience { // the clients had stopped retrying
				finish(busy)
				idle = true
			}
			if idle {
				since, idle = r.From, false
			}
			busy = max(busy, r.To)
			continue
		}
		finish(answers[0])
		since, idle = answers[0], busy <= answers[0]
		answers = answers[1:]
	}
	if !idle {
		finish(busy)
	}
	u.Span = busy - u.Start
	return u
}

// Availability measures how well clients were served: by time in each region, as UptimeAfterStartup
// does, and by the share of requests. Its summary leads with the worst region, since all clients
// together have an outage only while no region is served. regionOf maps the names of clients to their
// regions. It never fails a run; the liveness checks judge what must work after healing.
func Availability(h *history.History, regionOf map[string]string, firstFault int64) Verdict {
	uptimeOf := func(include func(string) bool) Uptime { return UptimeAfterStartup(h, include, firstFault) }
	v := Verdict{Check: "availability", Valid: OK}
	var outcomes [3]int64
	var regions []string
	total, answered := 0, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Err == history.Undone || op.Purpose != history.ForWorkload {
			continue
		}
		total++
		outcomes[op.Outcome]++
		if Answered(op) {
			answered++
		}
		if r := regionOf[op.Client]; r != "" && !slices.Contains(regions, r) {
			regions = append(regions, r)
		}
	}
	switch {
	case len(h.Ops) == 0:
		v.Valid, v.Summary = Vacuous, "no operations"
		return v
	case total == 0:
		v.Unjudged, v.Summary = true, "the workload made no request"
		return v
	}
	u := uptimeOf(nil)
	gap, _ := Silence(h, func(string) bool { return true })
	v.Counts = []Count{
		{"time measured (ms)", u.Span / 1e6}, {"time unavailable (ms)", u.Down / 1e6}, {"outages", int64(len(u.Outages))},
		{"answered", int64(answered)}, {"failed", outcomes[history.Fail]}, {"unknown outcomes", outcomes[history.Info]}, {"longest silence (ms)", gap / 1e6},
	}
	worst, where := u, ""
	if len(regions) > 1 {
		slices.Sort(regions)
		var shares []string
		for i, region := range regions {
			in := uptimeOf(func(client string) bool { return regionOf[client] == region })
			shares = append(shares, fmt.Sprintf("%s %.2f %%", region, in.Percent()))
			v.Counts = append(v.Counts, Count{"time unavailable in " + region + " (ms)", in.Down / 1e6})
			if i == 0 || in.Percent() < worst.Percent() {
				worst = in
			}
		}
		where = " in the worst region (" + strings.Join(shares, ", ") + ")"
	}
	v.Summary = fmt.Sprintf("available %.2f %% of %.1f s%s", worst.Percent(), float64(worst.Span)/1e9, where)
	if len(worst.Outages) > 0 {
		longest := slices.MaxFunc(worst.Outages, func(a, b Window) int { return cmp.Compare(a.To-a.From, b.To-b.From) })
		label := "longest outage"
		if where != "" {
			label = "its longest outage"
		}
		v.Summary += fmt.Sprintf("; %s %s from %s", label, seconds(longest.To-longest.From), history.Clock(longest.From))
	}
	v.Summary += fmt.Sprintf("; %.2f %% of the workload's operations answered", float64(answered)*100/float64(total))
	if int64(answered) > outcomes[history.OK] {
		v.Summary += ", including those that failed their condition"
	}
	return v
}
