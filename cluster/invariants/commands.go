package invariants

import (
	"errors"
	"fmt"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// Commands makes those checks of a Watcher that need only the applied commands, and no access to
// replicas. It serves nodes in other processes.
type Commands struct {
	ledger   *ledger
	digests  map[logPosition]uint64 // looked up only
	versions []checker.Version
	compared int64               // applications of a command that another replica had applied
	problem  string              // the first
	kind     checker.AnomalyKind // of problem
}

type logPosition struct {
	id    kv.RangeID
	index uint64
}

// NewCommands returns a checker. items has the effect of Watcher.WatchItems.
func NewCommands(items bool) *Commands {
	c := &Commands{ledger: newLedger(), digests: map[logPosition]uint64{}}
	if items {
		c.ledger.items = cluster.NewItems()
	}
	return c
}

// Applied checks a command that a replica has applied or rejected. Calls must be in causal order.
func (c *Commands) Applied(id kv.RangeID, index uint64, command *replica.Command, why replica.Rejection) {
	at, digest := logPosition{id, index}, digestOf(command, why)
	earlier, seen := c.digests[at]
	c.digests[at] = digest
	if seen {
		c.compared++
	}
	var err error
	kind := checker.FailedAssertion
	switch {
	case seen && earlier != digest:
		kind = checker.DivergentReplicas
		err = errors.New("another replica had another command or result")
	case !seen && why == replica.Applied && len(command.Batch) > 0:
		if c.versions, err = c.ledger.apply(command.Batch, c.versions); err == nil && c.ledger.brokenRule != "" {
			err = errors.New(c.ledger.brokenRule)
		}
	}
	if err != nil && c.problem == "" {
		c.kind = kind
		c.problem = fmt.Sprintf("r%d, index %d, %s: %v", id, index, command, err)
	}
}

// Versions is like Watcher.Versions.
func (c *Commands) Versions() []checker.Version { return c.versions }

// Verdict returns the verdict on the commands so far.
func (c *Commands) Verdict() checker.Verdict {
	switch {
	case c.problem != "":
		return checker.Verdict{Check: "commands", Valid: checker.Violation, Summary: c.problem, Anomalies: []checker.Anomaly{{Kind: c.kind}}}
	case len(c.digests) == 0:
		return checker.Verdict{Check: "commands", Valid: checker.Vacuous, Summary: "no replica has applied a command"}
	}
	summary := fmt.Sprintf("replicas agree on %d commands, whose versions and transaction records are in order", len(c.digests))
	return checker.Verdict{Check: "commands", Valid: checker.OK, Summary: summary, Counts: []checker.Count{{Name: "applications compared", N: c.compared}}}
}
