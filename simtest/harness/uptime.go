package harness

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/spec"
)

const (
	// minOutage is the length from which a wait is an outage, whatever the objectives are.
	minOutage = time.Duration(figures.MinOutage)
	// budgetParts sets the precision of an availability objective: a wait matters if it takes this
	// part of the downtime that the objective allows.
	budgetParts = 10
	// usualRoundTrips is how many of the topology's longest round trips count as latency. A failover
	// can move a request that far without interrupting the service.
	usualRoundTrips = 4
)

// uptime is what one group of clients saw within the judged window.
type uptime struct {
	*sloJudge
	region string
	// waits are the periods in which they had requests outstanding and got no answer. The last may end
	// after the window.
	waits []measure.Period
	// long are their outages, which a few answers do not end.
	long []measure.Period
	// onlyCalm keeps the waits at faults out of the usual latency, even if there are no others.
	onlyCalm bool
}

// judgeUptime judges the objectives on availability and on the longest outage.
func (j *sloJudge) judgeUptime(region string) (results []objectiveResult) {
	if j.slo.Availability == nil && j.slo.LongestOutage == nil {
		return nil
	}
	group := j.requests.Group(region)
	waits, asked := j.requests.Within(j.window, region, group.Silences())
	u := uptime{sloJudge: j, region: region, waits: waits}
	u.long, _ = j.requests.Within(j.window, region, group.Outages)
	add := func(ob spec.Obligation, judge func(uptime) objectiveResult) {
		r := vacuous("no request was made after the warm-up")
		if asked && j.window.To > j.window.From { // a replayed session may end before the warm-up
			r = u.unlessLatencyUnknown(judge)
		}
		r.obligation = ob
		results = append(results, r)
	}
	if j.slo.Availability != nil {
		add(j.slo.AvailabilityObligation(), uptime.judgeAvailability)
	}
	if j.slo.LongestOutage != nil {
		add(j.slo.OutageObligation(), uptime.judgeLongestOutage)
	}
	return results
}

// unlessLatencyUnknown judges an objective. It is vacuous if it is met only because the waits at faults
// count as the usual latency, since those may be the outages themselves.
func (u uptime) unlessLatencyUnknown(judge func(uptime) objectiveResult) objectiveResult {
	r := judge(u)
	u.onlyCalm = true
	if r.valid == checker.OK && judge(u).valid == checker.Violation {
		return vacuous("%s made no request without a fault, so short outages cannot be distinguished from latency: start the faults later", clientsName(u.region))
	}
	return r
}

func (u uptime) judgeAvailability() objectiveResult {
	want := *u.slo.Availability
	length := (u.window.To - u.window.From + time.Microsecond - 1).Microseconds()
	allowed := time.Duration(length*int64(spec.Whole-want)/int64(spec.Whole)) * time.Microsecond
	stall := u.shortestStall(allowed / budgetParts)
	var down time.Duration
	for _, w := range u.outages(stall) {
		down += min(w.To, u.window.To) - w.From
	}
	got := spec.Percent((length - down.Microseconds()) * int64(spec.Whole) / length)
	r := resultOf(got >= want, "available %s of the time for %s (objective: %s)", got, clientsName(u.region), want)
	if len(u.faults) > 0 && stall < minOutage {
		r.text += fmt.Sprintf(", counting waits from %v at faults", stall.Round(100*time.Microsecond))
	}
	return u.unlessUnobserved(r, max(allowed, minOutage))
}

// judgeLongestOutage counts an outage in full if it continues after the window.
func (u uptime) judgeLongestOutage() objectiveResult {
	want := time.Duration(*u.slo.LongestOutage)
	stall, unseen := minOutage, want
	if want == 0 {
		stall, unseen = u.shortestStall(0), minOutage
	}
	var longest time.Duration
	for _, w := range u.outages(stall) {
		longest = max(longest, w.To-w.From)
	}
	if length := u.window.To - u.window.From; longest <= want && length <= want {
		return vacuous("only %v are judged, in which no outage can exceed %v: raise the duration", length.Round(time.Millisecond), want)
	}
	r := resultOf(longest <= want, "longest outage %v for %s (objective: %s)", longest.Round(time.Millisecond), clientsName(u.region), want)
	return u.unlessUnobserved(r, unseen)
}

// outages returns the waits that are outages and not latency, each from the start of the window at the
// earliest: those of minOutage, those beyond the objective on the longest outage, and those at a fault
// that last at least for stall.
func (u uptime) outages(stall time.Duration) (outages []measure.Period) {
	shortest := minOutage
	if limit := u.slo.LongestOutage; limit != nil && *limit > 0 {
		shortest = min(shortest, time.Duration(*limit)+1)
	}
	outages = slices.Clone(u.long)
	for _, w := range u.waits {
		isCounted := func(long measure.Period) bool { return w.From < long.To && long.From < w.To }
		if length := w.To - w.From; (length >= shortest || length >= stall && u.isAtFault(w)) && !slices.ContainsFunc(u.long, isCounted) {
			outages = append(outages, w)
		}
	}
	for i := range outages {
		outages[i].From = max(outages[i].From, u.window.From)
	}
	return outages
}

// shortestStall returns the length from which a wait at a fault is an outage. That is the precision
// that the objective needs, unless such waits are usual without faults too.
func (u uptime) shortestStall(needed time.Duration) time.Duration {
	var all, calm []time.Duration
	for _, w := range u.waits {
		all = append(all, w.To-w.From)
		if !u.isAtFault(w) {
			calm = append(calm, w.To-w.From)
		}
	}
	// If faults cover the whole window, the waits at faults are the only sample.
	if len(calm) == 0 && !u.onlyCalm {
		calm = all
	}
	var usual time.Duration
	if len(calm) > 0 {
		slices.Sort(calm)
		usual = 4 * calm[(len(calm)-1)*9/10] // well beyond nine of ten waits
	}
	return min(minOutage, max(needed, usual, usualRoundTrips*u.roundTrip))
}

// isAtFault reports whether a period overlaps a fault or the second after it.
func (u uptime) isAtFault(p measure.Period) bool {
	return slices.ContainsFunc(u.faults, func(f measure.Period) bool { return p.From < f.To+minOutage && p.To > f.From })
}

// unlessUnobserved makes a met objective vacuous if, during a fault, no client had a request
// outstanding for longer than the limit. An outage of that length would have gone unnoticed.
func (u uptime) unlessUnobserved(r objectiveResult, limit time.Duration) objectiveResult {
	if r.valid != checker.OK {
		return r
	}
	from := u.window.From
	for _, w := range append(slices.Clip(u.waits), measure.Period{From: u.window.To}) {
		for _, f := range u.faults {
			if start := max(from, f.From); start < f.To+minOutage && w.From-start > limit {
				return vacuous("%s were idle for %v from %s, at a fault, so an outage of %v could go unnoticed: add clients, or shorten their pauses",
					clientsName(u.region), (w.From - start).Round(time.Millisecond), history.Clock(int64(start)), limit.Round(time.Millisecond))
			}
		}
		from = max(from, w.To)
	}
	return r
}
