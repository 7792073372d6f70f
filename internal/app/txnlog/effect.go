package txnlog

import (
	"maps"
	"slices"

	"simulacrum/db/sql/conn"
)

// Effect is what the second commit of a transaction has added to the first.
type Effect uint8

// The effects, in the order of their severity.
const (
	NoEffect       Effect = iota
	SameRows              // it wrote the first commit's rows again, with the same result
	OtherInserts          // it inserted rows with other values, from input that may differ
	OtherRows             // it updated or deleted rows that the first commit did not write
	OtherChange           // it changed the same rows again, in another way
	UnknownEffect         // its statements insert or increment, but its rows are unknown
	RepeatedChange        // it added the same amount or text to the same rows again
	RepeatedInsert        // it inserted the first commit's rows again
)

// String returns the effect as the predicate of a sentence about the second commit.
func (e Effect) String() string {
	return [...]string{
		NoEffect:       "wrote nothing",
		SameRows:       "wrote the same rows again",
		OtherInserts:   "inserted rows with other values",
		OtherRows:      "updated or deleted further rows",
		OtherChange:    "changed the values of the same rows again",
		UnknownEffect:  "ran its inserts or arithmetic again",
		RepeatedChange: "applied its change to the same rows again",
		RepeatedInsert: "inserted further rows",
	}[e]
}

// tableRows are the rows of one table that a commit has written.
type tableRows struct {
	*Table
	inserted, others []string // sorted keys
}

// byTable groups the rows of a commit by the ID of their table.
func (c *Commit) byTable() map[string]tableRows {
	tables := map[string]tableRows{}
	for _, key := range slices.Sorted(maps.Keys(c.Rows)) {
		row := c.Rows[key]
		t := tables[row.Table.ID]
		t.Table = row.Table
		if row.Write == Inserted {
			t.inserted = append(t.inserted, key)
		} else {
			t.others = append(t.others, key)
		}
		tables[t.ID] = t
	}
	return tables
}

// compare returns the second commit as a duplicate of the first, or nil if it is another transaction.
func (l *Log) compare(first *suspect, second *Commit) *Duplicate {
	d := &Duplicate{First: first.Commit, Second: second, Acknowledged: first.acknowledged, extended: first.similar != second.similar}
	if d.extended && (first.acknowledged || !l.containsWrites(second, first.Commit)) {
		return nil
	}
	if second.Rows == nil {
		accumulates := func(s conn.Statement) bool { return l.namer.WriteOf(s.Text, false) >= Incremented }
		if second.foundRows && slices.ContainsFunc(first.Statements, accumulates) {
			d.Effect = UnknownEffect
		}
		return d
	}
	earlier, later := first.byTable(), second.byTable()
	var shared []string
	for _, id := range slices.Sorted(maps.Keys(later)) {
		if first.Rows == nil || earlier[id].Table != nil {
			shared = append(shared, id)
		}
	}
	if len(shared) == 0 && len(later) > 0 {
		return nil // equal statements on the tables of another schema or session
	}
	// Equal statements insert the same data, unless that comes from COPY or from rows that they select.
	sameInput := !d.extended && !slices.Contains(actions(first.Step), "COPY")
	for _, id := range shared {
		for _, key := range later[id].others {
			effect := d.effectOnRow(key)
			sameInput = sameInput && effect != OtherRows
			d.add(effect, later[id].Name)
		}
	}
	for _, id := range shared {
		d.add(first.insertEffect(earlier[id], second, later[id], sameInput), later[id].Name)
	}
	return d
}

// add records an effect on a table.
func (d *Duplicate) add(effect Effect, table string) {
	d.Effect = max(d.Effect, effect)
	if effect > SameRows && !slices.Contains(d.Tables, table) {
		d.Tables = append(d.Tables, table)
	}
}

// effectOnRow returns the effect on a row that the second commit has updated or deleted.
func (d *Duplicate) effectOnRow(key string) Effect {
	first, written := d.First.Rows[key]
	second := d.Second.Rows[key]
	switch {
	case !written && d.First.Rows != nil:
		return OtherRows
	case second.Write == Deleted:
		return SameRows
	case d.extended:
		// The arithmetic may be that of a further statement, which counts the attempts.
		second.Write = Overwritten
	}
	return updateEffect(key, first, second, d.Second.At-d.First.At)
}

// insertEffect returns the effect of the second commit's inserts into one table.
func (s *suspect) insertEffect(earlier tableRows, second *Commit, later tableRows, sameInput bool) Effect {
	if len(later.inserted) == 0 {
		return NoEffect
	}
	contents := map[string]bool{}
	for _, key := range later.inserted {
		contents[later.content(key, second.Rows[key].After)] = true
	}
	delete(contents, "")
	if s.Rows == nil { // the table shows whether it still has such a row
		for key, stored := range later.Existing {
			if second.Rows[key].Write != Deleted && contents[later.content(key, stored)] {
				return RepeatedInsert
			}
		}
		return NoEffect
	}
	effect := NoEffect
	for _, key := range earlier.inserted {
		switch {
		case s.later[key] >= Inserted: // the program has deleted the row of its first attempt
		case sameInput || contents[later.content(key, s.Rows[key].After)]:
			effect = RepeatedInsert
		default:
			return OtherInserts
		}
	}
	return effect
}

// containsWrites reports whether a commit has all writing statements of an earlier one, with their values.
func (l *Log) containsWrites(later, earlier *Commit) bool {
	digests := func(c *Commit) (all []uint64) {
		for _, s := range l.namer.significant(c.Statements) {
			all = append(all, l.namer.Step([]conn.Statement{s}, false).exact)
		}
		return all
	}
	return len(earlier.Statements) > 0 && mayContain(later.Step, earlier.Step) && containsAll(digests(later), digests(earlier))
}

// MayRepeat reports whether a part of the transaction's name, such as "INSERT t", may have had its effect twice.
func (d *Duplicate) MayRepeat(write string) bool {
	hasTable := func(s Step, table string) bool { return slices.Contains(s.tables(), stableIdentifier(table)) }
	return d.Effect == UnknownEffect || slices.ContainsFunc(d.Tables, func(table string) bool {
		// Any write may have reached a table that the name lacks, through a trigger or a view.
		return hasTable(Step{Name: write}, table) || !hasTable(d.First.Step, table)
	})
}
