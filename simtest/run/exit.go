package run

// Exit codes. They are promised to scripts and never change their meaning.
const (
	ExitOK               = 0
	ExitInternal         = 1
	ExitUsage            = 2
	ExitSafety           = 3
	ExitLiveness         = 4
	ExitNotDeterministic = 5
	ExitUnknown          = 6
	ExitVacuous          = 7

	// ExitStopped is that of a shard that a signal ended: its scheduler must not take it for
	// one that is complete. It is what a shell tells of a program that SIGTERM ended.
	ExitStopped = 143
)

// gravity orders the exit codes of runs, the gravest first.
var gravity = [...]int{ExitInternal, ExitNotDeterministic, ExitSafety, ExitLiveness, ExitUnknown, ExitVacuous, ExitOK}

// Outcomes name exit codes in reports.
var Outcomes = [...]string{
	ExitOK: "ok", ExitInternal: "internal error", ExitUsage: "usage", ExitSafety: "safety violation",
	ExitLiveness: "liveness violation", ExitNotDeterministic: "not deterministic", ExitUnknown: "unknown", ExitVacuous: "vacuous",
}

// Gravest is the worse of two exit codes of runs.
func Gravest(a, b int) int {
	for _, code := range gravity {
		if a == code || b == code {
			return code
		}
	}
	return a
}

// Judge sets the result's exit code, outcome, guarantees and findings from its other fields. A verdict with an
// unknown word is an internal error.
func (r *Result) Judge() {
	code := ExitOK
	if r.Difference != "" {
		code = ExitNotDeterministic
	}
	if r.Internal != "" || r.Unwritten != "" {
		code = ExitInternal
	}
	for _, v := range r.Verdicts {
		code = Gravest(code, v.Exit())
	}
	r.Exit, r.Outcome = code, Outcomes[code]
	r.Guarantees = r.guaranteeStates()
	r.Findings = fold(r.anomalies())
}

func (v Verdict) Exit() int {
	switch v.Verdict {
	case WordOK:
		return ExitOK
	case WordViolation:
		if v.Liveness {
			return ExitLiveness
		}
		return ExitSafety
	case WordUnknown:
		return ExitUnknown
	case WordVacuous:
		return ExitVacuous
	}
	return ExitInternal
}
