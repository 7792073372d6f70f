package harness

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/simtest/world"
)

// DataLossCheck is the name of the verdict on data that written faults have destroyed.
const DataLossCheck = "data-loss"

// maxNamedData is how many tables the summary of that verdict names.
const maxNamedData = 8

// judgeDataLoss sets o.LostData, and returns a violation if it is not empty. The checks of a history
// cannot be relied on for this, since data that is gone answers no read.
func (o *Outcome) judgeDataLoss(target nemesis.Target) []checker.Verdict {
	reporter, ok := target.(world.LossReporter)
	if !ok {
		return nil
	}
	losses := reporter.DataLosses()
	if len(losses) == 0 {
		return nil
	}
	var lines []string
	for _, l := range losses {
		o.LostData = append(o.LostData, l.Data...)
		lines = append(lines, fmt.Sprintf("T+%v %s: %s", l.At, strings.Join(l.Data, ", "), l.Why))
	}
	slices.Sort(o.LostData)
	o.LostData = slices.Compact(o.LostData)
	named := strings.Join(o.LostData[:min(len(o.LostData), maxNamedData)], ", ")
	if more := len(o.LostData) - maxNamedData; more > 0 {
		named += fmt.Sprintf(" and %d more", more)
	}
	return []checker.Verdict{{
		Check: DataLossCheck, Valid: checker.Violation, Event: losses[0].Event, Details: []string{strings.Join(lines, "\n")},
		Summary: "data was lost with the disks that the plan destroyed: " + named,
	}}
}
