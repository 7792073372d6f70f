package race

import (
	"maps"
	"slices"

	"simulacrum/db/sql/rowtext"
	"simulacrum/internal/verdict/observed"
)

// This file finds the overwrites of a race among the rows that both of its sides have written.

// doubt is the reason why an overwrite may be a lost update, with a way to rule that out.
type doubt string

const (
	overwriteDoubt doubt = "the last writer wins, which loses an update if its value depends on its read; lock the row at that read"
	textDoubt      doubt = "the last writer wins with a text of its own"
	guardDoubt     doubt = "its condition accepted a value that had changed since the read; compare with the value that was read"
	rereadDoubt    doubt = "the request may have ignored its later read; lock the row at the first read"
	queryDoubt     doubt = "the statement may have written a value from its outdated snapshot; lock the row in an earlier statement"
)

// sharedRow is a row that a race's victim wrote after its read, and after the other side.
type sharedRow struct {
	race  *race
	write *step
	// first is the first change since the read. It is theirs, unless a third request came earlier.
	first, theirs, ours *RowChange
}

// sharedRows requests the values of the rows that both sides of a candidate have written.
func (h *rowHistory) sharedRows(r *race) (all []sharedRow) {
	other := r.missed.write.txn
	for _, s := range r.later {
		for _, w := range s.writes() {
			if s.txn != r.victim || w.Undone || len(other.writesIn(w.Key, "")) == 0 {
				continue
			}
			wasRead := r.isWithinStatement() || coversAny(r.missed.read.reads(), []observed.Write{w})
			if since := h.between(w.Key, r.missed.snapshot, r.victim); wasRead && len(since) > 0 {
				all = append(all, sharedRow{r, s, h.change(since[0], w.Key), h.change(other, w.Key), h.change(r.victim, w.Key)})
			}
		}
	}
	return all
}

// judge marks the row's race as a lost update, or as one that may be.
func (row sharedRow) judge() {
	isUnknown := func(c *RowChange) bool { return c.unkeyed && c.Before == nil && c.After == nil }
	switch {
	case isUnknown(row.ours) || isUnknown(row.theirs):
		row.judgeWithoutValues()
	case row.ours.Before == nil || row.theirs.After == nil:
	case row.ours.unkeyed && !maps.Equal(row.theirs.After, row.ours.Before): // they are different rows
	case row.race.isWithinStatement():
		row.judgeQuery()
	case row.ours.After == nil:
		row.judgeDeletion()
	default:
		for _, column := range row.theirs.columns() {
			row.judgeColumn(column)
		}
	}
}

// judgeColumn judges the write of a column that the other side has changed.
func (row sharedRow) judgeColumn(column string) {
	isOutdated := row.first.Before != nil && row.first.Before[column] != row.ours.Before[column]
	if !isOutdated || !row.wasReturned(column) {
		return
	}
	args, argTypes := row.write.Args()
	o := overwrite{
		stale: row.first.Before[column], theirs: row.theirs.After[column], current: row.ours.Before[column], written: row.ours.After[column],
		operands: operandsOf(row.write.Text, args, argTypes), form: row.formOf(column), reread: row.wasReadAgain(column),
	}
	o.changesOthers = slices.ContainsFunc(row.ours.columns(), func(other string) bool {
		return other != column && !timestamp.MatchString(row.ours.After[other])
	})
	if o.isLost() {
		row.markLost(column)
	} else {
		row.markDoubtful(o.doubt())
	}
}

// isDirect reports whether the text of the write shows which columns of the row it assigns. It does
// not for a view, a routine, a trigger, or an INSERT after a DELETE.
func (row sharedRow) isDirect() bool {
	return slices.Contains(row.write.assignments().tables, row.ours.Table)
}

// formOf returns how the write assigns a column.
func (row sharedRow) formOf(column string) writeForm {
	a, s := row.write.assignments(), row.write.shape
	part, theirPart := a.parts[column], row.lostStep().assignments().parts[column]
	switch {
	case s.deletes, part != "" && part != theirPart:
		return computed
	case s.insertsValues && slices.Contains(s.tables, row.ours.Table):
		return plain
	case !row.isDirect() && (len(a.overwritten) > 0 || len(s.tables) == 0 || slices.Contains(s.tables, row.ours.Table)):
		return throughCode
	case !row.isDirect(): // a trigger or a cascade has no value of the client's
		return computed
	case slices.Contains(a.overwritten, column):
		return plain
	case slices.Contains(a.guarded, column):
		return guarded
	case slices.Contains(a.combined, column):
		return combined
	}
	return computed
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

// wasReadAgain reports whether the victim may have received the other side's value before its write.
func (row sharedRow) wasReadAgain(column string) bool {
	r := row.race
	return slices.ContainsFunc(r.later[:slices.Index(r.later, row.write)], func(s *step) bool {
		// A view or a function may return the column under another name.
		isIndirect := !s.shape.writes && !s.shape.sharesTable(row.write.shape) && coversAny(s.reads(), row.write.writes())
		return (s.shape.returns(column) || isIndirect) && s.maySee(r.missed.write.txn)
	})
}

// judgeWithoutValues doubts the overwrite of a column that the victim has read and the other side has
// assigned. A real server does not show the values if a commit changes several rows without a key.
func (row sharedRow) judgeWithoutValues() {
	for _, column := range row.write.assignments().overwritten {
		isShared := row.race.missed.read.shape.returns(column) && slices.Contains(row.lostStep().assignments().all, column)
		if isShared && !row.wasReadAgain(column) {
			row.markDoubtful(overwriteDoubt)
		}
	}
}

// judgeDeletion doubts a request that deletes the other side's row unseen, and inserts one with
// another key. Nothing shows whether the new row stands for the old one.
func (row sharedRow) judgeDeletion() {
	inserts := func(s *step) bool { return s.shape.inserts && slices.Contains(s.shape.tables, row.ours.Table) }
	if !row.race.reread && slices.ContainsFunc(row.race.later, inserts) && slices.ContainsFunc(row.theirs.columns(), row.wasReturned) {
		row.markDoubtful(overwriteDoubt)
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

// markDoubtful records the first doubt of a race, or the first that is not about a text. It does nothing if why is "".
func (row sharedRow) markDoubtful(why doubt) {
	if r := row.race; (r.doubtful == nil || r.doubtful.doubt == textDoubt) && why != "" {
		missed := *r.missed
		missed.write = row.lostStep()
		r.doubtful = &race{kind: Unjudged, doubt: why, victim: r.victim, missed: &missed, write: row.write}
	}
}
