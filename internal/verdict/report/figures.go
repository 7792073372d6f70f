package report

import (
	"cmp"
	"fmt"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
)

// figure is a headline number above the charts.
type figure struct{ Name, Value, Note string }

// figures returns the figures of the report's history, which may be empty.
func (r *Report) figures() *figures.Figures {
	if r.Figures == nil {
		r.Figures = figures.Run{History: cmp.Or(r.History, &history.History{}), FirstFault: history.Never}.Figures()
	}
	return r.Figures
}

// headlines returns the measurements of the given checks, and then the main figures.
func (r *Report) headlines(measured []checkRow) (list []figure) {
	for _, c := range measured {
		list = append(list, figure{c.Headline.Name, c.Headline.Value, c.Summary})
	}
	f := r.figures()
	if f.All.Latency == nil {
		return list
	}
	worst, whose := f.Worst(), "for all clients"
	if worst.Region != "" {
		whose = "in the worst region, " + worst.Region
	}
	list = append(list,
		figure{"Median latency", millis(f.All.Latency.P50), "p99 " + millis(f.All.Latency.P99)},
		figure{"Longest wait", figures.Seconds(f.All.LongestWait.Length()), fmt.Sprintf("op %d, from %s", f.All.LongestOp, moment(f.All.LongestWait.From))},
		figure{"Availability", fmt.Sprintf("%.2f %%", worst.Available), whose + ", with " + checker.Plural(len(worst.Outages), "outage")},
	)
	if r.Recorded == "" {
		list = append(list, figure{"Start-up", moment(f.FirstAnswer), "until the first answer"})
	}
	return list
}

// availabilityRow is what one group of clients got.
type availabilityRow struct {
	figures.Group
	Outage, Wait string
}

// availability returns the rows of the availability table: all clients, then each region.
func (r *Report) availability() (rows []availabilityRow) {
	for _, g := range r.figures().Groups() {
		row := availabilityRow{Group: g, Outage: "none", Wait: figures.Seconds(g.LongestWait.Length())}
		if o := (&figures.Figures{All: g}).LongestOutage(figures.Always); o.Length() > 0 {
			row.Outage = figures.Outage{Window: o.Window}.String()
		}
		if g.Clients > 0 {
			rows = append(rows, row)
		}
	}
	return rows
}

// impactOf returns the longest outage and the longest wait that overlap a fault. Each is "" if there is none.
func (r *Report) impactOf(spells ...Spell) (outage, wait string) {
	var periods []checker.Window
	for _, s := range spells {
		periods = append(periods, checker.Window{From: s.Start, To: s.End})
	}
	x := r.figures().During(periods...)
	if x.LongestOutage > 0 {
		outage = figures.Seconds(x.LongestOutage)
	}
	if x.Requests > 0 {
		wait = figures.Seconds(x.LongestWait)
	}
	return outage, wait
}
