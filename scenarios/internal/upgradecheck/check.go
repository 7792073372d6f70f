package upgradecheck

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/cluster/invariants"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/sql/schema"
	"simulacrum/db/version"
	"simulacrum/nemesis"
)

// Observer follows the commands of a cluster that is being upgraded.
type Observer struct {
	cfg          *cluster.Upgrade
	firstCompact uint64 // the event in which a command first had the form of version 2, or 0
}

// Observe adds an Observer to watch.OnCommand, which must be set. events returns the current event.
func Observe(cfg *cluster.Upgrade, watch *invariants.Watcher, events func() uint64) *Observer {
	o := &Observer{cfg: cfg}
	next := watch.OnCommand
	watch.OnCommand = func(id kv.RangeID, index uint64, c *replica.Command) {
		if c.Compact && o.firstCompact == 0 {
			o.firstCompact = events()
		}
		next(id, index, c)
	}
	return o
}

// Versions returns the verdict on the formats of all commands and catalog records.
func (o *Observer) Versions(log cluster.UpgradeLog, record *always.Record, faults []nemesis.Report) checker.Verdict {
	cfg := o.cfg
	check := upgradeCheck{cfg: cfg, UpgradeLog: log}
	if o.firstCompact != 0 && cfg.OldVersion() < version.V2 && check.beforeFence(o.firstCompact) {
		check.fail(o.firstCompact, "a command had the header of version 2 while nodes could still return to the old build")
	}
	check.findMigrationSteps(record.Histories(schema.JobRecords()))
	for _, span := range schema.RecordSpans() {
		for _, history := range record.Histories(span) {
			check.checkRecord(history)
		}
	}
	versions := check.verdict()
	if versions.Unjudged && cfg.Only == 0 && !slices.ContainsFunc(faults, func(f nemesis.Report) bool { return f.Fault.Kind == nemesis.Upgrade }) {
		versions.Valid, versions.Unjudged = checker.Vacuous, false
		versions.Summary = `the plan has no upgrade: add one, or add "process" to the families of [faults]`
	}
	return versions
}

// Finalization returns the verdict on a finalization that has had the time settle to end.
func Finalization(log cluster.UpgradeLog, settle time.Duration) checker.Verdict {
	done := checker.Verdict{Check: "finalization", Valid: checker.OK, Summary: fmt.Sprintf("version %s is active on all members", version.Newest)}
	if log.Pending != nil {
		done.Valid = checker.Violation
		done.Summary = fmt.Sprintf("the finalization had not ended %v after the clients had stopped: %v", settle, log.Pending)
	} else if log.FinalizedIn == 0 {
		done.Unjudged, done.Summary = true, "no finalization was tried while all nodes had the new build"
	}
	return done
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

// fail records a problem if it is the earliest so far.
func (c *upgradeCheck) fail(event uint64, format string, args ...any) {
	if text := fmt.Sprintf(format, args...); c.Event == 0 || event < c.Event {
		c.Problems = slices.Insert(slices.Clone(c.Problems), 0, text)
		c.Event = event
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
		// A version that a migration wrote must decode to the same value as the one before it.
		if i > 0 && !schema.IsCompact(history[i-1].Value) && slices.Contains(c.steps, commitID{v.Timestamp, v.Writer}) {
			c.migrated++
			if !bytes.Equal(text, previous) {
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
