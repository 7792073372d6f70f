package graph

import (
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// registers judges with sessions first where nobody asks for them: mostly they are kept, and
// make a search short.
func (o Options) registers(h *history.History) Result {
	if o.NoSessions && o.Versions == nil && o.Isolation < ReadCommitted {
		more := o
		more.NoSessions, more.unasked = false, true
		if r := registers(h, more); r.Verdict.Valid == checker.OK {
			return r
		}
	}
	return registers(h, o)
}

// least finds out what registers violate at least, when what they were judged for was found
// violated by a search or only with time.
func (o Options) least(h *history.History, r Result) Result {
	timeless := o
	timeless.MaxSteps = defaultSteps / 40 // to find out more is worth less
	timeless.NoRealTime, timeless.NoSessions, timeless.instead = true, true, true
	x := r
	if !o.NoRealTime || !o.NoSessions {
		x = timeless.registers(h)
	}
	if x.Verdict.Valid == checker.Violation {
		if o.Isolation == Serializable {
			timeless.Isolation = SnapshotIsolation
			if s := timeless.registers(h); s.Verdict.Valid == checker.Violation {
				return s
			}
		}
		return x
	}
	if r.History != nil {
		return o.untimely(h, x)
	}
	if !o.NoRealTime && !o.NoSessions {
		sessions := timeless
		sessions.NoSessions = false
		if s := registers(h, sessions); s.Verdict.Valid == checker.Violation {
			r = s
		}
	}
	if x.Verdict.Valid == checker.OK {
		r.Verdict.Summary = strings.Replace(r.Verdict.Summary, onlyAgainst, "serializable, but not consistent with ", 1)
	}
	return r
}

// untimely checks registers that contradict time only through writes that the history lacks. If a
// recorded value is read again after an unrecorded one, the history may as well lack a second write
// of it, so that unrecorded write is not ordered in time. All others are, preloaded values included.
func (o Options) untimely(h *history.History, timeless Result) Result {
	o.lenient = true
	if r := registers(h, o); r.Verdict.Valid == checker.Violation {
		return r
	}
	timeless.Timeless = true
	timeless.Verdict.Remarks.Add(checker.Detail, "values that no recorded transaction wrote have no time")
	return timeless
}
