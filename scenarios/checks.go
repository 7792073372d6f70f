package scenarios

import "simulacrum/checker/observed"

// CheckDoc is a check that runs are judged by.
type CheckDoc struct{ Name, Doc string }

// CheckDocs lists what runs are judged by, whatever their workload.
func CheckDocs() []CheckDoc {
	return []CheckDoc{
		{"panics", "no code of the system under test panicked"},
		{"deaths", "no node exited unless its disk failed, was corrupt or was full, or clocks were too far apart"},
		{"vacuity", "each kind of operation succeeded"},
		{"well-formed", "each response had the shape that its request calls for"},
		{"kept", "the final state holds all that transactions committed, and nothing else"},
		{"register", "each key is linearizable, checked in one pass along the timestamps of its versions"},
		{"porcupine", "the same by search, for a sample of keys and for those without a version order"},
		{"agreement", "the two register checks agree (otherwise an internal error)"},
		{"witness", "each read found the newest version at or below its timestamp, among those that were applied"},
		{"counter", "each acknowledged increment counts exactly once"},
		{"set", "each acknowledged element is present at the end, none twice, and none that was never added"},
		{"list-append", "transactions on lists are serializable, by the dependencies that their reads prove"},
		{"rw-register", "the same for transactions on registers, ordered by the stored versions"},
		{"transaction-witness", "each transaction read what was there at its timestamp, among the versions that were applied"},
		{"transactions-agreement", "dependencies and timestamps agree (otherwise an internal error)"},
		{"evidence", "independent code confirms the serial orders and cycles (otherwise an internal error)"},
		{"strict", "transactions with commit wait are strictly serializable, checked by search"},
		{"bank", "each read of all accounts sees the right total and no negative balance"},
		{"long-fork", "no two clients see two writes in opposite orders"},
		{"g2", "of the transactions that insert into an empty group, at most one succeeds"},
		{"monotonic", "values increase with their timestamps"},
		{"sequential", "a reader that sees a client's later write through one gateway also sees its earlier ones"},
		{"causal-reverse", "counts orders that go against real time across keys; never fails"},
		{"serial-replay", "committed SQL transactions give the same results, errors and tables when a reference runs them in timestamp order"},
		{"statements", "no generated statement returned an internal error, and none that was reported as failed committed"},
		{"sqlstates", "each SQL statement ended as a model of its tables predicts, whatever change was under way"},
		{"descriptors", "SQL transactions commit with the newest version of a descriptor, or the one before"},
		{"tables", "tables have the columns, indexes and constraints that changes gave them, and no row breaks one"},
		{"indexes", "each SQL index has an entry for each row of its table, and no others"},
		{"constraints", "every row satisfies CHECK, NOT NULL, UNIQUE and FOREIGN KEY, whether or not an index enforces them"},
		{"set-null", "ON DELETE SET NULL keeps the rows whose parent was deleted"},
		{"queries", "generated SQL statements agree with their equivalent forms, keep indexes and constraints intact, and neither hang nor fail internally"},
		{"session-responses", "every request of a generated SQL session gets the response that the session model predicts"},
		{"session-rows", "each generated SQL session leaves the rows of its last commit"},
		{"tpcc", "TPC-C's consistency conditions hold after loading, and at the end"},
		{"sysbench", "the sums of sysbench's tables are unchanged at the end, and inserted rows are present"},
		{"graph", "at the end each edge of the social graph exists in both directions, and friend and follower counts are right"},
		{"home", "counts local row lookups, and how many contacted no other region; never fails, but the run is vacuous without one"},
		{"domiciling", "no byte of a row is on a disk outside the row's region"},
		{"tpmc", "reports new orders per minute, and their share of the maximum; never fails"},
		{"known-answers", "queries whose result no concurrent change can alter return that result on any node"},
		{"always", "the scenario's own SQL queries hold at every commit, in the state that it left"},
		{observed.Check, "transactions of SQL clients, including outside programs, are serializable and see all that was acknowledged before they began"},
		{"replay", "reports how much of a recorded session was replayed; vacuous if less than half"},
		{"invariants", "replicas apply the same commands, hold the same bytes at the same index, and leases do not overlap"},
		{"convergence", "after the last write all replicas reach the same index, and removed replicas are gone (liveness)"},
		{"deadlocks", "after healing, no deadlock outlasts the time needed to detect it (liveness)"},
		{"liveness", "after healing, every key is served within the bound (liveness)"},
		{"unserved", "while every range has a quorum, no key is unavailable for longer than the bound (liveness)"},
		{"placement", "after healing, each range's replicas satisfy its placement within the bound (liveness)"},
		{"recovery", "after a failure no range is unavailable for longer than failover takes: with default knobs 2.5 s for a drained node, 18.5 s for a node or zone, 20 s for a region, and more if transactions hold locks (liveness)"},
		{"availability", "reports availability by time, region and operation; never fails"},
	}
}
