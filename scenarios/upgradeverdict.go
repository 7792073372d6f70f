package scenarios

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/sql/schema"
	"simulacrum/db/version"
	"simulacrum/nemesis"
	"simulacrum/sim"
)

// watchCommandForms notes when a command first has the form of version 2.
func (x *run) watchCommandForms() {
	next := x.watch.OnCommand
	x.watch.OnCommand = func(id kv.RangeID, index uint64, c *replica.Command) {
		if c.Compact && x.firstCompact == 0 {
			x.firstCompact = x.sim.Events()
		}
		next(id, index, c)
	}
}

// awaitFinalization lets a finalization end within the bound for settling, and returns how long that took.
func (x *run) awaitFinalization() sim.Time {
	began := x.sim.Now()
	if x.Scenario.Upgrade != nil {
		x.life.While(began.Add(x.Settle), func() bool { return x.cluster.UpgradeLog().Pending != nil })
	}
	return x.sim.Now() - began
}

// upgradeVerdicts returns the verdicts of a scenario with [upgrade].
func (x *run) upgradeVerdicts(r *Result) []checker.Verdict {
	cfg := x.Scenario.Upgrade.config()
	if cfg == nil {
		return nil
	}
	log := x.cluster.UpgradeLog()
	check := upgradeCheck{cfg: cfg, UpgradeLog: log}
	if x.firstCompact != 0 && cfg.OldVersion() < version.V2 && check.beforeFence(x.firstCompact) {
		check.fail(x.firstCompact, "a command had the header of version 2 while nodes could still return to the old build")
	}
	check.findMigrationSteps(x.record.Histories(schema.JobRecords()))
	for _, span := range schema.RecordSpans() {
		for _, history := range x.record.Histories(span) {
			check.checkRecord(history)
		}
	}
	versions := check.verdict()
	if versions.Unjudged && cfg.Only == 0 && !slices.ContainsFunc(r.Faults, func(f nemesis.Report) bool { return f.Fault.Kind == nemesis.Upgrade }) {
		versions.Valid, versions.Unjudged = checker.Vacuous, false
		versions.Summary = `the plan has no upgrade: add one, or add "process" to the families of [faults]`
	}
	if r.Cut {
		return []checker.Verdict{versions}
	}
	done := checker.Verdict{Check: "finalization", Valid: checker.OK, Summary: fmt.Sprintf("version %s is active on all members", version.Newest)}
	if log.Pending != nil {
		done.Valid, done.Summary = checker.Violation, fmt.Sprintf("the finalization had not ended %v after the clients had stopped: %v", x.Settle, log.Pending)
	} else if log.FinalizedIn == 0 {
		done.Unjudged, done.Summary = true, "no finalization was tried while all nodes had the new build"
	}
	return []checker.Verdict{versions, done}
}

// upgradeCheck adds the checks of stored data to those that the cluster has made.
type upgradeCheck struct {
	cluster.UpgradeLog
	cfg               *cluster.Upgrade
	steps             []commitID // of migrations
	records, migrated int64
}

// commitID identifies a commit. Transactions that are pushed by the same read share their timestamp.
type commitID struct {
	at     hlc.Timestamp
	writer kv.TxnID
}

func (c *upgradeCheck) fail(event uint64, format string, args ...any) {
	if text := fmt.Sprintf(format, args...); c.Event == 0 || event < c.Event {
		c.Problems, c.Event = slices.Insert(slices.Clone(c.Problems), 0, text), event
	}
}

// beforeFence reports whether some node could still start on the old build at an event.
func (c *upgradeCheck) beforeFence(event uint64) bool {
	return c.cfg.Only != cluster.BuildNew && (c.FencedIn == 0 || event < c.FencedIn)
}

// findMigrationSteps collects the commits in which migrations have rewritten records.
func (c *upgradeCheck) findMigrationSteps(jobs [][]always.Version) {
	for _, history := range jobs {
		var rows int64
		for _, v := range history {
			if j, err := schema.DecodeJob(v.Value); err == nil && j.MigratesTo() != 0 { // checkRecord reports errors
				if j.Rows > rows {
					c.steps = append(c.steps, commitID{v.Timestamp, v.Writer})
				}
				rows = j.Rows
			}
		}
	}
}

// checkRecord checks all versions of one record of the catalog.
func (c *upgradeCheck) checkRecord(history []always.Version) {
	var previous []byte
	for i, v := range history {
		c.records++
		text, err := schema.RecordJSON(v.Key, v.Value)
		if err != nil {
			c.fail(v.Event, "the new build cannot read %s: %v", v.Key, err)
		}
		if err := c.readByOldBuild(v); err != nil {
			c.fail(v.Event, "the old build cannot read %s, which was stored before the finalization: %v", v.Key, err)
		}
		if i > 0 && !schema.IsCompact(history[i-1].Value) && slices.Contains(c.steps, commitID{v.Timestamp, v.Writer}) {
			if c.migrated++; !bytes.Equal(text, previous) {
				c.fail(v.Event, "the migration has changed %s: %s", v.Key, firstChange(previous, text))
			}
		}
		previous = text
	}
	if last := history[len(history)-1]; c.FinalizedIn != 0 && !last.Deleted && !schema.IsCompact(last.Value) {
		c.fail(max(last.Event, c.FinalizedIn), "%s has the form of version 1 after the finalization", last.Key)
	}
}

// readByOldBuild returns an error if the old build may have to read a record, and cannot.
func (c *upgradeCheck) readByOldBuild(v always.Version) error {
	switch {
	case !c.beforeFence(v.Event):
	case c.cfg.Old != nil:
		return c.cfg.Old.CheckRecord(v.Key, v.Value)
	case c.cfg.OldVersion() < version.V2 && schema.IsCompact(v.Value):
		return errors.New("it has the form of version 2")
	}
	return nil
}

// firstChange quotes two texts around their first difference.
func firstChange(before, after []byte) string {
	i := 0
	for i < min(len(before), len(after)) && before[i] == after[i] {
		i++
	}
	i = max(0, i-20)
	return fmt.Sprintf("...%.80s... became ...%.80s...", before[i:], after[i:])
}

func (c *upgradeCheck) verdict() checker.Verdict {
	v := checker.Verdict{Check: "versions", Valid: checker.OK, Details: c.Problems, Event: c.Event, Counts: []checker.Count{
		{Name: "upgrades", N: c.Upgrades}, {Name: "rollbacks", N: c.Rollbacks}, {Name: "refused rollbacks", N: c.Refusals},
		{Name: "premature finalizations", N: c.Premature}, {Name: "catalog records", N: c.records}, {Name: "migrated records", N: c.migrated},
	}}
	old := "this build stood in for the old one, so changes without a gate were not tested: use -from"
	if c.cfg.Old != nil {
		old = fmt.Sprintf("the old build is commit %.8s", c.cfg.Old.Commit)
	}
	v.Summary = fmt.Sprintf("%s, %s and %d refused, %s migrated; %s",
		checker.Plural(int(c.Upgrades), "upgrade"), checker.Plural(int(c.Rollbacks), "rollback"), c.Refusals, checker.Plural(int(c.migrated), "record"), old)
	if len(c.Problems) > 0 {
		v.Valid, v.Summary = checker.Violation, c.Problems[0]
	} else if c.Upgrades == 0 {
		v.Unjudged, v.Summary = true, "no node changed its build"
	}
	return v
}
