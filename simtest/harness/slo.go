package harness

import (
	"fmt"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/spec"
)

// sloCheck is the name of the verdict on a scenario's [slo]. A violation is one of liveness.
const sloCheck = "slo"

// objectiveResult is the verdict on one objective.
type objectiveResult struct {
	valid checker.Valid
	text  string
}

// judgeSLO checks the objectives between the warm-up and the scenario's duration. Faults are
// no excuse. An objective that covers no request is vacuous.
func judgeSLO(slo *spec.SLO, requests measure.Requests, end time.Duration) checker.Verdict {
	window := measure.Period{From: time.Duration(slo.Warmup), To: end}
	results := judgeUptime(slo, requests, window)
	for _, objective := range slo.Latency {
		results = append(results, judgeLatency(objective, requests, window))
	}
	v := checker.Verdict{Check: sloCheck, Valid: checker.OK}
	for _, r := range results {
		v.Details = append(v.Details, r.valid.String()+": "+r.text)
	}
	for _, valid := range []checker.Valid{checker.Violation, checker.Vacuous, checker.OK} {
		var texts []string
		for _, r := range results {
			if r.valid == valid {
				texts = append(texts, r.text)
			}
		}
		if len(texts) > 0 {
			v.Valid, v.Summary = valid, strings.Join(texts, "; ")
			break
		}
	}
	return v
}

func judgeUptime(slo *spec.SLO, requests measure.Requests, window measure.Period) (results []objectiveResult) {
	if slo.Availability == nil && slo.LongestOutage == nil {
		return nil
	}
	down, longest, ok := requests.Downtime("", window)
	if !ok || window.To <= window.From { // a replayed session may end before the warm-up
		return []objectiveResult{{checker.Vacuous, "no request was made after the warm-up"}}
	}
	if want := slo.Availability; want != nil {
		length := (window.To - window.From + time.Microsecond - 1).Microseconds()
		got := spec.Percent((length - down.Microseconds()) * int64(spec.Whole) / length)
		results = append(results, resultOf(got >= *want, "available %s of the time (objective: %s)", got, *want))
	}
	if want := slo.LongestOutage; want != nil {
		results = append(results, resultOf(longest <= time.Duration(*want), "longest outage %v (objective: %s)", longest.Round(time.Millisecond), *want))
	}
	return results
}

// judgeLatency counts a request that failed or got no answer as one that was too slow.
func judgeLatency(want spec.LatencyObjective, requests measure.Requests, window measure.Period) objectiveResult {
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
	what := "requests"
	if want.Operation != "" {
		what = fmt.Sprintf("%q requests", want.Operation)
	}
	if want.Region != "" {
		what += " from " + want.Region
	}
	if total == 0 {
		return objectiveResult{checker.Vacuous, fmt.Sprintf("no %s were made after the warm-up (the run's operations: %q)", what, requests.Kinds(window))}
	}
	got := spec.Percent(fast * int64(spec.Whole) / total)
	return resultOf(got >= want.Share, "%s of %d %s were answered within %s (objective: %s)", got, total, what, want.Within, want.Share)
}

func resultOf(met bool, format string, args ...any) objectiveResult {
	if met {
		return objectiveResult{checker.OK, fmt.Sprintf(format, args...)}
	}
	return objectiveResult{checker.Violation, fmt.Sprintf(format, args...)}
}
