package sql

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// spread has queries run in parts on all nodes that have rows. The answers of some are known: amounts move between accounts of a group, so that
// counts and sums of groups never change. The others are those of random.
type spread struct {
	*random
	wrong       []string
	wrongOps    []int
	wrongCases  []repro.Case
	hasAccounts bool // a repeated Setup need not create them again
	loaded      int  // accounts that are known to exist
	loadBatch   int  // accounts that one transaction inserts
}

// Accounts of spread.
const (
	spreadAccounts = 240
	spreadGroups   = 8
	spreadAmount   = 100
	minLoadBatch   = 15
	largeOneIn     = 4 // of the queries with known results
)

// knownAnswers is the name of the check.
const knownAnswers = "known-answers"

// Kinds of what is done to accounts.
const (
	kindMovedAmount = "amount moved within a group"
	kindKnown       = "query with a known answer"
	kindKnownOwn    = "query with a known answer, after writes of its own transaction"
)

func newDistributed(b *driver.Base) *spread {
	w := &spread{random: newQueries(b), loadBatch: spreadAccounts}
	w.regionalPercent = 25 // a primary region would attract all leases of the accounts
	return w
}

// The statements around the inserts of the accounts.
const (
	distributeAlways = "SET CLUSTER SETTING sql.defaults.distsql = 'always'"
	createAccounts   = "CREATE TABLE IF NOT EXISTS accounts (id INT PRIMARY KEY, grp INT NOT NULL, amount INT NOT NULL, INDEX by_group (grp) STORING (amount))"
	splitAccounts    = "ALTER TABLE accounts SPLIT AT VALUES (80), (160)"
)

// insertAccounts returns a statement that adds the missing accounts of the IDs [from, to).
func insertAccounts(from, to int) string {
	return fmt.Sprintf("INSERT INTO accounts SELECT i, i %% %d, %d FROM generate_series(%d, %d) AS g(i) ON CONFLICT DO NOTHING",
		spreadGroups, spreadAmount, from, to-1)
}

// Setup creates the accounts, and leaves the first generated schema to Once. Far from the catalog's
// leaseholder that schema can take longer than all faults, which would then meet no query.
func (w *spread) Setup(t env.Task, c *driver.Client) error {
	if !w.hasAccounts {
		if err := w.loadAccounts(t, c); err != nil {
			return err
		}
		w.hasAccounts = true
	}
	return w.prepareDatabase(t, c)
}

// loadAccounts inserts the accounts that earlier calls have not. It uses smaller transactions after a
// failure: with some knobs, one for all rows is always aborted or exceeds the client's time-out.
func (w *spread) loadAccounts(t env.Task, c *driver.Client) error {
	if err := w.ExecSetup(t, c, []string{distributeAlways}); err != nil {
		return err
	}
	for w.loaded < spreadAccounts {
		end := min(w.loaded+w.loadBatch, spreadAccounts)
		statements := []string{insertAccounts(w.loaded, end)}
		if w.loaded == 0 {
			statements = slices.Insert(statements, 0, createAccounts)
		}
		if err := w.ExecSetup(t, c, statements); err != nil {
			w.loadBatch = max(w.loadBatch/4, minLoadBatch)
			return err
		}
		w.loaded = end
	}
	return w.ExecSetup(t, c, []string{splitAccounts})
}

// knownQueries returns the queries whose results no transfer changes.
func knownQueries() []repro.KnownAnswer {
	const each = spreadAccounts / spreadGroups
	var groups, firsts, pairs []string
	for g := range spreadGroups {
		groups = append(groups, fmt.Sprintf("%d | %d | %d | %d | %d", g, each, each*spreadAmount, g, spreadAccounts-spreadGroups+g))
		firsts = append(firsts, fmt.Sprint(g))
		pairs = append(pairs, fmt.Sprintf("%d | %d", g, each*spreadAmount))
	}
	last := []string{fmt.Sprint(spreadAccounts - 1), fmt.Sprint(spreadAccounts - 2), fmt.Sprint(spreadAccounts - 3)}
	return []repro.KnownAnswer{
		{SQL: "SELECT grp, count(*), sum(amount), min(id), max(id) FROM accounts GROUP BY grp ORDER BY grp", Lines: groups},
		{SQL: "SELECT count(*), sum(amount), count(DISTINCT grp) FROM accounts", Lines: []string{fmt.Sprintf("%d | %d | %d", spreadAccounts, spreadAccounts*spreadAmount, spreadGroups)}},
		{SQL: "SELECT DISTINCT grp FROM accounts ORDER BY grp", Lines: firsts},
		{SQL: "SELECT id FROM accounts ORDER BY id DESC LIMIT 3", Lines: last},
		{SQL: "SELECT grp, sum(amount) FROM accounts@by_group GROUP BY grp ORDER BY grp", Lines: pairs},
		{SQL: "SELECT count(*), sum(b.amount) FROM accounts AS a JOIN accounts AS b ON a.id = b.id", Lines: []string{fmt.Sprintf("%d | %d", spreadAccounts, spreadAccounts*spreadAmount)}},
		{SQL: "SELECT count(*) FROM accounts AS a WHERE EXISTS (SELECT 1 FROM accounts AS b WHERE b.id = a.id + 1)", Lines: []string{fmt.Sprint(spreadAccounts - 1)}},
	}
}

// largeQuery returns a query with a known result. It either joins up to 12 copies of the accounts, or pads rows at
// their nodes, so that some megabytes cross the network in many small rows or in a few large ones.
func largeQuery(rng *rand.Rand) repro.KnownAnswer {
	if rng.IntN(2) == 0 {
		tables, from := 2+rng.IntN(11), "accounts AS t0"
		for i := 1; i < tables; i++ {
			from += fmt.Sprintf(" %s accounts AS t%d ON t%[2]d.id = t%d.id", []string{"JOIN", "JOIN", "LEFT JOIN"}[rng.IntN(3)], i, rng.IntN(i))
		}
		return repro.KnownAnswer{SQL: fmt.Sprintf("SELECT count(*), sum(t%d.amount) FROM %s", tables-1, from),
			Lines: []string{fmt.Sprintf("%d | %d", spreadAccounts, spreadAccounts*spreadAmount)}}
	}
	rows := []int{spreadAccounts, 30, 6}[rng.IntN(3)]
	padding := (256 << 10 << rng.IntN(5)) / rows
	padded := fmt.Sprintf("SELECT id, repeat('x', %d + id) AS pad FROM accounts WHERE id %% %d = 0 ORDER BY pad LIMIT %d", padding, spreadAccounts/rows, rows)
	return repro.KnownAnswer{SQL: "SELECT count(DISTINCT id), sum(length(pad) - id) FROM (" + padded + ") AS padded",
		Lines: []string{fmt.Sprintf("%d | %d", rows, rows*padding)}}
}

// Once runs a transfer, a query with a known result, both, or a step of random. While one client
// creates the first generated schema, the others use only the accounts.
func (w *spread) Once(t env.Task, c *driver.Client) driver.Outcome {
	if w.needsFirstSchema() && w.builder.take(c, buildClaim) {
		return driver.Outcome{Err: w.buildStep(t, c)}
	}
	all := knownQueries()
	what, from, n := w.Choose(c, sampling.Weighted(c.Rand, 6, 5, 3, 6), w.own()), c.Rand.IntN(spreadAccounts), 1+c.Rand.IntN(9)
	to := (from + spreadGroups*(1+c.Rand.IntN(9))) % spreadAccounts
	q := all[c.Rand.IntN(len(all))]
	if what == 3 {
		return w.random.Once(t, c)
	}
	if c.Rand.IntN(largeOneIn) == 0 {
		q = largeQuery(c.Rand)
	}
	o := driver.TxnOptions{Name: "accounts", Priority: w.DrawPriority(c)}
	var got []string
	if what == 1 && c.Rand.IntN(3) == 0 && len(c.PastTimestamps) > 0 {
		o.At = driver.Timestamp(c.PastTimestamps[len(c.PastTimestamps)-1])
	}
	out := w.Transact(t, c, o, func(x *driver.Transaction) error {
		got = nil
		if what != 1 {
			for _, part := range [][2]int{{from, -n}, {to, n}} {
				if _, err := x.Exec(t, "UPDATE accounts SET amount = amount + $1 WHERE id = $2", int64(part[1]), int64(part[0])); err != nil {
					return err
				}
			}
			x.Op.Actions = append(x.Op.Actions, w.tableWrite()) // so that the check of vacuity sees its conflicts
		}
		x.Count([]string{kindMovedAmount, kindKnown, kindKnownOwn}[what])
		if what == 0 {
			return nil
		}
		res, err := x.Exec(t, q.SQL)
		got = res.Lines()
		return err
	})
	if what != 0 && out.OK() && !slices.Equal(got, q.Lines) {
		w.wrong = append(w.wrong, fmt.Sprintf("op %d of %s at %s: %s gave %q, and must give %q", out.Op.ID, c.Name(), out.Op.TS, q.SQL, got, q.Lines))
		w.wrongOps = append(w.wrongOps, out.Op.ID)
		w.wrongCases = append(w.wrongCases, repro.Case{Check: knownAnswers, Gateway: out.Op.Gateway, Kind: repro.KindKnownAnswer,
			Setups: [][]string{{distributeAlways, createAccounts, insertAccounts(0, spreadAccounts), splitAccounts,
				"ALTER TABLE accounts SCATTER", "SET distsql = always"}},
			Probe: q})
	}
	return out
}

func (w *spread) own() []driver.Requirement {
	all := []driver.Requirement{{Kind: kindMovedAmount, Choice: 0}, {Kind: kindKnown, Choice: 1}, {Kind: kindKnownOwn, Choice: 2}}
	for _, d := range w.random.duties() {
		all = append(all, driver.Requirement{Kind: d.Kind, Choice: 3})
	}
	return all
}

func (w *spread) Wants() []string { return driver.KindsOf(w.own()) }

func (w *spread) Check(h *history.History, x driver.Context) []checker.Verdict {
	v := checker.Verdict{Check: knownAnswers, Valid: checker.OK, Details: w.wrong,
		Counts: []checker.Count{{Name: kindKnown, N: int64(w.Succeeded[kindKnown])}, {Name: kindKnownOwn, N: int64(w.Succeeded[kindKnownOwn])}}}
	v.Summary = fmt.Sprintf("%d queries returned their known result", w.Succeeded[kindKnown]+w.Succeeded[kindKnownOwn])
	if len(w.wrong) > 0 {
		v.Valid, v.Summary = checker.Violation, "a query returned a wrong result: "+w.wrong[0]
		v.Ops = w.wrongOps[:1]
	}
	all := slices.Concat([]checker.Verdict{v}, w.random.Check(h, x))
	for _, c := range w.WrongResults {
		if c.Stored != nil { // the set-up of the accounts has made this the default
			c.Stored.Setup = slices.Concat([]string{"SET distsql = always"}, c.Stored.Setup)
		}
	}
	w.WrongResults = append(w.WrongResults, w.wrongCases...)
	return all
}
