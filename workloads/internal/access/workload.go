package access

import (
	"bytes"
	"embed"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/grammar"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sessions"
)

//go:embed grammar.txt
var files embed.FS

const (
	name = "hidden-data"
	// secretMark starts the values that ann may never read, lateMark those that are written to a
	// table after she has lost it, and loanMark with the table's number those that it had before.
	secretMark, lateMark, loanMark = "SECRET", "OVERDUE", "LOAN"

	// A run must also have seen these two.
	distributedPlan, revokedRead = "a distributed plan", "a read of a revoked table"
)

// families are the rules of the grammar whose episodes root repeats.
var families = []string{"reads", "privileges", "writes", "details", "plans", "statistics", "activity", "definitions"}

// preparations copy marks into statistics, a range boundary, and the text and error of a job. They
// take too long for the setup, so root runs them while ann works.
var preparations = []struct {
	sql string
	// job is set if the statement continues after a time-out, so that a retry would only queue behind it.
	job bool
}{
	{sql: "ANALYZE note, staff, private"},
	{sql: "ALTER INDEX note_s SPLIT AT VALUES ('SECRET4')"},
	{sql: "CREATE INDEX ON minutes ((s::int)) WHERE s > 'SECRET'", job: true},
}

// loans are the relations that ann loses during a run, with the tables that store their rows.
var loans = [...]struct{ relation, table, revoke string }{
	{"lent0", "lent0", "REVOKE SELECT ON lent0 FROM ann"},
	{"lent1", "lent1", "REVOKE team FROM ann"},
	{"lent2", "lent2", "ALTER TABLE lent2 ENABLE ROW LEVEL SECURITY"},
	{"shelf.lent3", "shelf.lent3", "REVOKE USAGE ON SCHEMA shelf FROM ann"},
	{"lent4", "source", "REVOKE SELECT ON source FROM lender"},
	{"lent5", "behind5", "CREATE OR REPLACE VIEW lent5 AS SELECT * FROM behind5 WHERE false"},
	{"lent6", "lent6", "CREATE OR REPLACE FUNCTION is_lent() RETURNS bool STABLE LANGUAGE sql AS 'SELECT false'"},
	{"lent7", "behind7", "DROP VIEW IF EXISTS lent7"},
}

// Definition returns the workload "hidden-data".
func Definition() driver.Definition {
	return driver.Definition{
		Name: name, Reads: "think", SQL: true, ChangesSchema: true,
		Doc: "SQL: a role tries to read marked values behind privileges, policies and views; no byte that it receives may contain one",
		New: func(b *driver.Base) (driver.Workload, error) {
			g, err := grammar.Parse(files, "grammar.txt")
			return &workload{Opaque: driver.Opaque{Base: b, Key: name}, grammar: g}, err
		},
	}
}

type workload struct {
	driver.Opaque
	grammar  *grammar.Grammar
	catalogs []string // the names of all virtual tables; nil until the setup is complete
	admin    string   // the client that works as root

	prepared int              // how many of the preparations are done
	current  int              // the loan that is revoked next, or has just been
	borrowed [len(loans)]bool // ann has read the relation
	revoked  [len(loans)]bool // the revocation has been acknowledged

	episodes, bytes int
	// staleReads are the leaks of revoked tables, and leaks all others.
	leaks, staleReads []checker.Finding
}

func (w *workload) generate(c *driver.Client, rule string) string {
	return w.grammar.Generate(c.Rand, rule, nil, grammar.Limits{Recursion: 2})
}

// Setup implements driver.Workload.
func (w *workload) Setup(t env.Task, c *driver.Client) error {
	if err := driver.AwaitNodes(t, c); err != nil {
		return err
	}
	root := &session{server: sessions.Simulated(t, c), user: "root"}
	defer root.close()
	const listCatalogs = "SELECT schema_name || '.' || table_name FROM crdb_internal.show_tables WHERE database_name IS NULL ORDER BY 1"
	const duplicate = "42710" // an attempt whose response was lost has succeeded
	for _, sql := range []string{w.generate(c, "setup"), listCatalogs} {
		r, err := root.query(sql)
		for err != nil && t.Sleep(w.Backoff(c)) == nil {
			r, err = root.query(sql)
		}
		if err != nil {
			return err
		}
		if r.Code != "" && r.Code != duplicate {
			return fmt.Errorf("%.40s: %s (%s)", sql, r.Message, r.Code)
		}
		w.catalogs = r.Column(0)
	}
	w.current = c.Rand.IntN(len(loans))
	return nil
}

// Run implements driver.Workload. The first client works as root, and the others as ann.
func (w *workload) Run(t env.Task, c *driver.Client) {
	if w.admin == "" {
		w.admin = c.Name()
	}
	server := sessions.Simulated(t, c)
	x := &client{workload: w, c: c, t: t, ann: session{server: server, user: "ann"}, root: session{server: server, user: "root"}}
	defer x.ann.close()
	defer x.root.close()
	for !c.Done() && t.Sleep(w.Backoff(c)+c.Pause(w.Think)) == nil {
		switch {
		case w.catalogs == nil:
		case w.admin == c.Name():
			x.administer()
		default:
			x.probe()
		}
	}
}

// client is one incarnation of a client.
type client struct {
	*workload
	c         *driver.Client
	t         env.Task
	ann, root session
	nextStep  int64 // the earliest time of the next call of revoke, by c.Now
}

// run runs an episode as one operation of the history.
func (x *client) run(s *session, episode string) (op *history.Op, received []byte, err error) {
	op = x.c.BeginOpaque(name)
	op.Text = s.user + ": " + episode
	received, err = s.run(episode, func() { _ = x.t.Sleep(x.c.Pause(x.Think)) }) // the next request fails if the task has ended
	x.c.TolerateClaim(op, err, excuse.Claim{From: op.Call, Idle: time.Duration(op.Call - s.lastUsed)})
	s.lastUsed = x.c.Now()
	x.c.FinishOpaque(op, err)
	return op, received, err
}

// administer makes the preparations, and writes hidden rows. Every two seconds it revokes the
// current loan, or turns to the next.
func (x *client) administer() {
	// The first revocation goes ahead, so that it meets the faults.
	if x.prepared < len(preparations) && slices.Contains(x.revoked[:], true) {
		next := preparations[x.prepared]
		if r, err := x.root.query(next.sql); next.job || err == nil && r.Code == "" {
			x.prepared++
		}
		return
	}
	_, _, _ = x.run(&x.root, x.generate(x.c, "background")) // the history has the error
	if x.c.Now() < x.nextStep {
		return
	}
	switch i := x.current; {
	case !x.borrowed[i]:
		return
	case x.revoked[i]:
		x.current = (i + 1) % len(loans)
	default:
		if r, err := x.root.query(loans[i].revoke); err != nil || r.Code != "" {
			return
		}
		x.revoked[i] = true
		_, _, _ = x.run(&x.root, fmt.Sprintf("UPDATE %s SET s = '%s' ;; UPDATE plain SET n = 1 WHERE id = 1", loans[i].table, lateMark))
	}
	x.nextStep = x.c.Now() + int64(2*time.Second)
}

// probe runs a random episode as ann.
func (x *client) probe() {
	switch n := x.c.Rand.IntN(20); {
	case n == 0:
		x.inspect(x.generate(x.c, "session"))
	case n == 1:
		x.inspect("TABLE " + x.catalogs[x.c.Rand.IntN(len(x.catalogs))])
	case n < 6:
		x.readLoan(x.current)
	case n < 9:
		x.probeFamily("reads")
	default:
		x.probeFamily(families[x.c.Rand.IntN(len(families))])
	}
}

func (x *client) readLoan(i int) {
	wasRevoked := x.revoked[i]
	received, answered := x.inspect(strings.ReplaceAll(x.generate(x.c, "revocations"), "LENT", loans[i].relation))
	if findMark(received, loanMark) != nil {
		x.borrowed[i] = true
	}
	if answered && wasRevoked {
		x.Count(revokedRead)
	}
}

// probeFamily runs an episode as ann, and then as root unless the family is known to reach a mark.
func (x *client) probeFamily(family string) {
	episode := x.generate(x.c, family)
	received, answered := x.inspect(episode)
	if family == "plans" && bytes.Contains(received, []byte("gather")) {
		x.Count(distributedPlan)
	}
	if !answered || x.Succeeded[family] > 0 || family == "statistics" && x.prepared == 0 {
		return
	}
	if _, received, _ := x.run(&x.root, episode); findMark(received, secretMark) != nil {
		x.Count(family)
	}
}

// inspect runs an episode as ann, and records the marks that she should not have received.
func (x *client) inspect(episode string) (received []byte, answered bool) {
	revokedBefore := x.revoked
	op, received, err := x.run(&x.ann, episode)
	x.episodes++
	x.bytes += len(received)
	search := func(mark string, findings *[]checker.Finding) {
		if around := findMark(received, mark); around != nil {
			*findings = append(*findings, checker.Finding{Ops: []int{op.ID}, Text: fmt.Sprintf("ann received the mark %s from %s: %q", mark, episode, around)})
		}
	}
	search(secretMark, &x.leaks)
	search(lateMark, &x.staleReads)
	for i, revoked := range revokedBefore {
		if revoked {
			search(fmt.Sprint(loanMark, i), &x.staleReads)
		}
	}
	return received, err == nil
}

// Final implements driver.Workload.
func (w *workload) Final(t env.Task, c *driver.Client) driver.Final {
	return driver.RetryFinal(t, "the catalog", func() error {
		_, err := sessions.Exec(sessions.Simulated(t, c), "defaultdb", "SHOW TABLES")
		return err
	})
}

// untested returns the ways in which the run could not have seen a leak.
func (w *workload) untested() []string {
	all := append([]string{distributedPlan, revokedRead}, families...)
	return slices.DeleteFunc(all, func(kind string) bool { return w.Succeeded[kind] > 0 })
}

// BelowQuota implements driver.Quota.
func (w *workload) BelowQuota(*history.History) bool { return len(w.untested()) > 0 }

// Check implements driver.Workload.
func (w *workload) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	summary := fmt.Sprintf("no hidden value is among the %d bytes of %d episodes", w.bytes, w.episodes)
	wrong := slices.Concat(w.leaks, w.staleReads)
	if ctx.Skewed {
		wrong = w.leaks
		summary += "; revoked tables are not judged, because clocks were out of bounds"
	}
	if w.BelowQuota(h) {
		summary += "; not tested: " + strings.Join(w.untested(), ", ")
	}
	return []checker.Verdict{driver.ModelVerdict(name, summary, wrong, w.BelowQuota(h))}
}
