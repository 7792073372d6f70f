package monitor

import (
	"context"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/app/alwaysjudge"
	"simulacrum/internal/app/pgproxy"
)

// valueWatch finds out which of an invariant's values the commits change. A real server does not report
// that, so it compares a digest of each column, until all have changed once. Only calls of
// inspector.read use it, one at a time.
type valueWatch struct {
	query     string
	tables    map[string]*watchedTable // by database and OID
	columns   []alwaysjudge.Column
	reads     alwaysjudge.Reads
	updates   []alwaysjudge.Update
	rewritten int  // commits that wrote rows of the tables
	hadRows   bool // one of the tables, at some time
}

// watchedTable is a table that an invariant has read.
type watchedTable struct {
	qualified, name string // see table
	columns         []alwaysjudge.Column
	// digests has the results of the last digestQuery, or is nil.
	digests []string
	visits  int
}

// readColumnsQuery lists the columns of the tables that the open transaction has read, including those
// behind views and functions.
const readColumnsQuery = `SELECT c.oid, c.oid::regclass, (SELECT relname FROM pg_class WHERE oid = coalesce(
		pg_partition_root(c.oid), (SELECT min(inhparent) FROM pg_inherits WHERE inhrelid = c.oid), c.oid)),
		attname, EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND attnum = ANY (indkey))
	FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
	WHERE c.oid = ANY (ARRAY(SELECT relation FROM pg_locks WHERE pid = pg_backend_pid() AND relation >= 16384)) AND relkind IN ('r', 'm', 'S')
	ORDER BY c.oid, attnum`

// definitionsQuery lists the texts of views and routines. A body in BEGIN ATOMIC has no prosrc.
const definitionsQuery = `SELECT relname, pg_get_viewdef(oid) FROM pg_class
		WHERE relkind = 'v' AND oid IN (SELECT relation FROM pg_locks WHERE pid = pg_backend_pid() AND relation >= 16384)
	UNION ALL SELECT proname, CASE prosrc WHEN '' THEN pg_get_functiondef(oid) ELSE prosrc END FROM pg_proc WHERE oid >= 16384`

func queryRows(ctx context.Context, pg *pgconn.PgConn, sql string) ([][][]byte, error) {
	result := pg.ExecParams(ctx, sql, nil, nil, nil, nil).Read()
	return result.Rows, result.Err
}

// observe accounts for a commit. The open transaction of pg has just evaluated the invariant.
func (w *valueWatch) observe(ctx context.Context, pg *pgconn.PgConn, c *commit) error {
	if commits, unchanged := w.reads.Sum(w.columns, w.updates); commits > 0 && len(unchanged) == 0 {
		return nil
	}
	tables, err := w.readTables(ctx, pg, c.database)
	if err != nil {
		return err
	}
	var changed []alwaysjudge.Column
	written := false
	for _, t := range tables {
		columns, err := w.compare(ctx, pg, t, c)
		if err != nil {
			return err
		}
		changed = append(changed, columns...)
		written = written || len(columns) > 0 || c.wrote(t.name, "update", "insert", "merge", "with")
	}
	if written {
		w.rewritten++
	}
	i := slices.IndexFunc(w.updates, func(u alwaysjudge.Update) bool { return slices.Equal(u.Columns, changed) })
	if i < 0 {
		i = len(w.updates)
		w.updates = append(w.updates, alwaysjudge.Update{Columns: changed})
	}
	w.updates[i].Commits++
	return nil
}

// readTables returns the tables that the invariant has just read. If one is new, or has other columns,
// it analyzes the invariant again.
func (w *valueWatch) readTables(ctx context.Context, pg *pgconn.PgConn, database string) (all []*watchedTable, err error) {
	rows, err := queryRows(ctx, pg, readColumnsQuery)
	known := len(w.columns)
	for len(rows) > 0 {
		oid, t := string(rows[0][0]), &watchedTable{qualified: string(rows[0][1]), name: string(rows[0][2])}
		for ; len(rows) > 0 && string(rows[0][0]) == oid; rows = rows[1:] {
			t.columns = append(t.columns, alwaysjudge.Column{Table: t.name, Name: string(rows[0][3]), InKey: string(rows[0][4]) == "t"})
		}
		key := database + " " + oid
		if old := w.tables[key]; old == nil || old.qualified != t.qualified || !slices.Equal(old.columns, t.columns) {
			w.tables[key] = t
			w.columns = append(w.columns, t.columns...)
		}
		all = append(all, w.tables[key])
	}
	if err != nil || len(w.columns) == known {
		return all, err
	}
	rows, err = queryRows(ctx, pg, definitionsQuery)
	definitions := map[string][]string{}
	for _, row := range rows {
		definitions[string(row[0])] = append(definitions[string(row[0])], string(row[1]))
	}
	w.reads = alwaysjudge.NewReads(w.query, w.columns, definitions)
	return all, err
}

// compare returns the columns of a table that have changed since the last call. An inserted or deleted
// row changes all of them.
func (w *valueWatch) compare(ctx context.Context, pg *pgconn.PgConn, t *watchedTable, c *commit) (changed []alwaysjudge.Column, err error) {
	t.visits++
	// A large table is scanned ever more seldom, and at the end of the run.
	if t.isLarge() && c.writers != nil && bits.OnesCount(uint(t.visits)) > 1 {
		return nil, nil
	}
	read := slices.DeleteFunc(slices.Clone(t.columns), func(column alwaysjudge.Column) bool { return !w.reads.Has(column) })
	rows, err := queryRows(ctx, pg, t.digestQuery(read))
	if err != nil {
		return nil, err
	}
	before := t.digests
	t.digests = nil
	for _, digest := range rows[0] {
		t.digests = append(t.digests, string(digest))
	}
	w.hadRows = w.hadRows || t.digests[0] != "0"
	everything := append(slices.Clone(t.columns), alwaysjudge.Column{Table: t.name})
	switch comparable := len(before) == len(t.digests); {
	case c.wrote(t.name, "delete"): // even if it has inserted the same rows again
		return everything, nil
	case !comparable && c.wrote(t.name, "insert", "update", "merge", "with", "copy"):
		return everything, nil
	case !comparable:
		return nil, nil
	case !slices.Equal(before[:rowDigests], t.digests[:rowDigests]):
		return everything, nil
	}
	for i, column := range read {
		if before[rowDigests+i] != t.digests[rowDigests+i] {
			changed = append(changed, column)
		}
	}
	return changed, nil
}

// rowDigests is the number of results of digestQuery that precede those of the columns.
const rowDigests = 2

// digestQuery returns a query for the number of rows, a digest of their keys, and one of each column.
// Those include the key, so that they change if two rows swap their values.
func (t *watchedTable) digestQuery(read []alwaysjudge.Column) string {
	key := ""
	for _, c := range t.columns {
		if c.InKey {
			key += ", " + pgx.Identifier{c.Name}.Sanitize()
		}
	}
	digest := func(value string) string { return fmt.Sprintf("sum(hashtextextended(ROW(%s%s)::text, 0))", value, key) }
	results := []string{"count(*)", digest("0")}
	for _, c := range read {
		results = append(results, digest(pgx.Identifier{c.Name}.Sanitize()))
	}
	return "SELECT " + strings.Join(results, ", ") + " FROM ONLY " + t.qualified
}

func (t *watchedTable) isLarge() bool {
	if t.digests == nil {
		return false
	}
	rows, _ := strconv.Atoi(t.digests[0])
	return rows > maxRows
}

// wrote reports whether a statement with one of the verbs has written rows of a table.
func (c *commit) wrote(table string, verbs ...string) bool {
	return slices.ContainsFunc(c.writers, func(s *pgproxy.Statement) bool {
		foundRows := s.Code == "" && !strings.HasSuffix(s.Tag, " 0")
		return foundRows && s.Is(0, verbs...) && slices.Contains(s.Targets, table)
	})
}
