package report

import (
	"fmt"
	"maps"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// figure is a headline number above the charts.
type figure struct{ Name, Value, Note string }

// figures returns the measurements of the given checks, then the throughput, latency and
// availability of the workload's requests.
func (r *Report) figures(measured []checkRow) []figure {
	var list []figure
	for _, c := range measured {
		list = append(list, figure{c.Headline.Name, c.Headline.Value, c.Summary})
	}
	if r.History == nil {
		return list
	}
	var latencies []int64
	uptime := r.uptime(nil)
	first, last := int64(history.Never), int64(0)
	for i := range r.History.Ops {
		if op := &r.History.Ops[i]; op.Outcome == history.OK && op.Return != history.Never && op.Purpose == history.ForWorkload && op.Call >= uptime.Start {
			latencies = append(latencies, op.Latency())
			first, last = min(first, op.Call), max(last, op.Return)
		}
	}
	if last <= first {
		return list
	}
	slices.Sort(latencies)
	elapsed := float64(last-first) / 1e9
	list = append(list,
		figure{"Throughput", fmt.Sprintf("%.1f /s", float64(len(latencies))/elapsed), "acknowledged operations, over " + moment(last-first)},
		figure{"Median latency", millis(quantile(latencies, 0.5)), "of acknowledged operations"},
		figure{"p99 latency", millis(quantile(latencies, 0.99)), "max " + millis(quantile(latencies, 1))},
		r.availabilityFigure(uptime),
	)
	if r.Recorded == "" {
		list = append(list, figure{"Start-up", moment(checker.FirstAnswer(r.History, nil)), "until the first answer"})
	}
	return list
}

// availabilityFigure returns the availability of the worst region, or that of all clients if they
// are in one region.
func (r *Report) availabilityFigure(all checker.Uptime) figure {
	worst, whose := all, "of all clients"
	if regions := slices.Compact(slices.Sorted(maps.Values(r.ClientRegions))); len(regions) > 1 {
		isFirst := true
		for _, region := range regions {
			u := r.uptime(func(client string) bool { return r.ClientRegions[client] == region })
			if u.Span > 0 && (isFirst || u.Percent() < worst.Percent()) {
				worst, whose, isFirst = u, "in the worst region", false
			}
		}
	}
	return figure{"Availability", fmt.Sprintf("%.2f %%", worst.Percent()), "by time, " + whose + ", " + checker.Plural(len(worst.Outages), "outage")}
}
