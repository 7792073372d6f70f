package scenarios

import "simulacrum/checker/observed"

// CheckDoc is a check that runs are judged by.
type CheckDoc struct{ Name, Doc string }

// CheckDocs lists what runs are judged by, whatever their workload.
func CheckDocs() []CheckDoc {
	return []CheckDoc{
		{"panics", "no code of the database panicked"},
		{"deaths", "no node ended itself unless its disk failed, rotted or was full, or clocks were too far apart"},
		{"vacuity", "each kind of operation succeeded"},
		{"well-formed", "each answer had the shape of its question"},
		{"kept", "what transactions committed is there at the end, all of it, and nothing else"},
		{"register", "each key is linearizable: one linear sweep along the versions' timestamps"},
		{"porcupine", "the same by search, for a sample of keys and for those without an order"},
		{"agreement", "the two do not contradict each other (else: an internal error)"},
		{"witness", "each read found the newest version at or below its timestamp, among those that were applied"},
		{"counter", "each acknowledged increment counts exactly once"},
		{"set", "each acknowledged element is there at the end, none twice, none that nobody added"},
		{"list-append", "transactions on lists are serializable, by the dependencies that their reads prove"},
		{"rw-register", "the same of transactions on registers, with the stored versions for their order"},
		{"transaction-witness", "each transaction read what was there at its timestamp, among the versions that were applied"},
		{"transactions-agreement", "the dependencies and the timestamps do not contradict each other (else: an internal error)"},
		{"evidence", "serial orders replay and cycles can be derived again, by other code (else: an internal error)"},
		{"strict", "transactions that wait for their commits have an order in real time across keys, by search"},
		{"bank", "whoever sees all accounts sees their total, and none below zero"},
		{"long-fork", "nobody sees two writes in the order opposite to another's"},
		{"g2", "of those who insert where they find nothing, one succeeds"},
		{"monotonic", "values rise with their timestamps"},
		{"sequential", "who sees a later write of one client through one gateway sees its earlier ones"},
		{"causal-reverse", "counts orders that go against real time across keys; never fails"},
		{"serial-replay", "committed SQL transactions give the same results, errors and tables when a reference runs them in timestamp order"},
		{"statements", "no generated statement returned an internal error, and none that was reported as failed committed"},
		{"sqlstates", "each SQL statement ended as a model of its tables predicts, whatever change was under way"},
		{"descriptors", "SQL transactions commit with the newest version of a descriptor, or the one before"},
		{"tables", "tables have the columns, indexes and constraints that changes gave them, and no row breaks one"},
		{"indexes", "each SQL index has an entry for each row of its table, and no others"},
		{"constraints", "every row fulfils CHECK, NOT NULL, UNIQUE and FOREIGN KEY, whether an index enforces them or not"},
		{"set-null", "rows whose parent was deleted stay where ON DELETE SET NULL says so"},
		{"queries", "a random query gives the same rows in each way in which it is asked, at one timestamp"},
		{"tpcc", "TPC-C's consistency conditions hold after loading, and at the end"},
		{"sysbench", "the sums of sysbench's tables are at the end what they were, and rows that were added are there"},
		{"graph", "at the end each edge of the social graph is there both ways, and people have as many friends and followers as they are said to have"},
		{"home", "counts lookups of rows at home, and how many of them sent no request to another region; never fails, but without one the run is vacuous"},
		{"domiciling", "no byte of a row lies on a disk outside of the row's region"},
		{"tpmc", "counts new orders a minute, and how many of those that terminals can enter that is; never fails"},
		{"known-answers", "queries over rows that change give what no change can alter, whichever nodes answer them"},
		{"always", "the scenario's own SQL queries hold at every commit, in the state that it left"},
		{observed.Check, "transactions of SQL clients, outside programs among them, are serializable, and none misses what was answered before it began: by the versions that their gateways saw them find"},
		{"invariants", "replicas apply the same commands, hold the same bytes at the same index, and leases do not overlap"},
		{"convergence", "after the last write all replicas reach the same index, and none is left over (liveness)"},
		{"deadlocks", "once everything has healed no transactions wait for each other for longer than it takes to notice (liveness)"},
		{"liveness", "every key is served within the bound once everything has healed (liveness)"},
		{"unserved", "no key goes unserved for longer than the bound while a quorum of every range lives, whoever else is cut off (liveness)"},
		{"placement", "once everything has healed each range has its copies where they belong within the bound (liveness)"},
		{"recovery", "after a loss no part of the keys is asked for in vain for longer than others need to take over: 2.5 s of a drained node, 18.5 s of a node or zone, 20 s of a region, by the usual leases and elections, and more if transactions lock keys (liveness)"},
		{"availability", "how well clients were served; never fails"},
	}
}
