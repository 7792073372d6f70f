package conn

import (
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/tree"
)

// reindex runs REINDEX. It checks the names and takes PostgreSQL's table locks, but rebuilds nothing.
func (l tableLocker) reindex(s *tree.Reindex) error {
	switch {
	case s.Concurrently:
		return l.standalone(l.t, "REINDEX CONCURRENTLY", func() error { return l.lockReindexed(s, advisory.ShareUpdateExclusive) })
	case s.Kind != "INDEX" && s.Kind != "TABLE":
		return l.standalone(l.t, "REINDEX "+s.Kind, func() error { return l.lockReindexed(s, advisory.Shared) })
	}
	return l.lockReindexed(s, advisory.Shared)
}

func (l tableLocker) lockReindexed(s *tree.Reindex, mode advisory.Mode) error {
	cat, err := l.newestCatalog(l.t)
	if err != nil {
		return err
	}
	tables, err := cat.ReindexTables(s)
	if err != nil {
		return err
	}
	if (s.Kind == "INDEX" || s.Kind == "TABLE") && len(tables) == 1 && tables[0].PartitionKey != nil {
		// PostgreSQL uses a transaction for each partition.
		if err := l.standalone(l.t, "REINDEX "+s.Kind, func() error { return nil }); err != nil {
			return err
		}
	}
	for _, table := range tables {
		if err := l.acquire(schema.TableKey(table.ID), mode); err != nil {
			return err
		}
	}
	l.vars.Notice("REINDEX is accepted without effect: indexes are compacted automatically")
	return nil
}
