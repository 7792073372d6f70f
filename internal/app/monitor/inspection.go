package monitor

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"simulacrum/internal/app/race"
	"simulacrum/internal/app/sqlscan"
	"simulacrum/internal/app/txnlog"
)

// commitWait limits the wait for the inspection of another commit, which may itself wait for a lock
// of this transaction.
const commitWait = 2 * time.Second

const overlapCaveat = "some commits overlapped, so the state between them was not examined"

// inspection is the state of the database before a commit.
type inspection struct {
	needsRows bool
	probes    []*race.Probe
	exclusive bool // it has Session.committing

	tables   []table
	versions []map[string]version // of each table
	results  []probeResult        // of each probe
}

// change is a row that a commit has written.
type change struct {
	race.Row
	table         *txnlog.Table // nil if the row was not compared
	write         txnlog.Write  // 0 if the versions do not show it
	before, after version       // zero if the row is absent or was not compared
}

// inspectBefore waits until no other commit is being inspected, and records the state before this one.
func (f *follower) inspectBefore(in *inspection) {
	s, database, pid := f.session, f.client.Login.Database, f.client.PID
	select {
	case s.committing <- struct{}{}:
		in.exclusive = true
	case <-time.After(commitWait):
		s.warn(overlapCaveat)
	}
	if last := f.txn.writers[len(f.txn.writers)-1]; last.Tag == "" && last.Kind == sqlscan.Procedure {
		pid = 0 // the statement has not been sent, and has no locks yet
	}
	var err error
	if in.needsRows {
		in.tables, err = s.inspector.writtenTables(database, pid)
	}
	if len(in.tables) > maxTables {
		err = fmt.Errorf("it may have written more than %d tables", maxTables)
	}
	for i := 0; in.needsRows && err == nil && i < len(in.tables); i++ {
		var versions map[string]version
		versions, err = s.inspector.versions(database, in.tables[i])
		in.versions = append(in.versions, versions)
	}
	f.checkInspection(in, err)
	for _, p := range in.probes {
		// A result that changes by itself, as with now(), says nothing about the commit.
		result := s.inspector.evaluate(p)
		if result.digest != s.inspector.evaluate(p).digest {
			result = probeResult{}
		}
		in.results = append(in.results, result)
	}
}

func (f *follower) checkInspection(in *inspection, err error) {
	if err != nil {
		in.needsRows = false
		f.session.warn("the rows of a commit are unknown, so a race or a duplicate may be missing: " + err.Error())
	}
}

// inspectAfter answers the probes, and returns the rows that the commit has written. If these were
// not compared, it returns a row for each table that equals no other.
func (f *follower) inspectAfter(in *inspection) (all []change) {
	inspector := f.session.inspector
	for i, p := range in.probes {
		before, after := in.results[i], inspector.evaluate(p)
		p.Answered = before.digest != "" && after.digest != ""
		p.Changed = p.Answered && before.digest != after.digest
		if p.Changed && !before.isLarge() && !after.isLarge() {
			p.Before, p.After = before.rows, after.rows
		}
	}
	for i := 0; in.needsRows && i < len(in.tables); i++ {
		after, err := inspector.versions(f.client.Login.Database, in.tables[i])
		f.checkInspection(in, err)
		for _, c := range changesOf(in.tables[i], in.versions[i], after) {
			if f.session.holds {
				c.Values = &race.RowChange{Before: in.tables[i].valuesOf(c.before), After: in.tables[i].valuesOf(c.after)}
			}
			all = append(all, c)
		}
	}
	if in.needsRows {
		return all
	}
	all = nil
	for _, s := range f.txn.writers {
		for _, name := range s.Targets {
			c := change{Row: race.Row{Table: name, Key: f.name}}
			if f.txn.foundRows && !slices.Contains(all, c) {
				all = append(all, c)
			}
		}
	}
	return all
}

// decodeValues implements txnlog.Table.Decode for version.values.
func decodeValues(_, stored string) (texts []string) {
	if err := json.Unmarshal([]byte(stored), &texts); err != nil {
		return nil
	}
	return texts
}

// valuesOf returns the text of each column outside the primary key, or nil if the row is absent.
func (t table) valuesOf(v version) map[string]string {
	names, texts := decodeValues("", t.names), decodeValues("", v.values)
	if v.xmin == "" || len(names) != len(texts) {
		return nil
	}
	values := map[string]string{}
	for i, text := range texts {
		if literal := sqlscan.Scan(text); literal.IsString(0) {
			text = literal.Tokens[0].Text
		}
		values[names[i]] = text
	}
	return values
}

// changesOf returns the rows of a table whose versions differ.
func changesOf(t table, before, after map[string]version) (all []change) {
	logged := &txnlog.Table{ID: t.oid, Name: t.name, Decode: decodeValues}
	logged.Existing = func(yield func(key, stored string) bool) {
		for key, v := range before {
			if !yield(t.oid+key, v.values) {
				return
			}
		}
	}
	add := func(key string, write txnlog.Write) {
		all = append(all, change{Row: race.Row{Table: t.name, Key: t.oid + key, Unkeyed: t.key == ""}, table: logged, write: write, before: before[key], after: after[key]})
	}
	// Of a large table, a row may also enter or leave the part that is compared.
	complete := len(before) < maxRows && len(after) < maxRows
	for key := range before {
		if complete && after[key].xmin == "" {
			add(key, txnlog.Deleted)
		}
	}
	deleted := len(all)
	for key, version := range after {
		switch old := before[key]; {
		case old.xmin == version.xmin:
		case old.xmin != "":
			add(key, txnlog.Overwritten)
		case complete:
			add(key, txnlog.Inserted)
		default:
			add(key, 0)
		}
	}
	// Without a key, an update moves its row, so all updates count as those of one row.
	if t.key == "" && deleted > 0 && len(all) > deleted {
		moved := all
		all = nil
		add("", txnlog.Overwritten)
		if len(moved) == 2 { // otherwise the old and new versions cannot be paired
			all[0].before, all[0].after = moved[0].before, moved[1].after
		}
	}
	return all
}
