package snapshots

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/cluster/fixture"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/db/store"
	"simulacrum/scenarios/internal/tablecheck"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
)

// descriptorTable is the ID of the system table that every schema change writes.
const descriptorTable = 2

// Source is a run whose clients have finished.
type Source struct {
	Life    *harness.Run
	Session *cluster.Session
	Record  *always.Record
}

// Take returns the committed SQL data. queries are those with which the full check has passed.
func (src Source) Take(ranges []*kv.RangeDescriptor, layout *placement.Layout, queries []string) (*fixture.Snapshot, error) {
	if err := src.Record.Err(); err != nil {
		return nil, fmt.Errorf("cannot take a snapshot, perhaps of too many rows: %w", err)
	}
	tables, err := src.query("SELECT table_id::INT8, name FROM crdb_internal.tables")
	if err != nil {
		return nil, err
	}
	s := &fixture.Snapshot{Format: fixture.SnapshotFormat, Placement: layout.String()}
	for _, query := range queries {
		s.Checks = append(s.Checks, fixture.Check{Query: query, Tables: tablesReadBy(query, tables)})
	}
	// The first indexes of table 0 hold descriptor leases, locks and notifications, which belong to
	// the nodes of this run.
	durable := keys.Span{Key: keys.IndexPrefix(0, 9), EndKey: keys.ClientStart}
	for _, row := range src.Record.Archive().Scan(durable, hlc.Timestamp{Wall: math.MaxInt64}) {
		s.Rows = append(s.Rows, fixture.Row{Key: row.Key, Value: row.Value})
	}
	for _, d := range ranges {
		if keys.SystemEnd.Less(d.StartKey) && d.StartKey.Less(keys.ClientStart) {
			s.Splits = append(s.Splits, d.StartKey)
		}
	}
	return s, nil
}

// tablesReadBy returns the IDs of the tables that a checking query reads, and perhaps some more.
// Such a query names an index after each table.
func tablesReadBy(query string, tables [][]types.Datum) (ids []uint64) {
	query = strings.ReplaceAll(query, `"`, "")
	for _, t := range tables {
		name := strings.ReplaceAll(tree.Quote(types.TextOf(t[1])), `"`, "")
		if strings.Contains(query, name+"@") {
			ids = append(ids, uint64(t[0].(types.Int)))
		}
	}
	return ids
}

// Recheck repeats the checks of a snapshot for the tables that the run has written. It returns nil
// unless they pass and the schema is unchanged. The full check must then decide, and describe what
// is wrong.
func (src Source) Recheck(s *fixture.Snapshot) []checker.Verdict {
	written := src.Record.TablesWrittenAfter(store.InitialTimestamp())
	if src.Record.Err() != nil || written[descriptorTable] {
		return nil
	}
	var queries []string
	for _, c := range s.Checks {
		if c.Query == tablecheck.NotRepeatable {
			return nil
		}
		if len(c.Tables) == 0 || slices.ContainsFunc(c.Tables, func(id uint64) bool { return written[id] }) {
			queries = append(queries, c.Query)
		}
	}
	if rows, err := src.query(queries...); err != nil || len(rows) > 0 {
		return nil
	}
	summary := fmt.Sprintf("the written tables pass %s of indexes and constraints; the others are as in the snapshot", checker.Plural(len(queries), "check"))
	return []checker.Verdict{{Check: "indexes", Valid: checker.OK, Summary: summary}, {Check: "constraints", Valid: checker.OK, Summary: summary}}
}

// query runs the simulation until the queries are answered, and returns all their rows.
func (src Source) query(queries ...string) (rows [][]types.Datum, err error) {
	life, process := src.Life, src.Session.Env()
	err = errors.New("the cluster did not respond")
	task := process.Go("query tables", func(t env.Task) {
		t.SetDeadline(process.Mono() + life.Settle)
		db, openErr := src.Session.SQL(t, conn.Options{})
		if openErr != nil {
			err = openErr
			return
		}
		defer db.Close()
		rows, err = queryInTransaction(t, db, queries)
	})
	life.While(life.Sim.Now().Add(life.Settle), func() bool { return !task.Done() })
	return rows, err
}

func queryInTransaction(t env.Task, db *client.Conn, queries []string) (all [][]types.Datum, err error) {
	for _, query := range slices.Concat([]string{"BEGIN READ ONLY"}, queries, []string{"COMMIT"}) {
		rows, err := db.Exec(t, query)
		if err != nil {
			return nil, err
		}
		all = append(all, rows...)
	}
	return all, nil
}
