package batcheval

import (
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// The rare points of an evaluation. Their names are those under which plans know them.
const (
	ProbeClockBehindWrites env.Probe = "replica: clock found behind versions"
	ProbeWriteForwarded    env.Probe = "replica: write moved above reads"
	ProbeForwarded         env.Probe = "replica: transaction moved up where it is evaluated"
	ProbeUncertain         env.Probe = "replica: read met an uncertain value"
	ProbeAbortSpan         env.Probe = "replica: request of an aborted transaction"
	ProbeRecordRefused     env.Probe = "replica: transaction record refused"
	ProbeStagingVoid       env.Probe = "replica: push of a staging that is void"
	ProbeRollbackStaging   env.Probe = "replica: rollback of what is staging"
	ProbeRecovered         env.Probe = "replica: staging transaction recovered"
	ProbeOnePhase          env.Probe = "replica: committed in one phase"
)

// Probes lists the rare points of this package. db/replica lists them among its own, in the
// order in which plans draw them.
func Probes() []env.Probe {
	return []env.Probe{ProbeClockBehindWrites, ProbeWriteForwarded, ProbeForwarded, ProbeUncertain, ProbeAbortSpan,
		ProbeRecordRefused, ProbeStagingVoid, ProbeRollbackStaging, ProbeRecovered, ProbeOnePhase}
}

// probeWriteForwarded fires the probes for a transaction's write that is about to be moved to a
// later timestamp.
func (ev *evaluation) probeWriteForwarded() {
	p, ts := ev.ec.Env(), ev.Txn.WriteTS
	p.Probe(ProbeWriteForwarded)
	if ts.LessEq(ev.ec.Lease().Start) {
		p.Probe(rules.WriteBelowLeaseStart)
	}
	if ts.LessEq(ev.ec.PromisedClosed()) {
		p.Probe(rules.WriteBelowClosed)
	}
}

// buggifyShortPage ends a scan with a limit on bytes after its first row.
const buggifyShortPage env.Probe = env.BuggifyPrefix + "short-page"

// HookProbes returns the probes of this package's forced paths.
func HookProbes() []env.Probe { return []env.Probe{buggifyShortPage} }
