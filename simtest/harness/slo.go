package harness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/spec"
)

// SLOCheck is the name of the verdict on a scenario's [slo]. A violation is one of liveness.
const SLOCheck = "slo"

// objectiveResult is the verdict on one objective for one group of clients.
type objectiveResult struct {
	obligation spec.Obligation
	valid      checker.Valid
	text       string
}

// sloJudge judges the objectives of one run.
type sloJudge struct {
	slo      *spec.SLO
	requests measure.Requests
	window   measure.Period
	faults   []measure.Period
	// roundTrip is the longest between any two machines while no fault is active.
	roundTrip time.Duration
}

// judgeSLO checks the objectives between the warm-up and the given end, and records the result of
// each. The start-up is left out, but faults are no excuse.
func (o *Outcome) judgeSLO(slo *spec.SLO, end time.Duration) checker.Verdict {
	j := &sloJudge{slo: slo, requests: o.requests(), faults: o.faultPeriods()}
	period := measure.Period{From: time.Duration(slo.Warmup), To: end}
	j.window = j.requests.AfterStartup(period)
	for _, trip := range o.Scenario.RoundTrips(o.Setup.Network) {
		j.roundTrip = max(j.roundTrip, trip.Max)
	}
	v, overall := j.judge()
	if first := time.Duration(checker.FirstAnswer(j.requests.History, nil)); v.Valid == checker.Violation && j.window.From < first {
		// While a quorum is left, the wait for the first answer may be the ordinary set-up.
		j.requests.FirstFault = orNever(o.firstQuorumLoss())
		j.window = j.requests.AfterStartup(period)
		if afterSetup, _ := j.judge(); afterSetup.Valid != checker.Violation {
			v.Valid, v.Details = checker.Unknown, []string{v.Summary}
			v.Summary = fmt.Sprintf("the objectives are missed only before the first answer at T+%.3fs, where a fault overlaps the set-up; start the faults after it, or set warmup", first.Seconds())
		}
	}
	for _, r := range overall {
		o.RecordVerdict(r.obligation, checker.Verdict{Check: SLOCheck, Valid: r.valid, Summary: r.text}, "")
	}
	return v
}

// judge returns the verdict for all clients and for those of each region, and the results for all
// clients. An objective that the run could not have missed is vacuous.
func (j *sloJudge) judge() (v checker.Verdict, overall []objectiveResult) {
	v = checker.Verdict{Check: SLOCheck, Valid: checker.OK}
	overall = j.judgeClients("")
	if first := time.Duration(checker.FirstAnswer(j.requests.History, nil)); first >= j.window.To && len(j.requests.History.Ops) > 0 {
		v.Valid, v.Summary = checker.Violation, fmt.Sprintf("the system never served: no request of the workload was answered in %v", j.window.To)
		return v, overall
	}
	results, regions := slices.Clone(overall), slices.Compact(slices.Sorted(maps.Values(j.requests.Regions)))
	var judged []string
	if len(regions) > 1 {
		for _, region := range regions {
			// A region need not make every kind of request.
			own := slices.DeleteFunc(j.judgeClients(region), func(r objectiveResult) bool { return r.valid == checker.Vacuous })
			results = append(results, own...)
			if len(own) > 0 {
				judged = append(judged, region)
			}
		}
	}
	if v.Summary = joinResults(results, checker.Violation); v.Summary != "" {
		v.Valid = checker.Violation
	} else if v.Summary = joinResults(results, checker.Vacuous); v.Summary != "" {
		v.Valid = checker.Vacuous
	} else if v.Summary = joinResults(overall, checker.OK); len(judged) > 0 {
		v.Summary += "; also met for each of " + strings.Join(judged, ", ")
	}
	v.Summary += fmt.Sprintf("; judged from T+%.3fs to T+%.3fs", j.window.From.Seconds(), j.window.To.Seconds())
	for _, r := range results {
		if r.valid != v.Valid || v.Valid == checker.OK { // the summary has the others
			v.Details = append(v.Details, r.valid.String()+": "+r.text)
		}
	}
	return v, overall
}

// joinResults returns the texts of the results with the given verdict.
func joinResults(results []objectiveResult, valid checker.Valid) string {
	var texts []string
	for _, r := range results {
		if r.valid == valid {
			texts = append(texts, r.text)
		}
	}
	return strings.Join(texts, "; ")
}

// judgeClients judges the objectives for the clients of a region, or for all if it is "". An
// objective that names its own region is judged once, with those for all clients.
func (j *sloJudge) judgeClients(region string) []objectiveResult {
	results := j.judgeUptime(region)
	for _, objective := range j.slo.Latency {
		if region == "" || objective.Region == "" {
			objective.Region = cmp.Or(objective.Region, region)
			r := judgeLatency(objective, j.requests, j.window)
			r.obligation = objective.Obligation()
			results = append(results, r)
		}
	}
	return results
}

// judgeLatency judges a latency objective. A request that failed or got no answer was too slow. A
// share of 99.9 % is met only by at least 1,000 requests, since fewer cannot show one in a thousand.
func judgeLatency(want spec.LatencyObjective, requests measure.Requests, window measure.Period) objectiveResult {
	what := "requests"
	if want.Operation != "" {
		what = fmt.Sprintf("%q requests", want.Operation)
	}
	what += " from " + cmp.Or(want.Region, clientsName(""))
	if want.From+want.To > 0 {
		window.From, window.To = max(window.From, time.Duration(want.From)), min(window.To, cmp.Or(time.Duration(want.To), window.To))
		what += fmt.Sprintf(" between T+%v and T+%v", window.From, window.To)
	}
	var total, fast int64
	for _, op := range requests.Select(want.Operation, want.Region) {
		if !window.Contains(op.Intended()) {
			continue
		}
		total++
		if checker.Answered(op) && op.Latency() <= int64(want.Within) {
			fast++
		}
	}
	if total == 0 {
		if down, _, _ := requests.Downtime(want.Region, window); down > 0 && down == window.To-window.From {
			return resultOf(false, "no %s were answered (objective: %s within %s)", what, want.Share, want.Within)
		}
		return vacuous("no %s were made after the warm-up (the run's operations: %q)", what, requests.Kinds(window))
	}
	got := spec.Percent(fast * int64(spec.Whole) / total)
	if slow := int64(spec.Whole - want.Share); got >= want.Share && slow > 0 && total*slow < int64(spec.Whole) {
		needed := (int64(spec.Whole) + slow - 1) / slow
		return vacuous("%d %s cannot show that %s are answered within %s: that takes %d; raise the duration or the rate", total, what, want.Share, want.Within, needed)
	}
	return resultOf(got >= want.Share, "%s of %d %s were answered within %s (objective: %s)", got, total, what, want.Within, want.Share)
}

// clientsName returns the words for the clients of a region, or for all if it is "".
func clientsName(region string) string {
	if region == "" {
		return "all clients"
	}
	return "clients in " + region
}

func resultOf(met bool, format string, args ...any) objectiveResult {
	if met {
		return objectiveResult{valid: checker.OK, text: fmt.Sprintf(format, args...)}
	}
	return objectiveResult{valid: checker.Violation, text: fmt.Sprintf(format, args...)}
}

func vacuous(format string, args ...any) objectiveResult {
	return objectiveResult{valid: checker.Vacuous, text: fmt.Sprintf(format, args...)}
}
