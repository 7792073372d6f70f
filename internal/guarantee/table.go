package guarantee

import (
	"cmp"
	"slices"
	"strings"
)

// Guarantee is something that a system promises to its users.
type Guarantee struct {
	Name string
	// Held is the phrase for a run that kept it.
	Held    string
	Meaning string
	// Minor is set for guarantees that a headline leaves out if it has others.
	Minor bool

	model  string   // its name in package recorded, if it is a consistency model
	checks []string // those that judge it, unless their verdict names a model
	// aboutReads is set if a violation means that the system returned wrong data, and so may refute a model.
	aboutReads bool
}

const (
	durability = "Durability"
	recovery   = "Recovery"
	noExits    = "No unexpected exits"
	noRaces    = "Freedom from races"
)

// table lists the guarantees in the order in which they are shown.
var table = []Guarantee{
	{Name: "Strict serializability", Held: "strictly serializable", model: "strict-serializable",
		Meaning: "Transactions appear to run one at a time, in an order that agrees with real time."},
	{Name: "Serializability", Held: "serializable", model: "serializable",
		Meaning: "Transactions appear to run one at a time, in some order."},
	{Name: "No stale reads", Held: "no stale reads", model: "no-stale-reads",
		Meaning: "Transactions are serializable, and each sees the writes to its keys that were acknowledged before it began."},
	{Name: "Snapshot isolation", Held: "snapshot isolation", model: "snapshot-isolation",
		Meaning: "Each transaction reads from one snapshot, and no two concurrent ones write the same key."},
	{Name: "Monotonic atomic view", Held: "monotonic atomic view", model: "monotonic-atomic-view",
		Meaning: "A transaction that has seen one write of another sees all of its writes."},
	{Name: "Read committed", Held: "read committed", model: "read-committed",
		Meaning: "No transaction reads or overwrites data that is not committed."},
	{Name: "Linearizability", Held: "linearizable per key", model: "linearizable",
		Meaning: "Each operation on a key appears to take effect at one instant between its request and its response."},
	{Name: "Linearizable writes", Held: "linearizable writes", aboutReads: true, checks: []string{"register", "porcupine"},
		Meaning: "While clocks are too far apart, reads may be stale, but the writes of each key are still linearizable."},
	{Name: "Requested isolation", Held: "isolated as requested", aboutReads: true, checks: []string{"programs", "levels", "restarts", "list-append", "rw-register", "future-read"},
		Meaning: "Transactions show no anomaly that their isolation level or the test's settings forbid."},
	{Name: durability, Held: "no acknowledged write was lost", aboutReads: true,
		checks:  []string{"kept", "set", "set-full", "counter", "pn-counter", "total-queue", "final-reads", "data-loss"},
		Meaning: "A write that was acknowledged is not lost, and no value appears that was never written."},
	{Name: "Application invariants", Held: "the application's invariants",
		checks:  []string{"always", "bank", "tpcc", "sysbench", "graph", "assertions"},
		Meaning: "The conditions that the workload states about its data hold, such as a constant total of all accounts."},
	{Name: noRaces, Held: "no forbidden race", checks: []string{"races", "interleavings"},
		Meaning: "Concurrent requests lose no update and show no write skew, as far as the test forbids these."},
	{Name: "No duplicate commits", Held: "no duplicate commit", checks: []string{"duplicates"},
		Meaning: "A retry does not commit the same transaction a second time."},
	{Name: "Own tests", Held: "the application's own tests", checks: []string{"command", "check", "test", "history"},
		Meaning: "The tests and checks that the user supplied pass."},
	{Name: "Correct SQL results", Held: "correct SQL results", aboutReads: true,
		checks:  []string{"serial-replay", "corpus", "sqlstates", "queries", "known-answers", "frontend", "session-responses", "session-rows"},
		Meaning: "Statements return the rows and errors that a model or a reference predicts."},
	{Name: "Mutual exclusion", Held: "mutual exclusion", checks: []string{"mutual-exclusion"},
		Meaning: "No two clients hold conflicting locks at once."},
	{Name: "Unique identifiers", Held: "unique identifiers", checks: []string{"sequence", "unique-ids", "transaction-ids"},
		Meaning: "No generated number is handed out twice."},
	{Name: "Ordered delivery", Held: "ordered delivery without gaps", checks: []string{"watch", "watch-agreement", "watch-order", "watch-delivery", "kafka"},
		Meaning: "Watchers and consumers receive all changes, in their order."},
	{Name: "Lease expiry", Held: "leases expire on time", checks: []string{"lease", "lease-keys", "lease-ttl", "lease-renewal", "lease-expiry"},
		Meaning: "A lease lasts for its time to live, and its keys are deleted with it."},
	{Name: "Access control", Held: "access control", checks: []string{"logins", "hidden-data"},
		Meaning: "Only valid logins succeed, and no role receives data that it may not read."},
	{Name: "Data domiciling", Held: "rows stayed in their regions", checks: []string{"domiciling"},
		Meaning: "No byte of a row is stored outside the row's region."},
	{Name: "Compatible upgrades", Held: "compatible versions", checks: []string{"versions"},
		Meaning: "During an upgrade, both versions can read all that they meet."},
	{Name: "Correct components", Held: "components match their models",
		checks:  []string{"engine", "mvcc", "evaluation", "concurrency", "raft-log", "adversary"},
		Meaning: "Single layers of the database behave as their models predict."},
	{Name: "Service objectives", Held: "the service objectives", checks: []string{"slo"},
		Meaning: "Latency and availability meet the objectives of the scenario."},
	{Name: "Consistent order", Held: "a consistent order of writes", aboutReads: true, Minor: true,
		checks:  []string{"witness", "transaction-witness", "monotonic", "long-fork", "g2", "sequential", "comments", "revisions"},
		Meaning: "Reads agree with the order that timestamps, other reads or the workload's design give the writes."},
	{Name: "Consistent attempts", Held: "transactions read their own writes", Minor: true, checks: []string{"attempt-reads"},
		Meaning: "A transaction's reads agree with its earlier writes and reads, even if it does not commit."},
	{Name: "No needless restarts", Held: "no needless restarts", Minor: true, checks: []string{"needless-restarts"},
		Meaning: "A transaction without a lasting rival restarts only a few times."},
	{Name: "Schema integrity", Held: "intact indexes and constraints", Minor: true,
		checks:  []string{"indexes", "constraints", "stored-data", "descriptors", "tables", "jobs", "set-null", "localities"},
		Meaning: "Rows agree with their indexes, their constraints and the definitions of their tables."},
	{Name: "Replica agreement", Held: "replicas agree", Minor: true, checks: []string{"invariants", "commands", "replicas"},
		Meaning: "All replicas apply the same commands with the same results."},
	{Name: "Valid responses", Held: "valid responses", Minor: true, checks: []string{"well-formed", "statements", "scripts", "excuses"},
		Meaning: "Responses fit their requests, and errors have a cause."},
	{Name: "No data races", Held: "no data race", Minor: true, checks: []string{"data-races"},
		Meaning: "Goroutines synchronize their conflicting accesses to memory."},
	{Name: "No leaked goroutines", Held: "no leaked goroutine", Minor: true, checks: []string{"goroutines"},
		Meaning: "No goroutine waits for something that can never happen."},
	{Name: noExits, Held: "no unexpected exit", Minor: true, checks: []string{"panics", "deaths"},
		Meaning: "No process panics, or exits without a fault that explains it."},
	{Name: "Bounded failover", Held: "bounded failover", Minor: true, checks: []string{"unserved", "recovery"},
		Meaning: "While a majority of its replicas is reachable, no key is unavailable for longer than a stated bound."},
	{Name: recovery, Held: "progress after healing", Minor: true,
		checks:  []string{"liveness", "convergence", "deadlocks", "placement", "finalization", "catch-up", "operations", "waits"},
		Meaning: "Once all faults have healed, the system serves requests again within a stated bound."},
}

// aboutTheTest lists the checks that judge the test itself, or only measure.
var aboutTheTest = []string{
	"vacuity", "obligations", "require", "limits", "faults", "failure", "replay", "swarm", "internal",
	"agreement", "transactions-agreement", "evidence", "availability", "home", "tpmc", "causal-reverse",
}

// The prefixes of the names of guarantees that are not in the table.
const (
	checkPrefix = "Check "
	modelPrefix = "Model "
)

// Named returns the guarantee with a name that Judge has returned.
func Named(name string) Guarantee {
	if i := position(name); i >= 0 {
		return table[i]
	}
	if model, ok := strings.CutPrefix(name, modelPrefix); ok {
		return Guarantee{Name: name, Held: model, model: model, Meaning: "The history satisfies the consistency model of this name."}
	}
	return Guarantee{Name: name, Held: "the check " + strings.TrimPrefix(name, checkPrefix), Meaning: "The test's own check of this name passes."}
}

// Compare orders the names of guarantees for display. Those that are not in the table come first,
// since the user has asked for them.
func Compare(a, b string) int {
	return cmp.Or(cmp.Compare(position(a), position(b)), cmp.Compare(a, b))
}

func position(name string) int {
	return slices.IndexFunc(table, func(g Guarantee) bool { return g.Name == name })
}

func nameOfModel(model string) string {
	if i := slices.IndexFunc(table, func(g Guarantee) bool { return g.model == model }); i >= 0 {
		return table[i].Name
	}
	return modelPrefix + model
}

func nameOfCheck(check string) string {
	if i := slices.IndexFunc(table, func(g Guarantee) bool { return slices.Contains(g.checks, check) }); i >= 0 {
		return table[i].Name
	}
	return checkPrefix + check
}

// Method describes how a check of histories decides, or returns "" for another check.
func Method(check string) string {
	switch check {
	case "porcupine", "strict":
		return "searches for an order with Porcupine"
	case "list-append", "rw-register", "snapshot-isolation", "monotonic-atomic-view":
		return "looks for cycles of dependencies, as Elle does"
	case "register", "programs", "witness", "transaction-witness":
		return "replays the operations in the order of their timestamps"
	}
	return ""
}
