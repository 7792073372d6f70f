package measure

import (
	"maps"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
)

// RolledBack is the error of a transaction that its client chose to roll back. Such a transaction
// counts neither as an answered operation nor as an error.
const RolledBack = "rolled back by its client"

// Requests is a history with the kind of each operation and the region of each client.
type Requests struct{ figures.Run }

// AfterStartup returns the part of a period that follows the start-up. It returns all of the period if the
// start-up outlasts it: a system that does not start is unavailable.
func (r Requests) AfterStartup(p Period) Period {
	if start := time.Duration(r.Start()); start < p.To {
		p.From = max(p.From, start)
	}
	return p
}

// Select returns the workload's requests of one kind from one region; "" selects all. A request that
// was never sent could have been of any kind, so it matches all of them.
func (r Requests) Select(kind, region string) []*history.Op {
	var ops []*history.Op
	for i := range r.History.Ops {
		op := &r.History.Ops[i]
		if isRequest(op) && (region == "" || r.Regions[op.Client] == region) && (kind == "" || op.Err == history.NotSent || r.KindOf(op) == kind) {
			ops = append(ops, op)
		}
	}
	return ops
}

func isRequest(op *history.Op) bool { return figures.IsRequest(op) && op.Err != RolledBack }

// Kinds returns the kinds of the requests that began in a period, sorted.
func (r Requests) Kinds(p Period) []string {
	kinds := map[string]bool{}
	for _, op := range r.Select("", "") {
		if p.Contains(op.Intended()) {
			kinds[r.KindOf(op)] = true
		}
	}
	return slices.Sorted(maps.Keys(kinds))
}

// Downtime returns the total and the longest length of the outages that the clients of a region
// ("" for all) saw in the part of a period that AfterStartup returns. ok is false if they neither
// waited nor made a request in it.
func (r Requests) Downtime(region string, p Period) (total, longest time.Duration, ok bool) {
	p = r.AfterStartup(p)
	outages, ok := r.Within(p, region, r.Group(region).Outages)
	for _, outage := range outages {
		d := min(outage.To, p.To) - max(outage.From, p.From)
		total += d
		longest = max(longest, d)
	}
	return total, longest, ok
}

// Within returns those outages of a region's clients that overlap a period. That is the whole period if they
// were never answered, or the system had not started by its end. ok is as for Downtime.
func (r Requests) Within(p Period, region string, outages []checker.Window) (within []Period, ok bool) {
	requests := r.Select("", region)
	if checker.FirstAnswer(r.History, nil) >= int64(p.To) || !slices.ContainsFunc(requests, checker.Answered) {
		if !slices.ContainsFunc(requests, func(op *history.Op) bool { return op.Call < int64(p.To) }) {
			return nil, false
		}
		return []Period{p}, true
	}
	for _, w := range outages {
		if min(w.To, int64(p.To)) > max(w.From, int64(p.From)) {
			within = append(within, Period{From: time.Duration(w.From), To: time.Duration(w.To)})
		}
	}
	overlaps := func(op *history.Op) bool { return op.Call < int64(p.To) && op.Return >= int64(p.From) }
	return within, len(within) > 0 || slices.ContainsFunc(requests, overlaps)
}

// Measure returns the metrics that come from the history, for the window and for each phase.
func (r Requests) Measure(window Period, phases []Period) *Set {
	s := &Set{Window: window}
	regions := append([]string{""}, slices.Compact(slices.Sorted(maps.Values(r.Regions)))...)
	for _, p := range append([]Period{window}, phases...) {
		kinds, started := append([]string{""}, r.Kinds(p)...), r.AfterStartup(p)
		for _, region := range regions {
			for _, kind := range kinds {
				s.addOperations(Key{Operation: kind, Region: region, Phase: p.Name}, r.Select(kind, region), p, started)
			}
			if total, longest, ok := r.Downtime(region, p); ok {
				key := Key{Region: region, Phase: p.Name}
				s.add(Availability, key, 100*float64(started.To-started.From-total)/float64(started.To-started.From))
				s.add(LongestOutage, key, longest.Seconds())
			}
		}
	}
	s.addSeries(r.Select("", ""))
	return s
}

func (s *Set) add(metric string, key Key, value float64) {
	key.Metric = metric
	s.Values = append(s.Values, Value{key, value})
}

// addOperations adds the throughput of a period, and the errors and latency of its part after the
// start-up. These cover the operations that began in that part, so that a slow operation is not
// dropped because it ended later.
func (s *Set) addOperations(key Key, ops []*history.Op, p, started Period) {
	var latencies []int64
	completed, timely, failed := 0, 0, 0
	for _, op := range ops {
		answered := checker.Answered(op)
		if answered && p.Contains(op.Return) {
			completed++
			if op.Latency() <= int64(goodputLimit) {
				timely++
			}
		}
		switch {
		case !started.Contains(op.Intended()):
		case answered:
			latencies = append(latencies, op.Latency())
		default:
			failed++
		}
	}
	s.add(Throughput, key, float64(completed)/(p.To-p.From).Seconds())
	s.add(Goodput, key, float64(timely)/(p.To-p.From).Seconds())
	s.add(Errors, key, float64(failed))
	if len(latencies) > 0 {
		slices.Sort(latencies)
		s.add(P50, key, percentileMillis(latencies, 50))
		s.add(P90, key, percentileMillis(latencies, 90))
		s.add(P99, key, percentileMillis(latencies, 99))
	}
}

func percentileMillis(sorted []int64, percent int) float64 {
	return float64(figures.Percentile(sorted, percent)) / 1e6
}

// addSeries adds throughput and latency over time, by the time of the answers.
func (s *Set) addSeries(ops []*history.Op) {
	step := s.Step()
	buckets := make([][]int64, s.Window.To/step) // a partial last step is dropped
	for _, op := range ops {
		if !checker.Answered(op) {
			continue
		}
		if at := time.Duration(op.Return); s.FirstAnswer == 0 || at < s.FirstAnswer {
			s.FirstAnswer = at
		}
		if i := op.Return / int64(step); i < int64(len(buckets)) {
			buckets[i] = append(buckets[i], op.Latency())
		}
	}
	throughput, latency := Series{Metric: Throughput}, Series{Metric: P90}
	for i, latencies := range buckets {
		middle := (time.Duration(i)*step + step/2).Seconds()
		throughput.Points = append(throughput.Points, Point{middle, float64(len(latencies)) / step.Seconds()})
		if len(latencies) > 0 {
			slices.Sort(latencies)
			latency.Points = append(latency.Points, Point{middle, percentileMillis(latencies, 90)})
		}
	}
	s.Series = append(s.Series, throughput, latency)
}
