package isolation

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/app/postgres"
	_ "simulacrum/internal/host/roomy" // these tests allocate much and keep little
	"simulacrum/sim/env"
)

// sessionSettings make the session that closes a cycle its victim.
const sessionSettings = "SET deadlock_timeout = '1ms'; SELECT pg_backend_pid()"

// pending holds the statements that sessions have started.
type pending struct {
	pids    [maxSessions + 1]string
	running [maxSessions]bool
	results [maxSessions]string
}

func (p *pending) pid(session int) string { return p.pids[session] }

func (p *pending) result(session int) (string, bool) { return p.results[session], !p.running[session] }

func (p *pending) idle() bool { return !slices.Contains(p.running[:], true) }

func (p *pending) finish(session int, tag string, rows [][]string, err error) {
	if p.running[session], p.results[session] = false, formatResult(tag, rows); err != nil {
		p.results[session] = "ERROR " + string(sqlstate.CodeOf(err))
		if strings.Contains(err.Error(), "with the same primary key") {
			p.results[session] = reusedKey
		}
	}
}

// reference is a real PostgreSQL.
type reference struct {
	pending
	t        *testing.T
	conns    [maxSessions + 1]*postgres.Conn
	finished chan func()
	patience time.Duration           // of pause
	rewrite  func(sql string) string // of steps; may be nil
}

func newReference(t *testing.T) *reference {
	server := postgres.Start(t)
	db := &reference{t: t, finished: make(chan func(), maxSessions), patience: time.Millisecond}
	for i := range db.conns {
		c, err := server.Connect("postgres", "root")
		if err != nil {
			t.Fatal(err)
		}
		// Index scans visit rows in the order of the primary key, as all our scans do.
		r, err := c.Exec("SET enable_seqscan = off; SET enable_bitmapscan = off; " + sessionSettings)
		if err != nil {
			t.Fatal(err)
		}
		db.conns[i], db.pids[i] = c, r.Text()[0][0]
	}
	return db
}

func (db *reference) control(sql string) [][]string {
	r, err := db.conns[maxSessions].Exec(sql)
	if err != nil {
		db.t.Fatalf("PostgreSQL: %s: %v", sql, err)
	}
	return r.Text()
}

func (db *reference) start(st step) {
	db.running[st.session] = true
	if db.rewrite != nil {
		st.sql = db.rewrite(st.sql)
	}
	go func() {
		r, err := db.conns[st.session].Exec(st.sql)
		db.finished <- func() { db.finish(st.session, r.Tag, r.Text(), err) }
	}()
}

func (db *reference) pause() {
	for limit := time.After(db.patience); !db.idle(); {
		select {
		case record := <-db.finished:
			record()
		case <-limit:
			return
		}
	}
}

// simulated is a cluster over whose nodes the sessions are spread. It waits in virtual time.
type simulated struct {
	pending
	t     *testing.T
	nodes int
	world *sqltest.World
	conns [maxSessions + 1]*conn.Conn
}

func newSimulated(t *testing.T, nodes int) *simulated {
	db := &simulated{t: t, nodes: nodes, world: sqltest.ReadCommitted(t, nodes)}
	for i := range db.conns {
		db.world.DoAt(i%nodes, func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
			server := db.world.Cluster.Nodes()[i%nodes].Server().SQL()
			db.conns[i], err = server.Open(task, conn.Options{Settings: [][2]string{{"dialect", "postgresql"}}})
			return err
		})
		db.pids[i] = db.query(i, sessionSettings)[0][0]
	}
	return db
}

func (db *simulated) query(session int, sql string) [][]string {
	var out lastResult
	db.world.DoAt(session%db.nodes, func(task env.Task, _ env.Env, _ *kv.DB) error { return db.conns[session].Query(task, sql, &out) })
	return out.rows
}

func (db *simulated) control(sql string) [][]string { return db.query(maxSessions, sql) }

func (db *simulated) start(st step) {
	db.running[st.session] = true
	db.world.Cluster.Nodes()[st.session%db.nodes].Server().Env().Go("client", func(task env.Task) {
		var out lastResult
		err := db.conns[st.session].Query(task, st.sql, &out)
		if err != nil && sqlstate.CodeOf(err) == sqlstate.Internal {
			db.t.Errorf("%s: %v", st.sql, err)
		}
		db.finish(st.session, out.tag, out.rows, err)
	})
}

func (db *simulated) pause() {
	db.world.Do(func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
		for d := time.Millisecond; d < 200*time.Millisecond && !db.idle() && err == nil; d *= 2 {
			err = task.Sleep(d)
		}
		return err
	})
}

// lastResult is a conn.Sink that keeps the result of the last statement.
type lastResult struct {
	tag           string
	rows, partial [][]string
}

func (r *lastResult) Columns([]conn.Column) error { return nil }
func (r *lastResult) Notice(*sqlstate.Error)      {}
func (r *lastResult) Parameter(_, _ string)       {}

func (r *lastResult) Done(tag string) error {
	r.tag, r.rows, r.partial = tag, r.partial, nil
	return nil
}

func (r *lastResult) Rows(b *types.Batch) error {
	for i := range b.N {
		row := make([]string, len(b.Cols))
		for j, v := range b.Cols {
			if row[j] = "NULL"; !v.IsNull(i) {
				row[j] = types.FormatText(v.Get(i), v.Type, nil)
			}
		}
		r.partial = append(r.partial, row)
	}
	return nil
}
