package replay

import (
	"slices"

	"simulacrum/internal/base/sampling"
	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
	"simulacrum/workloads/driver"
)

// useTables runs one random transaction. It returns false if a fault or contention ended it.
func (c *client) useTables() bool {
	copying := slices.IndexFunc(c.open, func(o *openChange) bool {
		return o.Copies && o.attempt != nil && o.lostAt == 0 && slices.Contains(c.gen.Tables(), o.Table())
	})
	switch {
	case len(c.requests) > 0:
		return !c.serve().interrupted()
	case copying >= 0 && c.chance(25):
		return !c.shadow(c.open[copying]).interrupted()
	case len(c.open) > 0 && c.chance(4) && c.db.Online(c.Client):
		return !c.interruptJob().interrupted()
	}
	bodies := []func(*attempt){c.singleStatement, c.statementBatch, c.explicitTxn, c.dependentWrite, c.historicalRead, c.indexAudit, c.inspection}
	a := c.transact(bodies[sampling.Weighted(c.Rand, 40, 6, 20, 4+max(c.Replay.Distributed, 0)/3, 6, 4, 2)])
	return !a.interrupted() || a.err.Code == codeRetry
}

// generator returns the shared generator, drawing from this client's random stream.
func (c *client) generator() *alter.Generator {
	c.gen.Smith.Rand = c.Rand
	return c.gen
}

// table returns a random table, preferring those that are being changed.
func (c *client) table() *smith.Table {
	g := c.generator()
	if len(c.open) > 0 && c.chance(60) {
		if t := c.open[c.Rand.IntN(len(c.open))].Table(); slices.Contains(g.Tables(), t) {
			return t
		}
	}
	return g.Table()
}

// maxRecent is the number of queries that are kept to be run again, from the statement cache.
const maxRecent = 8

func (c *client) read() serial.Statement {
	g := c.generator()
	switch sampling.Weighted(c.Rand, 62, 25, 5, 8) {
	case 0:
		s := alter.FromSmith(g.Smith.Query())
		s.Generated = c.Now()
		c.recent = append(c.recent[max(0, len(c.recent)+1-maxRecent):], s)
		return s
	case 1:
		return g.Read(c.table())
	case 2:
		return alter.FromSmith(g.Smith.Expression())
	}
	if len(c.recent) == 0 {
		return g.Read(c.table())
	}
	return c.recent[c.Rand.IntN(len(c.recent))]
}

func (c *client) write() serial.Statement {
	g, t := c.generator(), c.table()
	if c.chance(15) {
		if s, ok := g.MoveRows(t); ok {
			return s
		}
	}
	if slices.Contains(g.Smith.Schema.Tables, t) && c.chance(50) {
		if s := g.Smith.DMLOn(t); s.Deterministic {
			if converted := alter.FromSmith(s); c.permitted(&converted) {
				return converted
			}
		}
	}
	return c.orRead(g.Write(t))
}

// orRead returns a write, or a query in its place if an open schema change forbids the write.
func (c *client) orRead(s serial.Statement) serial.Statement {
	if c.permitted(&s) {
		return s
	}
	return c.read()
}

func (c *client) statement() serial.Statement {
	if c.chance(50) {
		return c.read()
	}
	return c.write()
}

func (c *client) singleStatement(a *attempt) { a.implicit(c.statement()) }

func (c *client) statementBatch(a *attempt) { a.implicit(c.statement(), c.statement()) }

func (c *client) begin(a *attempt) bool {
	return a.control([]string{"BEGIN", "BEGIN PRIORITY LOW", "BEGIN PRIORITY HIGH"}[sampling.Weighted(c.Rand, 8, 1, 1)])
}

// pause sometimes keeps a transaction open, so that others write what it has read.
func (c *client) pause(percent int) {
	if c.chance(percent) {
		c.task.Sleep(driver.Exponential(c.Rand, c.Txn.Pause))
	}
}

func (c *client) explicitTxn(a *attempt) {
	savepoints := c.chance(75)
	c.begin(a)
	for range 1 + c.Rand.IntN(4) {
		mode := unprotected
		if savepoints {
			mode = []savepoint{protected, undone}[sampling.Weighted(c.Rand, 9, 1)]
		}
		a.run(c.statement(), mode)
		c.pause(c.Txn.Long)
	}
	if c.chance(95) {
		a.commit()
	}
}

// indexAudit compares one index with its table, before a later change drops or rebuilds it.
func (c *client) indexAudit(a *attempt) {
	t := c.table()
	if len(t.Indexes) == 0 {
		c.singleStatement(a)
		return
	}
	c.begin(a)
	if len(t.Indexes) > 0 { // another client may have dropped the last one during BEGIN
		c.generator().AuditIndex(t, t.Indexes[c.Rand.IntN(len(t.Indexes))], a.queries(6))
	}
	a.commit()
}

// queries returns a function that runs up to limit queries in the transaction.
func (a *attempt) queries(limit int) alter.QueryFunc {
	generated := a.client.Now() // the caller may hold on to parts of the model while it waits
	return func(s serial.Statement) [][]string {
		if limit--; limit < 0 {
			return nil
		}
		s.Generated = generated
		if res := a.run(s, protected); res != nil {
			return res.Rows
		}
		return nil
	}
}

// inspection runs a statement whose result is not compared. It must not fail internally.
func (c *client) inspection(a *attempt) {
	a.implicit(serial.Statement{SQL: c.generator().Smith.Inspect().SQL, Physical: true})
}
