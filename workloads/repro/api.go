package repro

import "simulacrum/workloads/internal/sqlgen/repro"

// These types are used outside the workloads.
type (
	Case        = repro.Case
	Cluster     = repro.Cluster
	Knob        = repro.Knob
	KnownAnswer = repro.KnownAnswer
	Outcome     = repro.Outcome
	Plan        = repro.Plan
	Reducer     = repro.Reducer
	Reduction   = repro.Reduction
	Region      = repro.Region
	Result      = repro.Result
	Session     = repro.Session
	Stored      = repro.Stored
)

// These constants are used outside the workloads.
const (
	KindKnownAnswer = repro.KindKnownAnswer
	MaxRegions      = repro.MaxRegions
	MaxZones        = repro.MaxZones
)

// Assert calls [repro.Assert].
func Assert(text string, results map[string]Result) (Outcome, error) {
	return repro.Assert(text, results)
}

// CutCluster calls [repro.CutCluster].
func CutCluster(script string) (c *Cluster, rest string, err error) { return repro.CutCluster(script) }

// IsInternal calls [repro.IsInternal].
func IsInternal(code string) bool { return repro.IsInternal(code) }

// IsName calls [repro.IsName].
func IsName(name string) bool { return repro.IsName(name) }

// Literal calls [repro.Literal].
func Literal(lines []string) string { return repro.Literal(lines) }

// Tolerates calls [repro.Tolerates].
func Tolerates(prefixes []string, code string) bool { return repro.Tolerates(prefixes, code) }
