package sql

import (
	"fmt"
	"path/filepath"
	"strings"

	"simulacrum/checker"
	"simulacrum/cmd/simulate/internal/sqltest"
	"simulacrum/db/server"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/scenarios"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// shown is how many failures of a file are printed without -v.
const shown = 5

// tests runs files of SQL tests, each on a new cluster, and prints what fails. It is vacuous if no
// record is supported.
func tests(c *output.Console, r *scenarios.Resolved, files []string, splits, verbose bool) (int, error) {
	var totals sqltest.Totals
	for _, file := range files {
		text, err := readScript(file)
		if err != nil {
			return 0, err
		}
		of, ranges, err := testFile(c, r, file, strings.TrimSuffix(text, "\n")+"\n", splits, verbose)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", file, err)
		}
		fmt.Fprintf(c.Out, "%s: %s", file, strings.TrimPrefix(of.String(), "total: "))
		if splits {
			fmt.Fprintf(c.Out, "; the tables had up to %s", checker.Plural(ranges, "range"))
		}
		fmt.Fprintln(c.Out)
		totals.Merge(of)
	}
	if causes := totals.TopCauses(); len(causes) > 0 {
		fmt.Fprintln(c.Out, "unsupported:")
		for _, l := range causes {
			fmt.Fprintln(c.Out, l)
		}
	}
	fmt.Fprintln(c.Out, &totals)
	var account run.Account
	if totals.Passed+totals.Failed > 0 {
		account.AddCheck(totals.Failed == 0)
	} else {
		fmt.Fprintln(c.Out, "vacuous: no record was tested; to run a plain SQL script, drop -test")
	}
	return account.Exit(), nil
}

func testFile(c *output.Console, r *scenarios.Resolved, file, text string, splits, verbose bool) (totals sqltest.Totals, ranges int, err error) {
	if sqltest.PlacesReplicas(text) {
		if r, err = byHand(r); err != nil {
			return totals, 0, err
		}
	}
	w, err := newWorld(r, nil)
	if err != nil {
		return totals, 0, err
	}
	defer w.close()
	server := &tested{world: w, cockroach: sqltest.IsCockroach(text)}
	if splits {
		server.divider = newDivider(w)
	}
	err = sqltest.Run(filepath.Base(file), text, server, func(v sqltest.Verdict) {
		totals.Add(v)
		why := v.Why
		switch {
		case v.Outcome == sqltest.Passed, !verbose && (v.Outcome == sqltest.Unsupported || totals.Failed > shown):
			return
		case v.Outcome == sqltest.Unsupported:
			why = "unsupported: " + why
		}
		fmt.Fprintf(c.Out, "%s:%d: %s\n    %s\n", file, v.Line, why, strings.ReplaceAll(v.SQL, "\n", "\n    "))
	})
	if server.divider != nil {
		ranges = server.divider.most
	}
	return totals, ranges, err
}

// byHand is the cluster of files that place replicas themselves: five nodes, all ranges with one replica on the first, and no allocator.
func byHand(r *scenarios.Resolved) (*scenarios.Resolved, error) {
	s := r.Scenario.OneRegion(5)
	s.Topology.Ranges, s.Topology.Replicas = 1, 1
	s.Knobs = spec.Knobs{Set: map[string]spec.Setting{"allocator.interval": {Time: true}}}
	return s.Resolve(r.Seed, server.Knobs(), server.Probes())
}

// tested is a world as the server of a test. It implements sqltest.Server.
type tested struct {
	world     *world
	cockroach bool
	made      map[string]bool // users
	divider   *divider        // nil: ranges stay as they are
}

// Connect implements sqltest.Server. Both suites have a database of their own.
func (s *tested) Connect(user string, node int) (sqltest.Client, error) {
	w := *s.world
	w.options = conn.Options{User: user, Database: "defaultdb"}
	if s.cockroach {
		w.options.Database, w.options.Settings = "test", cockroachDefaults
	} else {
		// SQLite's tests are for PostgreSQL's dialect.
		w.options.Settings = postgresDialect
	}
	if s.made == nil {
		s.made = map[string]bool{"root": true}
		if err := s.prepare(); err != nil {
			return nil, err
		}
	}
	if !s.made[user] {
		s.made[user] = true
		if err := s.admin(`CREATE USER IF NOT EXISTS "` + user + `"`); err != nil {
			return nil, err
		}
	}
	nodes := w.stage.Cluster.Nodes()
	if node >= len(nodes) {
		return nil, fmt.Errorf("the scenario's cluster has %d nodes", len(nodes))
	}
	w.gateway = nodes[node]
	err := w.connect()
	if err != nil && sqlstate.CodeOf(err) == sqlstate.InvalidCatalogName { // the file has dropped or renamed its database
		w.options.Database = "defaultdb"
		err = w.connect()
	}
	if err != nil {
		return nil, err
	}
	return &testClient{w, s.divider}, nil
}

// postgresDialect are the settings under which the dialects agree. SQLite's integers have 64 bits.
var postgresDialect = [][2]string{{"dialect", "postgresql"}, {"default_int_size", "8"}}

// cockroachDefaults are what sessions of CockroachDB began with when the files were written, where sessions here begin otherwise.
var cockroachDefaults = [][2]string{{"experimental_serial_normalization", "rowid"}, {"enable_implicit_transaction_for_batch_statements", "off"}}

func (s *tested) prepare() error {
	if !s.cockroach {
		return nil
	}
	s.made["testuser"] = true
	// The files are older than statistics of several columns.
	if err := s.admin("SET CLUSTER SETTING sql.stats.multi_column_collection.enabled = false"); err != nil {
		return err
	}
	return s.admin("CREATE DATABASE test; CREATE USER testuser")
}

// admin runs a statement as root.
func (s *tested) admin(sql string) error {
	return s.world.exec(sql, sink{done: func(*result) {}, notice: func(*sqlstate.Error) {}})
}

// testClient is one connection of a test. It implements sqltest.Client.
type testClient struct {
	world   world
	divider *divider
}

// Exec implements sqltest.Client.
func (c *testClient) Exec(sql string) (sqltest.Result, error) {
	if c.world.conn == nil {
		if err := c.world.connect(); err != nil {
			return sqltest.Result{}, err
		}
	}
	c.divider.beside()
	var out sqltest.Result
	s := testSink{sink: sink{conn: c.world.conn, notice: func(*sqlstate.Error) {}}, oids: &out.Types}
	s.done = func(r *result) {
		if r.columns != nil {
			out.Columns, out.Rows = r.columns, r.rows
		}
		_, _ = fmt.Sscan(r.tag[strings.LastIndexByte(r.tag, ' ')+1:], &out.Changed) // tags without a number change nothing
	}
	return out, c.world.query(sql, &s)
}

// InTransaction implements sqltest.Client.
func (c *testClient) InTransaction() bool {
	return c.world.conn != nil && c.world.conn.Status() != conn.Idle
}

// testSink keeps the types of columns too.
type testSink struct {
	sink
	oids *[]uint32
}

// Columns implements conn.Sink.
func (s *testSink) Columns(cols []conn.Column) error {
	*s.oids = nil
	for _, c := range cols {
		oid := c.Type.OID
		if c.Type.Family == types.ArrayFamily {
			oid = 0
		}
		*s.oids = append(*s.oids, oid)
	}
	return s.sink.Columns(cols)
}
