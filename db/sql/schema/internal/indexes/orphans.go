package indexes

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
)

// A job that changes a primary key, a locality or a type fills copies of indexes, which writers
// enforce like the originals. A copy must therefore be dropped together with its original. The job
// fails at its swap, as it would for the missing original alone.
//
// Copies are recognized by their definitions. The IDs in the job's record are outdated after
// TRUNCATE or a rewrite, and a read of that record would conflict with every step of the job.

// orphanedCopies returns the copies that would reject valid rows once x is dropped.
func orphanedCopies(t *catalog.Table, x *catalog.Index) []catalog.Index {
	if !canRejectRows(t, x) {
		return nil
	}
	var orphans []catalog.Index
	for _, c := range t.Indexes {
		isOtherOriginal := func(o catalog.Index) bool {
			return o.ID != x.ID && o.State == catalog.Public && enforcesSameRule(t, &c, &o)
		}
		if isCopy(t, &c) && enforcesSameRule(t, &c, x) && !slices.ContainsFunc(t.Indexes, isOtherOriginal) {
			orphans = append(orphans, c)
		}
	}
	return orphans
}

// removeOrphanedCopies removes the orphanedCopies of x. No node may hold a descriptor lease at the commit.
func removeOrphanedCopies(e *ddl.Statement, t *catalog.Table, x *catalog.Index) {
	for _, c := range orphanedCopies(t, x) {
		e.Writer.Discard(tabledesc.IndexSpan(t, &c))
		t.Indexes = slices.DeleteFunc(t.Indexes, func(o catalog.Index) bool { return o.ID == c.ID })
	}
}

// RemoveAll removes the indexes that satisfy matches, with their orphaned copies, and returns the
// former. No node may hold a descriptor lease at the commit.
func RemoveAll(e *ddl.Statement, t *catalog.Table, matches func(catalog.Index) bool) []catalog.Index {
	var removed []catalog.Index
	for _, x := range t.Indexes {
		if matches(x) {
			e.Writer.Discard(tabledesc.IndexSpan(t, &x))
			removed = append(removed, x)
		}
	}
	t.Indexes = slices.DeleteFunc(t.Indexes, matches)
	// This follows the deletion, because the removed indexes may enforce the same rule.
	for _, x := range removed {
		if x.State == catalog.Public {
			removeOrphanedCopies(e, t, &x)
		}
	}
	return removed
}

// HasOrphanedCopies reports whether a job's copy would reject valid rows once x is dropped. It need not
// be a copy of x: that of a dropped index stays for as long as another index enforces the same rule.
func HasOrphanedCopies(t *catalog.Table, x *catalog.Index) bool { return len(orphanedCopies(t, x)) > 0 }

// canRejectRows reports whether an index is a constraint, or evaluates an expression that may fail.
func canRejectRows(t *catalog.Table, x *catalog.Index) bool {
	hasExpression := slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return c.Virtual && tabledesc.InKey(x, c.ID) })
	return x.IsUnique() || x.Exclusion != nil || x.Predicate != "" || hasExpression
}

// isCopy reports whether a job fills c to replace another index. A change of type does not set
// Index.Copy, since its conversion can create duplicates.
func isCopy(t *catalog.Table, c *catalog.Index) bool {
	return c.Copy || slices.ContainsFunc(t.Columns, func(col catalog.Column) bool { return isConvertedFor(&col, c) })
}

// isConvertedFor reports whether col is the new column of a change of type whose job also fills c.
func isConvertedFor(col *catalog.Column, c *catalog.Index) bool {
	isFilledTogether := c.Job != 0 && col.Job == c.Job && !c.Backfilled
	return isFilledTogether && col.Computed != "" && !col.Virtual
}

// enforcesSameRule reports whether the copy c has the key, the predicate and the uniqueness of x.
func enforcesSameRule(t *catalog.Table, c, x *catalog.Index) bool {
	if c.Unique != x.Unique || c.IsUnique() != x.IsUnique() || c.NullsNotDistinct != x.NullsNotDistinct || c.Predicate != x.Predicate {
		return false
	}
	return slices.EqualFunc(c.Named(), x.Named(), func(copied, original catalog.IndexColumn) bool {
		if col := t.Column(copied.Column); isConvertedFor(col, c) {
			return slices.Contains(sqltext.ColumnsOf(col.Computed), t.Column(original.Column).Name)
		}
		return copied.Column == original.Column && copied.Operator == original.Operator
	})
}
