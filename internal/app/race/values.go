package race

import (
	"maps"
	"slices"
	"strings"

	"simulacrum/internal/app/rowtext"
)

// This file judges by their values the overwrites that the text of their statements leaves in doubt.

// doubt is the reason why an overwrite may be a lost update, with a way to rule that out.
type doubt string

const (
	guardDoubt    doubt = "its condition accepted a value that had changed since the read; compare with the value that was read"
	rereadDoubt   doubt = "the request may have ignored its later read; lock the row at the first read"
	indirectDoubt doubt = "the request may have written a value from its outdated read; lock the row at that read"
	queryDoubt    doubt = "the statement may have written a value from its outdated snapshot; lock the row in an earlier statement"
)

// sharedRow is a row that a race's victim wrote after its read, and after the other side.
type sharedRow struct {
	race  *race
	write *step
	// first is the first change since the read. It is theirs, unless a third request came earlier.
	first, theirs, ours *RowChange
}

// codePath identifies the code that reads and then writes. A transfer runs one UPDATE twice, with
// different formulas, so repetitions are distinct.
type codePath struct {
	read, write *shape
	repetition  int
}

func pathOf(read *shape, write *step) codePath {
	p := codePath{read: read, write: write.shape}
	for s := write.txn.steps[0]; s != write; s = s.next {
		if s.shape == write.shape && len(s.writes()) > 0 {
			p.repetition++
		}
	}
	return p
}

// serialWrite is a write of a row that no other transaction has changed since the request read it.
type serialWrite struct {
	write  *step
	change *RowChange
}

// valueJudge compares the overlapping executions of each code path with its serial executions.
type valueJudge struct {
	rowHistory
	rows   []sharedRow
	serial map[codePath][]serialWrite
}

// add requests the values of the rows that both sides of a candidate have written.
func (j *valueJudge) add(r *race) {
	other := r.missed.write.txn
	for _, s := range r.suspects {
		for _, w := range s.writes() {
			if w.Undone || len(other.writesIn(w.Key, "")) == 0 {
				continue
			}
			since := j.between(w.Key, r.missed.snapshot, r.victim)
			if len(since) == 0 {
				continue
			}
			j.rows = append(j.rows, sharedRow{r, s, j.change(since[0], w.Key), j.change(other, w.Key), j.change(r.victim, w.Key)})
			path := pathOf(r.missed.read.shape, s)
			if _, known := j.serial[path]; !known && !r.isWithinStatement() {
				j.serial[path] = j.serialWrites(path)
			}
		}
	}
}

// serialWrites returns about MaxCandidates of the latest serial writes of a code path.
func (j *valueJudge) serialWrites(path codePath) (all []serialWrite) {
	for i, x := range slices.Backward(j.writers) {
		if len(all) >= MaxCandidates {
			break
		}
		write := slices.IndexFunc(x.steps, func(s *step) bool {
			return s.shape == path.write && len(s.writes()) > 0 && pathOf(path.read, s) == path
		})
		if write < 0 {
			continue
		}
		reads := slices.DeleteFunc(x.request(), func(s *step) bool { return s.shape != path.read })
		snapshot := oldestSnapshot(x.TS, reads...)
		mayOverlap := slices.ContainsFunc(committedAfter(j.writers[:i], snapshot), func(other *Txn) bool { return other.uninspected })
		if len(reads) == 0 || mayOverlap {
			continue
		}
		for _, w := range x.steps[write].writes() {
			if !w.Undone && len(j.between(w.Key, snapshot, x)) == 0 {
				all = append(all, serialWrite{x.steps[write], j.change(x, w.Key)})
			}
		}
	}
	return all
}

// judge marks the races that the values show to be lost updates, and those that remain in doubt.
func (j *valueJudge) judge() {
	type target struct {
		codePath
		table, column string
	}
	var targets []target
	rows := map[target][]sharedRow{}
	for _, row := range j.rows {
		switch {
		case row.ours.Before == nil || row.theirs.After == nil:
		case row.ours.unkeyed && !maps.Equal(row.theirs.After, row.ours.Before): // they are different rows
		case row.race.isWithinStatement():
			row.judgeQuery()
		case row.ours.After == nil:
			row.judgeDeletion()
		default:
			for _, column := range row.theirs.columns() {
				if !row.mayOverwrite(column) {
					continue
				}
				t := target{pathOf(row.race.missed.read.shape, row.write), row.ours.Table, column}
				if rows[t] == nil {
					targets = append(targets, t)
				}
				rows[t] = append(rows[t], row)
			}
		}
	}
	for _, t := range targets {
		judgeColumn(t.column, rows[t], j.serial[t.codePath])
	}
}

// judgeColumn judges the overlapping writes of one column by one code path.
func judgeColumn(column string, rows []sharedRow, serialWrites []serialWrite) {
	var overlapping, serial []execution
	for _, row := range rows {
		overlapping = append(overlapping, execution{row.write, row.first.Before[column], row.ours.Before[column], row.ours.After[column]})
	}
	for _, w := range serialWrites {
		if c := w.change; c.Table == rows[0].ours.Table && c.isUpdate() {
			serial = append(serial, execution{w.write, c.Before[column], c.Before[column], c.After[column]})
		}
	}
	origin := originOf(overlapping, serial)
	for _, row := range rows {
		switch origin {
		case staleOrigin:
			row.markLost(column)
		case unknownOrigin:
			row.markDoubtful(row.doubt(column))
		}
	}
}

// isDirect reports whether the text of the write shows which columns of the row it assigns. It does
// not for a view, a routine, a trigger, or an INSERT after a DELETE.
func (row sharedRow) isDirect() bool {
	return slices.Contains(row.write.assignments().tables, row.ours.Table)
}

// mayOverwrite reports whether the write may have replaced the other side's value of a column.
func (row sharedRow) mayOverwrite(column string) bool {
	a, current := row.write.assignments(), row.ours.Before[column]
	isOutdated := row.first.Before != nil && row.first.Before[column] != current
	theirPart := row.lostStep().assignments().parts[column]
	switch {
	case !isOutdated || row.write.shape.deletes:
		return false
	case !row.isDirect():
		return true
	case a.parts[column] != "" && theirPart != "" && a.parts[column] != theirPart:
		return false
	}
	return slices.Contains(a.replaced, column) || slices.Contains(a.merged, column) && strings.HasPrefix(current, "{")
}

// doubt returns why a write of unknown origin may be a lost update, or "" if nothing suggests one.
func (row sharedRow) doubt(column string) doubt {
	a, s := row.write.assignments(), row.write.shape
	// A trigger or a cascade has no value of the client's, unlike a routine or a replaced row.
	passesValues := len(a.overwritten) > 0 || len(s.tables) == 0 || slices.Contains(s.tables, row.ours.Table)
	switch {
	case !row.wasReturned(column):
		return ""
	case !row.isDirect() && passesValues:
		return indirectDoubt
	case slices.Contains(a.guarded, column):
		return guardDoubt
	case !slices.Contains(a.overwritten, column):
		return ""
	case row.race.reread:
		return rereadDoubt
	}
	return indirectDoubt
}

// wasReturned reports whether the victim's read names a column, or its result has changed as the column did.
func (row sharedRow) wasReturned(column string) bool {
	m := row.race.missed
	shows := func(rows [][]string, value string) bool {
		return slices.ContainsFunc(slices.Concat(rows...), func(cell string) bool {
			return cell == value || slices.Contains(rowtext.Numbers(cell), value)
		})
	}
	return m.read.shape.returns(column) || shows(m.question.Before, row.first.Before[column]) && shows(m.question.After, row.theirs.After[column])
}

// judgeDeletion doubts a request that deletes the other side's row unseen, and inserts one with
// another key. Nothing shows whether the new row stands for the old one.
func (row sharedRow) judgeDeletion() {
	inserts := func(s *step) bool { return s.shape.inserts && slices.Contains(s.shape.tables, row.ours.Table) }
	if !row.race.reread && slices.ContainsFunc(row.race.suspects, inserts) && slices.ContainsFunc(row.theirs.columns(), row.wasReturned) {
		row.markDoubtful(indirectDoubt)
	}
}

// lostStep returns the other side's last write of the row.
func (row sharedRow) lostStep() *step {
	writes := row.race.missed.write.txn.writesIn(row.ours.Key, "")
	return writes[len(writes)-1].by
}

func (row sharedRow) markLost(column string) {
	if r := row.race; !r.proven {
		r.kind = LostUpdate
		r.proven = true
		r.write = row.write
		r.column = column
		r.missed.write = row.lostStep()
	}
}

// markDoubtful records the first doubt of a race. It does nothing if why is "".
func (row sharedRow) markDoubtful(why doubt) {
	if r := row.race; r.doubtful == nil && why != "" {
		missed := *r.missed
		missed.write = row.lostStep()
		r.doubtful = &race{kind: Unjudged, doubt: why, victim: r.victim, missed: &missed, write: row.write}
	}
}
