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
	// Span is the time from the first request to the end of the last.
	Span int64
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

// UptimeOf measures availability by time for the clients that include accepts; nil accepts all.
func UptimeOf(h *history.History, include func(client string) bool) Uptime {
	if include == nil {
		include = func(string) bool { return true }
	}
	requests, answers := requestsOf(h, include)
	if len(requests) == 0 {
		return Uptime{}
	}
	var u Uptime
	// since is the start of the current period without an answer; busy is the end of the latest request.
	since, busy := requests[0].From, requests[0].From
	finish := func(to int64) {
		if to-since >= MinOutage {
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
	u.Span = busy - requests[0].From
	return u
}

// Availability is AvailabilityByRegion for clients without regions.
func Availability(h *history.History) Verdict { return AvailabilityByRegion(h, nil) }

// AvailabilityByRegion measures how well clients were served: by time, by time in each region,
// and by the number of operations. regionOf maps the names of clients to their regions. It never
// fails a run; the liveness checks judge what must work after healing.
func AvailabilityByRegion(h *history.History, regionOf map[string]string) Verdict {
	v := Verdict{Check: "availability", Valid: OK}
	var outcomes [3]int64
	var regions []string
	total, answered := 0, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Err == history.Undone {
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
	if total == 0 {
		v.Valid, v.Summary = Vacuous, "no operations"
		return v
	}
	u := UptimeOf(h, nil)
	gap, _ := Silence(h, func(string) bool { return true })
	v.Counts = []Count{
		{"time measured (ms)", u.Span / 1e6}, {"time unavailable (ms)", u.Down / 1e6}, {"outages", int64(len(u.Outages))},
		{"answered", int64(answered)}, {"failed", outcomes[history.Fail]}, {"unknown outcomes", outcomes[history.Info]}, {"longest silence (ms)", gap / 1e6},
	}
	v.Summary = fmt.Sprintf("available %.2f %% of %.1f s", u.Percent(), float64(u.Span)/1e9)
	if len(regions) > 1 {
		slices.Sort(regions)
		var shares []string
		for _, region := range regions {
			in := UptimeOf(h, func(client string) bool { return regionOf[client] == region })
			shares = append(shares, fmt.Sprintf("%s %.1f %%", region, in.Percent()))
			v.Counts = append(v.Counts, Count{"time unavailable in " + region + " (ms)", in.Down / 1e6})
		}
		v.Summary += " (" + strings.Join(shares, ", ") + ")"
	}
	if len(u.Outages) > 0 {
		longest := slices.MaxFunc(u.Outages, func(a, b Window) int { return cmp.Compare(a.To-a.From, b.To-b.From) })
		v.Summary += fmt.Sprintf("; longest outage %s from %s", seconds(longest.To-longest.From), history.Clock(longest.From))
	}
	v.Summary += fmt.Sprintf("; %.2f %% of %d operations answered", float64(answered)*100/float64(total), total)
	return v
}
