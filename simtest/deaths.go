package simtest

import (
	"slices"
	"strings"
	"syscall"
	"time"

	"simulacrum/checker"
	"simulacrum/nemesis"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/world"
)

// judgeDeaths reports the processes that ended themselves although no fault explains it. They are
// restarted, so the history may show nothing. The other reasons become remarks, except for errors
// of the disk. Guest programs have rules of their own, in package program.
func (d *deployment) judgeDeaths(o *harness.Outcome) []checker.Verdict {
	if d.monitor != nil {
		return nil
	}
	v := checker.Verdict{Check: "deaths", Valid: checker.Violation}
	for _, exit := range d.world.FatalExits() {
		reason := output.OneLine(exit.Reason)
		switch {
		case strings.Contains(reason, syscall.ENOSPC.Error()):
		case !followsFault(o, exit):
			if len(v.Details) == 0 {
				v.Summary, v.Event = "a process exited, and no fault explains it: "+exit.Machine+": "+reason, exit.Event
				v.Details = []string{exit.Machine + " at " + exit.At.String() + ": " + exit.Reason}
			}
		case !strings.Contains(reason, syscall.EIO.Error()):
			o.Remarks.Add(checker.Detail, "a process ended itself after a fault: "+reason+"; panic instead if that is a bug")
		}
	}
	if len(v.Details) == 0 {
		return nil
	}
	return []checker.Verdict{v}
}

// followsFault reports whether a fault had begun before an exit, and either leaves lasting damage or
// had ended less than the liveness bound before. A routine operation explains no exit.
func followsFault(o *harness.Outcome, exit world.FatalExit) bool {
	at := time.Duration(exit.At)
	transient := []nemesis.Family{nemesis.Process, nemesis.Network, nemesis.Clients}
	return slices.ContainsFunc(o.Faults, func(f nemesis.Report) bool {
		if f.Fault.Kind == nemesis.Operate || f.Fault.Kind == nemesis.LeaderTransfer {
			return false
		}
		// A run that was cut does not know when its faults end.
		lasts := o.Cut || !slices.Contains(transient, f.Fault.Kind.Family())
		return f.Done > 0 && f.Start <= at && (lasts || at <= max(f.Start, f.End)+o.Liveness)
	})
}
