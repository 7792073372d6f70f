package monitor

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"simulacrum/db/sql/parser"
	"simulacrum/internal/app/invariant"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/race"
	"simulacrum/internal/app/sqlscan"
	"simulacrum/internal/app/upstream"
)

const (
	// queryTimeout limits each query of the inspector.
	queryTimeout = 30 * time.Second
	// lockTimeout is short, because the lock may belong to a transaction that waits for the inspector.
	lockTimeout = "200ms"
	// maxRows limits the rows of a table whose versions are compared. The newest come first.
	maxRows = 10_000
	// maxValueBytes is the size above which only a digest of a value is fetched.
	maxValueBytes = 1000
	// maxTables limits the tables whose rows are compared around one commit.
	maxTables = 200
)

// inspector has a read-only connection to each database of a copy.
type inspector struct {
	copy    *upstream.Copy
	sources sync.Map // from *race.Statement to source
	// volatile maps a database to the names of its functions that may write.
	volatile sync.Map
	// hiddenWriters maps a database to its *hiddenWriters.
	hiddenWriters sync.Map

	mu    sync.Mutex
	conns map[string]*pgconn.PgConn
}

// source is a client's query with the state of its session.
type source struct {
	*pgproxy.Statement
	login      pgproxy.Login
	searchPath string // see follower
}

func newInspector(c *upstream.Copy) *inspector {
	return &inspector{copy: c, conns: map[string]*pgconn.PgConn{}}
}

// close closes the connections. Later queries open new ones.
func (in *inspector) close() {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, c := range in.conns {
		c.Close(context.Background())
	}
	clear(in.conns)
}

// read calls fn in a transaction that is rolled back, on a connection that resolves names as a client
// with the login does.
func (in *inspector) read(login pgproxy.Login, fn func(context.Context, *pgconn.PgConn) error) (err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), queryTimeout)
	defer cancel()
	parameters := map[string]string{"application_name": "simulate exec", "lock_timeout": lockTimeout}
	for _, name := range []string{"search_path", "options"} {
		if value := login.Parameters[name]; value != "" {
			parameters[name] = value
		}
	}
	const begin = "BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY"
	key := fmt.Sprint(login.Database, parameters)
	c := in.conns[key]
	if c == nil || c.Exec(ctx, begin).Close() != nil { // a suite may terminate other sessions
		c, err = in.copy.Connect(ctx, login.Database, parameters)
		if err != nil {
			return err
		}
		in.conns[key] = c
		err = c.Exec(ctx, begin).Close()
	}
	if err == nil {
		err = fn(ctx, c)
	}
	// A function or a view of a repeated query may have taken an advisory lock.
	return cmp.Or(err, c.Exec(ctx, "ROLLBACK; SELECT pg_advisory_unlock_all()").Close())
}

func (in *inspector) query(database, sql string) (rows [][][]byte, err error) {
	err = in.read(pgproxy.Login{Database: database}, func(ctx context.Context, c *pgconn.PgConn) error {
		rows, err = queryRows(ctx, c, sql)
		return err
	})
	return rows, err
}

// callsVolatile reports whether one of the names is that of a user's function that may write.
func (in *inspector) callsVolatile(database string, names []string) bool {
	if !slices.ContainsFunc(names, sqlscan.MayBeUserFunction) {
		return false
	}
	functions, known := in.volatile.Load(database)
	if !known {
		rows, err := in.query(database, `SELECT proname FROM pg_proc p JOIN pg_language l ON l.oid = prolang
			WHERE p.oid >= 16384 AND provolatile = 'v' AND lanname NOT IN ('c', 'internal')`)
		if err != nil {
			return true
		}
		set := map[string]bool{}
		for _, row := range rows {
			set[string(row[0])] = true
		}
		functions = set
		in.volatile.Store(database, set)
	}
	return slices.ContainsFunc(names, func(name string) bool { return functions.(map[string]bool)[name] })
}

func (in *inspector) forgetFunctions() {
	in.volatile.Clear()
	in.hiddenWriters.Clear()
}

// table is a table that a transaction may have written.
type table struct {
	oid, qualified string
	name           string // of a partition: that of its root, which statements use
	key            string // the columns of the primary key, or ""
	columns        string // the others, each cast to text
	names          string // of those others, as a JSON array
}

// writtenTables returns the tables that a server process has locked for writing, or all if pid is 0.
func (in *inspector) writtenTables(database string, pid uint32) (all []table, err error) {
	rows, err := in.query(database, fmt.Sprintf(`SELECT c.oid, c.oid::regclass,
			(SELECT relname FROM pg_class WHERE oid = coalesce(pg_partition_root(c.oid), c.oid)),
			(SELECT string_agg(quote_ident(attname), ', ') FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey)
				WHERE indrelid = c.oid AND indisprimary),
			others.texts, others.names
		FROM pg_class c, LATERAL (
			SELECT string_agg(quote_ident(attname) || '::text', ', ' ORDER BY attnum), json_agg(attname ORDER BY attnum) FROM pg_attribute
			WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
			AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary AND attnum = ANY (indkey))) others (texts, names)
		WHERE relkind = 'r' AND relpersistence <> 't' AND c.oid >= 16384 AND (%d = 0 OR c.oid IN (
			SELECT relation FROM pg_locks WHERE pid = %[1]d AND mode IN ('RowExclusiveLock', 'AccessExclusiveLock')))`, pid))
	for _, row := range rows {
		all = append(all, table{string(row[0]), string(row[1]), string(row[2]), string(row[3]), string(row[4]), string(row[5])})
	}
	return all, err
}

// version identifies the last write of a row, and the values that it left.
type version struct {
	xmin   string
	values string // a JSON array with the texts of table.columns
}

// versions returns the version of each of a table's newest rows, by primary key or else by position.
func (in *inspector) versions(database string, t table) (map[string]version, error) {
	rows, err := in.query(database, fmt.Sprintf(`SELECT k, x, to_json(ARRAY(
			SELECT CASE WHEN octet_length(v) > %d THEN 'digest ' || hashtext(v) ELSE quote_nullable(v) END FROM unnest(texts) v))
		FROM (SELECT ROW(%s)::text, xmin, ARRAY[%s]::text[] FROM ONLY %s ORDER BY age(xmin), ctid LIMIT %d) newest (k, x, texts)`,
		maxValueBytes, cmp.Or(t.key, "ctid"), t.columns, t.qualified, maxRows))
	versions := make(map[string]version, len(rows))
	for _, row := range rows {
		versions[string(row[0])] = version{string(row[1]), string(row[2])}
	}
	return versions, err
}

// probeResult is the result of a probe's query.
type probeResult struct {
	digest string     // of all rows, whatever their order; "" if the query was not evaluated
	rows   [][]string // incomplete if isLarge
}

func (r probeResult) isLarge() bool { return len(r.rows) > maxProbeRows }

// maxProbeRows limits the memory of a result, which is kept until the end of the run.
const maxProbeRows = 100

// evaluate runs a probe's query. It returns the zero result if the query fails,
// or would take an advisory lock: a worker of the suite that tried that lock meanwhile would skip its job.
func (in *inspector) evaluate(p *race.Probe) probeResult {
	stored, ok := in.sources.Load(p.Read)
	if !ok || p.Query == "" || p.Skipped {
		return probeResult{}
	}
	s, query := stored.(source), sqlscan.Scan(p.Query)
	if query.UsesAdvisoryLocks() {
		return probeResult{}
	}
	// The server cannot infer the type of a parameter that the derived query omits.
	oids := make([]uint32, len(s.Params))
	for i := range oids {
		oids[i], _ = s.ParamType(i)
		if !slices.ContainsFunc(query.Tokens, func(t parser.Token) bool { return t.Kind == parser.ParamToken && t.Text == strconv.Itoa(i+1) }) {
			oids[i] = cmp.Or(oids[i], pgtype.TextOID)
		}
	}
	var sum uint64
	var rows [][]string
	err := in.read(s.login, func(ctx context.Context, c *pgconn.PgConn) error {
		if err := c.Exec(ctx, s.searchPath).Close(); err != nil {
			return err
		}
		reader := c.ExecParams(ctx, p.Query, s.Params, oids, s.ParamFormats, nil)
		for reader.NextRow() {
			digest := sha256.Sum256([]byte(invariant.FormatRow(reader.Values())))
			sum += binary.BigEndian.Uint64(digest[:])
			if len(rows) <= maxProbeRows {
				rows = append(rows, textsOf(reader))
			}
		}
		_, err := reader.Close()
		return err
	})
	if err != nil {
		return probeResult{}
	}
	return probeResult{fmt.Sprint(sum), rows}
}

// textsOf returns the values of the current row as a cast to text would, so that they compare with versions.
func textsOf(reader *pgconn.ResultReader) (texts []string) {
	for i, value := range reader.Values() {
		text := pgproxy.Text(value, 0, pgtype.TextFormatCode)
		if value != nil && reader.FieldDescriptions()[i].DataTypeOID == pgtype.BoolOID {
			text = strconv.FormatBool(text == "t")
		}
		texts = append(texts, text)
	}
	return texts
}
