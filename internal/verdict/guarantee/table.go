package guarantee

import (
	"cmp"
	"slices"
	"strings"

	"simulacrum/checker"
)

// Guarantee is something that a system promises to its users.
type Guarantee struct {
	Name string
	// Held is the phrase for a run that kept it.
	Held    string
	Meaning string
	// Minor is set for guarantees that a headline leaves out if it has others.
	Minor bool

	// Needs is what a run must have had before a pass counts.
	Needs Need

	model  string   // its name in package recorded, if it is a consistency model
	checks []string // those whose pass supports it, unless their verdict names a model
	// exact is set if it means no more than that its checks pass, so that any of their violations refutes it.
	exact bool
	// isUnnamedModel is set if it stands for the model of a check whose verdict names none.
	isUnnamedModel bool
	// aboutLosses is set if a pass counts only for a check that would notice the loss of most writes.
	aboutLosses bool
}

// Need is the evidence that a guarantee needs besides a pass.
type Need int

// The needs. The check of races knows itself whether NeedsSharedRows is met.
const (
	NeedsNothing Need = iota
	NeedsConcurrency
	NeedsSharedRows
	NeedsFault
	NeedsFailover
	NeedsSurvival
	NeedsReplicas
)

func (n Need) isMet(c checker.Circumstances) bool {
	switch n {
	case NeedsConcurrency:
		return c.Concurrent
	case NeedsFault:
		return c.Faulted
	case NeedsFailover:
		return c.FailedOver
	case NeedsSurvival:
		return c.Survived
	case NeedsReplicas:
		return c.Replicated
	}
	return true
}

// IsLacking reports whether the need explains why a run with these circumstances has not tested a
// guarantee. Otherwise its checks had nothing to judge.
func (n Need) IsLacking(c checker.Circumstances) bool { return n == NeedsSharedRows || !n.isMet(c) }

// String returns what is needed, as the object of a sentence.
func (n Need) String() string {
	return [...]string{
		NeedsNothing:     "nothing",
		NeedsConcurrency: "concurrent requests of two clients",
		NeedsSharedRows:  "two connections that use the same rows at the same time",
		NeedsFault:       "a fault",
		NeedsFailover:    "a fault that outlasts its bound while requests must be served",
		NeedsSurvival:    "a write that was acknowledged before a failure of the system, and read after it",
		NeedsReplicas:    "two replicas to compare",
	}[n]
}

// The guarantees that are no consistency models.
const (
	linearizableWrites = "Linearizable writes"
	requestedIsolation = "Requested isolation"
	durability         = "Durability"
	invariants         = "Application invariants"
	programAssertions  = "Assertions of the program"
	noRaces            = "Freedom from races"
	noDuplicates       = "No duplicate commits"
	ownTests           = "Own tests"
	correctSQL         = "Correct SQL results"
	mutualExclusion    = "Mutual exclusion"
	uniqueIdentifiers  = "Unique identifiers"
	orderedDelivery    = "Ordered delivery"
	leaseExpiry        = "Lease expiry"
	accessControl      = "Access control"
	domiciling         = "Data domiciling"
	compatibleUpgrades = "Compatible upgrades"
	correctComponents  = "Correct components"
	objectives         = "Service objectives"
	correctContents    = "Correct contents"
	consistentOrder    = "Consistent order"
	consistentAttempts = "Consistent attempts"
	noNeedlessRestarts = "No needless restarts"
	schemaIntegrity    = "Schema integrity"
	replicaAgreement   = "Replica agreement"
	internalAssertions = "Internal assertions"
	validResponses     = "Valid responses"
	noDataRaces        = "No data races"
	noLeaks            = "No leaked goroutines"
	noExits            = "No unexpected exits"
	failover           = "Bounded failover"
	recovery           = "Recovery"
	convergence        = "Replica convergence"
	placement          = "Replica placement"
	boundedWaits       = "Bounded waits"
	administration     = "Administrative operations"
)

// table lists the guarantees in the order in which they are shown.
var table = []Guarantee{
	{Name: "Strict serializability", Held: "strictly serializable", model: "strict-serializable", Needs: NeedsConcurrency,
		Meaning: "Transactions appear to run one at a time, in an order that agrees with real time."},
	{Name: "Serializability", Held: "serializable", model: "serializable", Needs: NeedsConcurrency,
		Meaning: "Transactions appear to run one at a time, in some order."},
	{Name: "No stale reads", Held: "no stale reads", model: "no-stale-reads", Needs: NeedsConcurrency,
		Meaning: "Transactions are serializable, and each sees the writes to its keys that were acknowledged before it began."},
	{Name: "Snapshot isolation", Held: "snapshot isolation", model: "snapshot-isolation", Needs: NeedsConcurrency,
		Meaning: "Each transaction reads from one snapshot, and no two concurrent ones write the same key."},
	{Name: "Monotonic atomic view", Held: "monotonic atomic view", model: "monotonic-atomic-view", Needs: NeedsConcurrency,
		Meaning: "A transaction that has seen one write of another sees all of its writes."},
	{Name: "Read committed", Held: "read committed", model: "read-committed", Needs: NeedsConcurrency,
		Meaning: "No transaction reads or overwrites data that is not committed, and all agree on the order of each key's versions."},
	{Name: "Linearizability", Held: "linearizable per key", model: "linearizable",
		Meaning: "Each operation on a key appears to take effect at one instant between its request and its response."},
	{Name: linearizableWrites, Held: "linearizable writes", isUnnamedModel: true, checks: []string{"register", "porcupine"},
		Meaning: "While clocks are too far apart, reads may be stale, but the writes of each key are still linearizable."},
	{Name: requestedIsolation, Held: "isolated as requested", isUnnamedModel: true, Needs: NeedsConcurrency,
		checks:  []string{"programs", "levels", "list-append", "rw-register", "future-read"},
		Meaning: "Transactions show no anomaly that their isolation level or the test's settings forbid."},
	{Name: durability, Held: "no acknowledged write was lost", aboutLosses: true, Needs: NeedsSurvival,
		checks:  []string{"kept", "set", "set-full", "counter", "pn-counter", "total-queue", "final-reads", "data-loss"},
		Meaning: "A write that was acknowledged is not lost."},
	{Name: invariants, Held: "the application's invariants",
		checks:  []string{"always", "bank", "tpcc", "sysbench", "graph"},
		Meaning: "The conditions that the workload states about its data hold, such as a constant total of all accounts."},
	{Name: programAssertions, Held: "the program's assertions", checks: []string{"assertions"},
		Meaning: "No Always or Unreachable assertion in the program fails."},
	{Name: noRaces, Held: "no forbidden race", Needs: NeedsSharedRows, checks: []string{"races", "interleavings"},
		Meaning: "Concurrent requests lose no update and show no write skew, as far as the test forbids these."},
	{Name: noDuplicates, Held: "no duplicate commit", Needs: NeedsFault, checks: []string{"duplicates"},
		Meaning: "A retry does not commit the same transaction a second time."},
	{Name: ownTests, Held: "the application's own tests", checks: []string{"command", "check", "test", "history"},
		Meaning: "The tests and checks that the user supplied pass."},
	{Name: correctSQL, Held: "correct SQL results",
		checks:  []string{"serial-replay", "corpus", "sqlstates", "queries", "known-answers", "frontend", "session-responses", "session-rows"},
		Meaning: "Statements return the rows and errors that a model or a reference predicts."},
	{Name: mutualExclusion, Held: "mutual exclusion", Needs: NeedsConcurrency, checks: []string{"mutual-exclusion"},
		Meaning: "No two clients hold conflicting locks at once."},
	{Name: uniqueIdentifiers, Held: "unique identifiers", checks: []string{"sequence", "unique-ids", "transaction-ids"},
		Meaning: "No generated number is handed out twice, or out of its promised order."},
	{Name: orderedDelivery, Held: "ordered delivery without gaps", checks: []string{"watch", "watch-agreement", "watch-order", "watch-delivery", "kafka"},
		Meaning: "Watchers and consumers receive all changes, in their order."},
	{Name: leaseExpiry, Held: "leases expire on time", checks: []string{"lease", "lease-keys", "lease-ttl", "lease-renewal", "lease-expiry"},
		Meaning: "A lease lasts for its time to live, and its keys are deleted with it."},
	{Name: accessControl, Held: "access control", checks: []string{"logins", "hidden-data"},
		Meaning: "Logins succeed if and only if they are valid, and no role receives data that it may not read."},
	{Name: domiciling, Held: "rows stayed in their regions", checks: []string{"domiciling"},
		Meaning: "No byte of a row is stored outside the row's region."},
	{Name: compatibleUpgrades, Held: "compatible versions", checks: []string{"versions"},
		Meaning: "During an upgrade, both versions can read all that they meet."},
	{Name: correctComponents, Held: "components match their models",
		checks:  []string{"engine", "mvcc", "evaluation", "concurrency", "raft-log", "adversary"},
		Meaning: "Single layers of the database behave as their models predict."},
	{Name: objectives, Held: "the service objectives", checks: []string{"slo"},
		Meaning: "Latency and availability meet the objectives of the scenario."},
	{Name: correctContents, Held: "correct contents", Minor: true, exact: true, aboutLosses: true,
		checks:  []string{"kept", "set", "set-full", "counter", "pn-counter", "total-queue", "final-reads"},
		Meaning: "Reads of sets, counters, queues and the final state show each acknowledged write once, and nothing that was not written."},
	{Name: consistentOrder, Held: "a consistent order of writes", Minor: true,
		checks:  []string{"witness", "transaction-witness", "monotonic", "long-fork", "g2", "sequential", "comments", "revisions"},
		Meaning: "Reads agree with the order that timestamps, other reads or the workload's design give the writes."},
	{Name: consistentAttempts, Held: "transactions read their own writes", Minor: true, checks: []string{"attempt-reads"},
		Meaning: "A transaction's reads agree with its earlier writes and reads, even if it does not commit."},
	{Name: noNeedlessRestarts, Held: "no needless restarts", Minor: true, Needs: NeedsConcurrency, checks: []string{"needless-restarts", "restarts"},
		Meaning: "A transaction restarts only as often as its conflicts and its isolation level require."},
	{Name: schemaIntegrity, Held: "intact indexes and constraints", Minor: true,
		checks:  []string{"indexes", "constraints", "stored-data", "descriptors", "tables", "jobs", "set-null", "localities"},
		Meaning: "Rows agree with their indexes, their constraints and the definitions of their tables."},
	{Name: replicaAgreement, Held: "replicas agree", Minor: true, Needs: NeedsReplicas, checks: []string{"invariants", "commands", "replicas"},
		Meaning: "All replicas apply the same commands with the same results."},
	{Name: internalAssertions, Held: "the internal assertions", Minor: true, checks: []string{"invariants", "commands"},
		Meaning: "The system's internal state follows its rules, such as that no two leases overlap."},
	{Name: validResponses, Held: "valid responses", Minor: true, checks: []string{"well-formed", "statements", "scripts", "excuses"},
		Meaning: "Responses fit their requests, and errors have a cause."},
	{Name: noDataRaces, Held: "no data race", Minor: true, checks: []string{"data-races"},
		Meaning: "Goroutines synchronize their conflicting accesses to memory."},
	{Name: noLeaks, Held: "no leaked goroutine", Minor: true, checks: []string{"goroutines"},
		Meaning: "No goroutine waits for something that can never happen."},
	{Name: noExits, Held: "no unexpected exit", Minor: true, checks: []string{"panics", "deaths", "exit"},
		Meaning: "No process panics, or exits without a fault that explains it."},
	{Name: failover, Held: "bounded failover", Minor: true, Needs: NeedsFailover, checks: []string{"unserved", "recovery"},
		Meaning: "Service returns in time after a fault that leaves a majority."},
	{Name: recovery, Held: "progress after healing", Minor: true, Needs: NeedsFault, checks: []string{"liveness"},
		Meaning: "Once all faults have healed, the system serves requests again within the bound of recovery."},
	{Name: convergence, Held: "replicas converge", Minor: true, Needs: NeedsReplicas, checks: []string{"convergence", "catch-up"},
		Meaning: "After the last write, all replicas catch up, and removed ones disappear."},
	{Name: placement, Held: "replicas are placed as configured", Minor: true, checks: []string{"placement"},
		Meaning: "At the end of a run, the replicas are where their configuration requires."},
	{Name: boundedWaits, Held: "bounded waits", Minor: true, Needs: NeedsConcurrency, checks: []string{"deadlocks", "waits"},
		Meaning: "A request waits for another only as long as it must, and deadlocks are broken in time."},
	{Name: administration, Held: "administrative operations finish", Minor: true, checks: []string{"operations", "finalization"},
		Meaning: "Operations such as an upgrade or a change of members finish once the faults have healed."},
}

// aboutTheTest lists the checks that judge the test itself, or only measure.
var aboutTheTest = []string{
	"vacuity", "obligations", "unjudged", "require", "limits", "faults", "failure", "replay", "swarm", "internal",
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
	return Guarantee{Name: name, Held: "the check " + strings.TrimPrefix(name, checkPrefix), exact: true, Meaning: "The test's own check of this name passes."}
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

// guaranteesOf returns those that a pass of a check supports.
func guaranteesOf(check string) (all []Guarantee) {
	for i := range table {
		if slices.Contains(table[i].checks, check) {
			all = append(all, table[i])
		}
	}
	if all == nil {
		return []Guarantee{Named(checkPrefix + check)}
	}
	return all
}

// Method describes how a check of histories decides, or returns "" for another check.
func Method(check string) string {
	switch check {
	case "porcupine", "strict":
		return "searches for an order with Porcupine"
	case "list-append", "rw-register", "snapshot-isolation", "monotonic-atomic-view":
		return "looks for cycles of dependencies, as Elle does"
	case "register":
		return "replays the operations in the order of their timestamps, or searches for an order if they have none"
	case "programs", "witness", "transaction-witness":
		return "replays the operations in the order of their timestamps"
	}
	return ""
}
