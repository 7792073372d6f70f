package figures

import (
	"fmt"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Verdict returns the check availability, which states the figures and never fails a run.
func (f *Figures) Verdict() checker.Verdict {
	v, worst := checker.Verdict{Check: "availability", Valid: checker.OK}, f.Worst()
	switch {
	case len(f.Operations) == 0:
		v.Valid, v.Summary = checker.Vacuous, "no operations"
		return v
	case f.All.Clients == 0:
		v.Unjudged, v.Summary = true, "the workload made no request"
		return v
	}
	v.Summary = fmt.Sprintf("available %.2f %% of %s", worst.Available, Seconds(worst.Measured.Length()))
	if worst.Region != "" {
		v.Summary += " in the worst region, " + worst.Region
	}
	if o := f.LongestOutage(Always); o.Length() > 0 {
		v.Summary += "; longest outage " + o.String()
	}
	v.Summary += fmt.Sprintf("; longest wait %s, by op %d", Seconds(f.All.LongestWait.Length()), f.All.LongestOp)
	return v
}

// String returns the length, the start and the region of the outage.
func (o Outage) String() string {
	text := Seconds(o.Length()) + " from " + history.Clock(o.From)
	if o.Region != "" {
		text += " in " + o.Region
	}
	return text
}

// Seconds formats a wait or an outage, so that each page rounds it alike.
func Seconds(ns int64) string { return fmt.Sprintf("%.2f s", float64(ns)/1e9) }
