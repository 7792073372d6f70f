package levels

import (
	"fmt"
	"slices"
	"strconv"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/recorded"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sessions"
)

// Name is the workload's name in scenarios, and the only key in its history.
const Name = "mixed-levels"

const database = "defaultdb"

// Definition returns the workload's entry in the registry.
func Definition() driver.Definition {
	return driver.Definition{
		Name: Name, Reads: "think", SQL: true, Transactional: true,
		Doc: "SQL: transactions at all isolation levels, with row locks, foreign keys, unique constraints and a queue",
		New: func(b *driver.Base) (driver.Workload, error) {
			return &workload{Opaque: driver.Opaque{Base: b, Key: Name}, claims: map[string]int{}}, nil
		},
	}
}

type workload struct {
	driver.Opaque
	ready      bool // the tables exist
	firstPhase int

	committed [levelCount]int64
	wrong     []checker.Finding
	lists     [2]history.Recorder // see listModels
	claims    map[string]int      // the operation that took each turn of a job
	careless  []carelessWrite
	readSkews int64
	receipts  []*history.Op // the transactions that inserted one
	verified  bool          // the receipts were read at the end
	// restarts are the serialization failures under READ COMMITTED, which only a fault may cause.
	restarts []checker.Finding
}

var _ driver.Isolated = (*workload)(nil)

func (w *workload) Restarts() []checker.Finding { return w.restarts }

// Setup implements driver.Workload.
func (w *workload) Setup(t env.Task, c *driver.Client) error {
	w.firstPhase = c.Rand.IntN(1 << 16)
	err := sessions.Setup(t, w.Base, c, schema()...)
	w.ready = err == nil
	return err
}

// Run implements driver.Workload.
func (w *workload) Run(t env.Task, dc *driver.Client) {
	c := &client{Client: dc, w: w, task: t}
	defer c.disconnect()
	for !c.Done() && t.Sleep(c.untilNextRound()) == nil {
		if (!w.ready || !c.runRound()) && t.Sleep(w.Backoff(dc)) != nil {
			return
		}
	}
}

// Final implements driver.Workload. It locks the contended rows, which fails if a lock was never
// released, and compares the receipts with the outcomes that clients received.
func (w *workload) Final(t env.Task, c *driver.Client) driver.Final {
	const sql = `SELECT 'lock' FROM accounts FOR UPDATE; SELECT 'lock' FROM parents FOR UPDATE; SELECT 'lock' FROM roster FOR UPDATE;
		SELECT id FROM receipts FOR SHARE`
	return driver.RetryFinal(t, "the tables", func() error {
		began := c.Now()
		rows, err := sessions.Exec(sessions.Simulated(t, c), database, sql)
		if err == nil {
			w.checkReceipts(rows, began)
		}
		return err
	})
}

func (w *workload) checkReceipts(rows []string, readAt int64) {
	w.verified = true
	slices.Sort(rows)
	for _, op := range w.receipts {
		switch _, present := slices.BinarySearch(rows, strconv.Itoa(op.ID)); {
		case present && op.Outcome == history.Fail:
			w.wrong = append(w.wrong, finding(op, "the transaction committed after a definite error"))
		case !present && op.Outcome == history.OK && op.Return < readAt:
			w.wrong = append(w.wrong, finding(op, "the transaction was acknowledged, but its receipt is missing"))
		}
	}
}

func finding(op *history.Op, what string) checker.Finding {
	return checker.Finding{When: op.Call, Ops: []int{op.ID}, Text: fmt.Sprintf("%s\n  op %d of %s: %s", what, op.ID, op.Client, op.Text)}
}

// BelowQuota implements driver.Quota.
func (w *workload) BelowQuota(*history.History) bool { return slices.Min(w.committed[:]) < 5 }

// Anomalies implements driver.Isolated.
func (w *workload) Anomalies() []checker.Count {
	var lost, skews int64
	for i, a := range w.careless {
		for _, b := range w.careless[:i] {
			switch {
			case a.row == b.row && a.read[a.row] == b.read[a.row]:
				lost++
			case a.read == b.read && (a.level == repeatableRead || b.level == repeatableRead):
				skews++
			}
		}
	}
	return []checker.Count{{Name: "a lost update under READ COMMITTED", N: lost}, {Name: "a read skew under READ COMMITTED", N: w.readSkews},
		{Name: "a write skew under REPEATABLE READ", N: skews}}
}

// listModels returns the consistency model of each group of lists. READ COMMITTED uses only the first.
func listModels() [2]recorded.Names {
	return [2]recorded.Names{"monotonic-atomic-view", "snapshot-isolation"}
}

// Check implements driver.Workload.
func (w *workload) Check(h *history.History, _ driver.Context) []checker.Verdict {
	v := checker.Verdict{Check: "levels", Valid: checker.OK, Counts: w.Anomalies()}
	v.Summary = fmt.Sprintf("%d transactions committed under READ COMMITTED, %d under REPEATABLE READ and %d under SERIALIZABLE",
		w.committed[readCommitted], w.committed[repeatableRead], w.committed[serializable])
	if len(w.wrong) > 0 {
		v.Report(w.wrong)
		v.Valid, v.Summary = checker.Violation, checker.Plural(len(w.wrong), "response")+" that the transaction's level does not permit"
	} else if !w.verified || w.BelowQuota(h) {
		v.Valid = checker.Vacuous
	}
	all := []checker.Verdict{v}
	for i, model := range listModels() {
		all = append(all, checkLists(w.lists[i].History(), model))
	}
	return all
}

// checkLists returns the worst verdict on a history of list-append transactions.
func checkLists(h *history.History, consistency recorded.Names) checker.Verdict {
	out := checker.Verdict{Check: string(consistency)}
	model, _ := recorded.Find("list-append") // it is built in
	// The lists are a small part of this workload, so there is no floor on the appends that are read.
	verdicts, err := model.Judge(h, recorded.Options{Consistency: consistency, HasMinReadBack: true})
	if err != nil {
		out.Summary = err.Error()
		return out
	}
	out.Valid, out.Consistency = checker.Worst(verdicts...), verdicts[0].Consistency
	if out.Valid == checker.Vacuous { // a short run may not reach the lists
		out.Valid, out.Unjudged, out.Summary = checker.OK, true, "too few transactions used these lists"
		return out
	}
	worst := verdicts[slices.IndexFunc(verdicts, func(v checker.Verdict) bool { return v.Valid == out.Valid })]
	out.Summary, out.Details, out.Unjudged = worst.Summary, worst.Details, worst.Unjudged
	out.Sensitivity, out.Anomalies = worst.Sensitivity, worst.Anomalies
	return out
}
