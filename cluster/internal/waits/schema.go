package waits

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// numTables is the number of tables. Sessions compete for the rows of t0. Each of the others can have
// a schema change at the same time.
const numTables = 5

func tableName(n int) string { return fmt.Sprint("t", n) }

// initialSchema returns the statements of the setup. Two rows are the least that can deadlock.
func initialSchema() string {
	sql := "CREATE TYPE mood AS ENUM ('good'); CREATE FUNCTION one() RETURNS INT IMMUTABLE LANGUAGE SQL AS 'SELECT 1'"
	for n := range numTables {
		sql += fmt.Sprintf("; CREATE TABLE t%d (k INT PRIMARY KEY, v INT); INSERT INTO t%[1]d VALUES (0, 0), (1, 0)", n)
	}
	return sql
}

// onlineChange returns a schema change for which reads and writes must not wait. The change itself
// may wait for any open transaction, because that holds a descriptor lease.
func onlineChange(sql string, claims ...claim) operation {
	op := statement(sql, claims...)
	op.timed, op.changesSchema, op.blocksWhileWaiting = false, true, true
	op.awaits = []claim{{catalog, accessExclusive}}
	return op
}

// blockingChange returns a schema change for which all other statements may have to wait.
func blockingChange(sql string) operation { return onlineChange(sql, claim{catalog, accessExclusive}) }

// changeGenerator draws a statement that changes a table, and one that undoes the change. In them, $t
// stands for the table and $n for a new name.
type changeGenerator func(x *Test, table string) (do, undo operation)

// jobChange draws a change that runs as a job.
func (x *Test) jobChange(table string) (do, undo operation) {
	job := func(sql string) operation {
		return onlineChange(sql, claim{table, rowExclusive}, claim{table, shareUpdateExclusive})
	}
	integer := oneOf(x, "1", "one()", "length('good'::mood::text)")
	switch x.rng.IntN(4) {
	case 0:
		index := oneOf(x, "INDEX $n ON $t (v)", "UNIQUE INDEX $n ON $t (v, k)", "INDEX $n ON $t (v) WHERE k > 0")
		return job("CREATE " + index), job("DROP INDEX $n")
	case 1:
		return job("ALTER TABLE $t ADD CONSTRAINT $n CHECK (v < " + integer + ")"), blockingChange("ALTER TABLE $t DROP CONSTRAINT $n")
	}
	column := oneOf(x, "INT", "INT DEFAULT "+integer, "INT NOT NULL DEFAULT "+integer,
		"mood DEFAULT 'good'", "FLOAT DEFAULT random()", "INT AS (v + 1) STORED")
	return job("ALTER TABLE $t ADD COLUMN $n " + column), job("ALTER TABLE $t DROP COLUMN $n")
}

// atomicChange draws a change that runs as one transaction.
func (x *Test) atomicChange(string) (do, undo operation) {
	switch x.rng.IntN(5) {
	case 0:
		return onlineChange("CREATE VIEW $n AS SELECT 1"), blockingChange("DROP VIEW $n")
	case 1:
		return onlineChange("CREATE TYPE $n AS ENUM ('a')"), blockingChange("DROP TYPE $n")
	case 2:
		return blockingChange("COMMENT ON TABLE $t IS '$n'"), blockingChange("COMMENT ON TABLE $t IS NULL")
	case 3:
		return blockingChange("ALTER TABLE $t ADD $n_a INT, ADD $n_b INT DEFAULT 1"), blockingChange("ALTER TABLE $t DROP $n_a, DROP $n_b")
	}
	return blockingChange("ALTER TABLE $t ALTER v SET DEFAULT 0"), blockingChange("ALTER TABLE $t ALTER v DROP DEFAULT")
}

// maxStatisticsAge limits how far in the past historical statistics read.
const maxStatisticsAge = time.Second

// statisticsOperation draws a statement that reads all rows of t0, and writes to the catalog.
func (x *Test) statisticsOperation(*session, int) operation {
	if x.chance(50) {
		return blockingChange("ANALYZE t0")
	}
	return x.historicalStatistics()
}

// historicalStatistics draws a statement that reads t0 in the past, in a transaction of its own.
func (x *Test) historicalStatistics() operation {
	op := blockingChange(fmt.Sprintf("CREATE STATISTICS s FROM t0 AS OF SYSTEM TIME '-%dms'", 1+x.duration(maxStatisticsAge).Milliseconds()))
	op.mayGiveUp = true
	return op
}

// scriptChanges replaces the script of a session with one change of a table from each generator.
func (x *Test) scriptChanges(s *session, table string, generators ...changeGenerator) {
	s.lockTimeout, s.statementTimeout, s.idleTimeout = 0, 0, 0
	s.ending, s.steps = autocommit, nil
	for _, draw := range generators {
		x.names++
		names := strings.NewReplacer("$t", table, "$n", fmt.Sprint("n", x.names))
		do, undo := draw(x, table)
		for _, op := range []operation{do, undo}[:oneOf(x, 1, 1, 2)] {
			op.sql = names.Replace(op.sql)
			s.steps = append(s.steps, step{op, x.duration(time.Second)})
		}
	}
}

// drawSchemaChanges draws concurrent changes of one or several tables, and sessions that use these tables.
func (x *Test) drawSchemaChanges() (scale time.Duration) {
	scale = 3 * time.Second
	job, atomic := changeGenerator((*Test).jobChange), changeGenerator((*Test).atomicChange)
	changers := min(oneOf(x, 1, 1, 2, numTables-1), len(x.Clients)-1)
	tables := oneOf(x, 1, changers)
	sameGateway, script := x.chance(60), oneOf(x, [][]changeGenerator{{job}, {job}, {atomic, job}, {atomic, atomic}, nil}...)
	for i, name := range x.Clients[:changers] {
		s := x.addSession(x.duration(scale/4), name)
		x.configureSQL(s, scale)
		if sameGateway {
			s.gateway = x.sessions[0].gateway
		}
		if script == nil {
			x.scriptChanges(s, tableName(1+i%tables), oneOf(x, job, atomic, atomic))
		} else {
			x.scriptChanges(s, tableName(1+i%tables), script...)
		}
	}
	for _, name := range x.Clients[changers:min(changers+2, len(x.Clients))] {
		s := x.addSession(x.uniform(scale), name)
		x.configureSQL(s, scale)
		if x.chance(70) {
			s.ending = autocommit
		}
		for range 1 + x.rng.IntN(5) {
			op := x.unrelatedRowOperation(tableName(1 + x.rng.IntN(tables)))
			op.keepsNoLock = s.ending == autocommit
			s.steps = append(s.steps, step{op, x.uniform(scale / 2)})
		}
		s.adaptToAutocommit(x.commitWait)
	}
	return scale
}

// unrelatedRowOperation draws a statement on rows that no session or backfill has locked.
func (x *Test) unrelatedRowOperation(table string) operation {
	if x.chance(30) {
		return statement("SELECT v FROM "+table+" WHERE k = -1", claim{table, accessShare})
	}
	return x.insert(table)
}

// catalogWatch is what the gateways' requests have shown of the catalog.
type catalogWatch struct {
	version int64    // the highest that a transaction has written
	writer  kv.TxnID // the latest transaction that has written a version
	reads   int
}

// versionTable is the ID of the system table with the catalog's version.
const versionTable = 1

// usesVersion reports whether a request addresses the catalog's version.
func usesVersion(request kv.Request) bool {
	k := request.Span().Key
	return k.HasPrefix(keys.TablePrefix(versionTable)) && strings.Contains(string(k), "version")
}

// locksVersion reports whether a batch locks the catalog's version without raising it.
func locksVersion(ba *kv.BatchRequest) bool {
	readsVersion := func(r kv.Request) bool { return r.Method() == kv.Get && usesVersion(r) }
	return ba.Locks() && slices.ContainsFunc(ba.Requests, readsVersion)
}

// watchCatalog notes whether a successful batch has read or raised the catalog's version.
func (x *Test) watchCatalog(ba *kv.BatchRequest, br *kv.BatchResponse) {
	for i, request := range ba.Requests {
		if !usesVersion(request) {
			continue
		}
		raised, ok := br.Responses[i].(*kv.IncrementResponse)
		if !ok {
			x.catalog.reads++
			continue
		}
		x.catalog.writer = ba.Txn.ID
		// A retry writes the same version again, which is no progress.
		if raised.Value > x.catalog.version {
			x.catalog.version = raised.Value
			x.log("version %d of the catalog is written", raised.Value)
			x.noteSchemaStep(x.sim.Now())
		}
	}
}

// watchTimestamp notes a transaction that is ahead of its gateway's clock beside a schema change. A
// lease request pushes the change there, and a reader of its writes then waits for the clocks.
func (x *Test) watchTimestamp(txn *kv.Txn, clock *hlc.Clock) {
	if txn == nil || x.changers == 0 {
		return
	}
	if ahead := time.Duration(txn.WriteTS.Wall - clock.Present().Wall); ahead > 0 {
		x.clocksAgreeAt = max(x.clocksAgreeAt, x.sim.Now().Add(min(ahead, x.MaxOffset)+x.MaxOffset))
	}
}

// stallSchemaChange may delay the commit of the transaction that writes the catalog, as a slow or dying
// gateway would. Unlike other faults, this excuses only the calls that conflict with a schema change.
func (x *Test) stallSchemaChange(t env.Task, ba *kv.BatchRequest) {
	commits := ba.Txn.ID == x.catalog.writer && ba.EndTxn() != nil && ba.EndTxn().Commit
	if x.stallsLeft == 0 || !commits || !x.chance(50) {
		return
	}
	x.stallsLeft--
	delay := x.expiration/2 + x.uniform(x.expiration/2)
	x.log("the commit of version %d stalls for %v", x.catalog.version, delay)
	x.disturbed, x.stalled = true, true
	x.schemaActiveUntil = max(x.schemaActiveUntil, x.sim.Now().Add(delay))
	_ = t.Sleep(delay)
}

// requireSettledSchema requires that interrupted schema changes leave nothing behind: their jobs end,
// and a gateway again runs statements without reading the catalog.
func (x *Test) requireSettledSchema(t env.Task) {
	gateway := x.nodeName(x.drawNode())
	at := x.Connect(x.Clients[0], gateway)
	problem := "there is no response"
	task := at.Process.Go("waits inspection", func(t env.Task) {
		for {
			err := x.inspectSchema(t, at, gateway)
			if err == nil {
				return
			}
			problem = err.Error()
			if t.Sleep(leaseRetry) != nil {
				return
			}
		}
	})
	limit := x.orphan + jobExpiry + schemaBackoff + time.Duration(x.schemaStepsLeft+1)*x.schemaStep
	if !x.await(t, limit, task.Done) {
		x.report(fmt.Errorf("%v after the last fault and schema change, %s at %s", limit, problem, gateway))
	}
}

// inspectSchema returns an error unless the schema has settled.
func (x *Test) inspectSchema(t env.Task, at Endpoint, gateway string) error {
	c, err := client.OpenWith(t, at.RPC, gateway, conn.Options{}, client.ProtocolOf(at.Process))
	if err != nil {
		return err
	}
	defer c.Close()
	x.calls++
	jobs, err := c.Exec(t, "SELECT description FROM [SHOW JOBS] WHERE job_type = 'SCHEMA CHANGE' AND status NOT IN ('succeeded', 'failed')")
	if err != nil {
		return err
	}
	if len(jobs) > 0 {
		return fmt.Errorf("the job %v is unfinished", jobs[0][0])
	}
	before := x.catalog.reads
	if err := c.Query(t, "SELECT v FROM t0 WHERE k = -1", nil); err != nil {
		return err
	}
	if reads := x.catalog.reads - before; reads > 0 && x.leasesDescriptors {
		return fmt.Errorf("a query still needs %d reads of the catalog", reads)
	}
	return nil
}

// changesSchema reports whether one of the session's steps writes to the catalog.
func (s *session) changesSchema() bool {
	return slices.ContainsFunc(s.steps, func(st step) bool { return st.changesSchema })
}
