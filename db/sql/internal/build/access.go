package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
)

// access records a use of a table, for which the session takes a table lock.
func (b *Builder) access(t *catalog.Table, how plan.Access) {
	if a := (plan.TableAccess{Table: t, Access: how}); !slices.Contains(b.accesses, a) {
		b.accesses = append(b.accesses, a)
	}
}

// accessRead records a table of FROM.
func (b *Builder) accessRead(t *catalog.Table, locking bool) {
	if locking {
		b.access(t, plan.LocksRows)
	} else {
		b.access(t, plan.ReadsRows)
	}
}
