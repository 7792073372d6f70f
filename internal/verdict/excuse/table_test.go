package excuse

import (
	"slices"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/db/kv"
	"simulacrum/sim/space"
)

func divides(sql string) Difference { return Difference{SQL: sql, Code: "22012"} }

func TestDifferencesNeedEvidence(t *testing.T) {
	type list = []Difference
	cases := [firstForClaims]struct{ allowed, refused list }{
		AsWritten: {list{{Code: "22012", Unoptimized: true}}, list{{Code: "22012"}, {Unoptimized: true}}},
		EarlyEvaluation: {
			list{
				divides("SELECT a FROM t WHERE b <> 0 AND 1 / b > 0"),
				divides("SELECT mod(a, b) FROM t LIMIT 1"),
				{SQL: "SELECT a FROM v", Code: "22012", Indirect: true},
				{SQL: "SELECT (SELECT b FROM u) FROM t", Code: "21000"},
				{SQL: "SELECT sum(f) FROM t", Code: "22003", Message: "value out of range: overflow"},
			},
			list{
				divides("SELECT CASE WHEN b <> 0 THEN 1 / b END FROM t"),
				divides(`SELECT "a/b" FROM t@i WHERE c = '1 / 0'::TEXT`),
				{SQL: "SELECT a + 1 FROM t WHERE b", Code: "21000"},
				{SQL: "SELECT a + 1 FROM t WHERE b", Code: "42703"},
				{SQL: "SELECT a + 1 FROM t WHERE b", Code: "22P02", Message: Unreachable},
			},
		},
		RowOrder:          {list{{Code: "23505", OtherCode: "22012"}}, list{{Code: "23505"}, {Code: "42703", OtherCode: "22012"}}},
		MemoryLimit:       {list{{Code: "53200", Message: "more than 64 MiB"}}, list{{Code: "53200"}, {Code: "54000", Message: "64 MiB"}}},
		SlowReference:     {list{{Code: "57014", Unoptimized: true}}, list{{Code: "57014"}}},
		ReferenceDiffers:  {list{{Code: "25006", Declared: []string{"25"}}}, list{{Code: "25006"}, {Code: "22012", Declared: []string{"25"}}}},
		ConcurrentChange:  {list{{Code: "23505", DuringChange: true}}, list{{Code: "23505"}, {DuringChange: true}}},
		OutdatedStatement: {list{{Outdated: true}}, list{{Code: "42703"}}},
		ListedDifference:  {list{{Listed: true}}, list{{Code: "0A000"}}},
		RejectedRows:      {list{divides("INSERT INTO t")}, list{divides("CREATE TABLE t"), {SQL: "INSERT INTO t", Code: "42703"}}},
		UserScript:        {list{{Code: "57P05"}, {Code: "53300"}}, list{{Code: "22012"}, {}}},
	}
	for e := range firstForClaims {
		if len(cases[e].allowed) == 0 || len(cases[e].refused) == 0 {
			t.Errorf("%s needs a case with its evidence and one without", e)
		}
		var spaces space.Set
		l := NewLedger(&spaces)
		for _, d := range cases[e].allowed {
			if !l.Allows(d, e) {
				t.Errorf("%s refuses %+v", e, d)
			}
		}
		for _, d := range cases[e].refused {
			if l.Allows(d, e) {
				t.Errorf("%s allows %+v", e, d)
			}
		}
		if counts := spaces.Counts(); len(counts) != 1 || counts[0].Visits[e.String()] != int64(len(cases[e].allowed)) {
			t.Errorf("%s: counted %v, want %d uses", e, counts, len(cases[e].allowed))
		}
	}
}

// trial is a run with one claim of client c1, from time 1000 to 1100.
type trial struct {
	ledger *Ledger
	run    Run
	claim  Claim
}

type setup func(*trial)

func all(steps ...setup) setup {
	return func(x *trial) {
		for _, step := range steps {
			step(x)
		}
	}
}

func event(v Event) setup { return func(x *trial) { x.run.Events = append(x.run.Events, v) } }

func otherClient(x *trial) {
	x.run.Ops = []history.Op{{Client: "c2", Call: 900, Return: 1050, Outcome: history.OK}}
}

// holder adds a transaction that holds a lock between two times.
func holder(key string, mode Mode, from, to int64) setup {
	return func(x *trial) {
		txn := x.ledger.Begin()
		txn.Request(from, Lock{Key: key, Row: key, Mode: mode})
		txn.Answered(from, false)
		txn.End(to)
	}
}

// waiter adds a transaction that holds one key and then waits for another, until it is refused.
func waiter(held, wanted string, from, to int64) setup {
	return func(x *trial) {
		txn := x.ledger.Begin()
		txn.Request(500, Lock{Key: held, Mode: Exclusive})
		txn.Answered(500, false)
		txn.Request(from, Lock{Key: wanted, Mode: Shared})
		txn.Answered(to, true)
		x.claim.Txn = txn
	}
}

func TestClaimsNeedEvidence(t *testing.T) {
	type list = []setup
	nothing := all()
	fault, oldFault, laterFault := event(Event{To: 950}), event(Event{To: 700}), event(Event{From: 1101, To: 1200})
	transfer := event(Event{From: 1050, To: 1050, Routine: true})
	readCommitted := func(x *trial) { x.claim.ReadCommitted = true }
	noWait := func(x *trial) { x.claim.NoWait = true }
	besideChange := func(x *trial) { x.claim.BesideSchemaChange = true }
	besideUpdate := func(x *trial) { x.claim.BesideUpdate = true }
	cancel := func(x *trial) { x.ledger.NoteCancel() }
	message := func(text string) setup { return func(x *trial) { x.claim.Message = text } }
	lockTimeout := func(d time.Duration) setup { return func(x *trial) { x.claim.LockTimeout = d } }
	overloaded := message("call to n1, not sent: peer is overloaded")
	refusedByRange := message(kv.DiskFullError(1).Message)
	crowd := func(x *trial) { x.run.FillsGateway = true }
	victim := waiter("a", "b", 1000, 1100)
	var tested []Excuse
	for _, c := range []struct {
		Excuse
		code             string
		common           setup
		allowed, refused list
	}{
		{Conflict, "40001", nothing, list{nothing}, list{readCommitted}},
		{Restart, "40001", readCommitted,
			list{fault, event(Event{To: 950, Clients: []string{"c1"}})},
			list{nothing, event(Event{To: 850}), laterFault, transfer, event(Event{To: 950, Clients: []string{"c2"}})}},
		{Restart, "40001", all(readCommitted, message("could not serialize access due to concurrent update")),
			list{event(Event{To: 1050, ForcesRetries: true})}, list{event(Event{To: 1050}), event(Event{To: 950, ForcesRetries: true})}},
		{Restart, "40001", all(readCommitted, message("cannot renew its liveness record")), list{event(Event{To: 850})}, list{oldFault}},
		{Restart, "40001", all(readCommitted, message("missed its liveness heartbeats"), oldFault),
			list{func(x *trial) { x.run.LivenessExpiry = 200 }}, list{nothing}},
		{Restart, "40001", all(readCommitted, message("older descriptors are still in use"), oldFault),
			list{func(x *trial) { x.run.DescriptorLease = 100 }}, list{nothing}},
		{Restart, "40001", all(readCommitted, message("transaction aborted")),
			list{func(x *trial) { x.run.Expiration = 100 }}, list{nothing, func(x *trial) { x.run.Expiration = 200 }}},
		{SchemaConflict, "40001", all(readCommitted, message(`the definition of "t" was changed concurrently`)),
			list{besideChange}, list{nothing, all(besideChange, message("write too old"))}},
		{MovedRow, "40001", all(readCommitted, message("tuple to be locked was already moved to another partition")),
			list{besideUpdate}, list{nothing, all(besideUpdate, message("write too old"))}},
		{Signal, "57P01", nothing, list{func(x *trial) { x.claim.Signaled = true }}, list{nothing, otherClient}},
		{Deadlock, "40P01", all(otherClient, victim),
			list{waiter("b", "a", 1010, 1200), all(waiter("b", "c", 1010, 1200), waiter("c", "a", 1020, 1200)),
				func(x *trial) { x.ledger.NoteRemoteRead(1010) }},
			list{nothing, fault, waiter("b", "c", 1010, 1200), waiter("b", "a", 600, 700),
				func(x *trial) { x.ledger.NoteRemoteRead(600)(700) }}},
		{Deadlock, "40P01", nothing, list{otherClient}, list{nothing}},
		{LockedRow, CodeLocked, all(otherClient, func(x *trial) { x.claim.Row = "b" }),
			list{holder("b", Shared, 900, 1050), all(fault, holder("b", Exclusive, 800, 900))},
			list{all(fault, holder("a", Exclusive, 900, 1200)), holder("b", Exclusive, 800, 900), holder("b", Exclusive, 1101, 1200)}},
		{LockedRow, CodeLocked, victim, list{holder("b", Exclusive, 900, 1200)}, list{nothing, holder("b", Shared, 900, 1200)}},
		{LockTimeout, "55P03", lockTimeout(200),
			list{noWait, all(otherClient, lockTimeout(100))}, list{otherClient, lockTimeout(100)}},
		{CanceledJob, "57014", message("job canceled by user"), list{cancel}, list{nothing, all(cancel, message("timeout"))}},
		{Unavailable, CodeNoResponse, nothing,
			list{fault, transfer, all(oldFault, func(x *trial) { x.claim.Idle = 300 })},
			list{nothing, oldFault, laterFault, event(Event{To: 950, Routine: true})}},
		{Timeout, "08006", nothing, list{func(x *trial) { x.run.ClientTimeout = 100 }}, list{func(x *trial) { x.run.RequestTimeout = 100 }}},
		{Timeout, "57014", nothing, list{func(x *trial) { x.run.RequestTimeout = 100 }}, list{nothing}},
		{ExpiredSnapshot, ClaimCode("22023", "the rows may have been removed"), func(x *trial) { x.run.GCTTL = time.Minute },
			list{func(x *trial) { x.claim.To += int64(time.Minute) }, func(x *trial) { x.run.Skewed = true }},
			list{nothing, func(x *trial) { x.claim.To += int64(50 * time.Second) }}},
		{ConnectionLimit, "08001", nothing, list{all(overloaded, crowd)}, list{overloaded, crowd}},
		{DiskError, "53100", nothing, list{event(Event{To: 1000, Disk: true}), all(refusedByRange, event(Event{To: 950, Disk: true}))},
			list{event(Event{To: 1000}), event(Event{To: 950, Disk: true}), all(refusedByRange, event(Event{To: 850, Disk: true}))}},
	} {
		tested = append(tested, c.Excuse)
		judge := func(s setup) checker.Verdict {
			x := &trial{NewLedger(nil), Run{ClientTimeout: 500, RequestTimeout: 500, Failover: 100, Recovery: 200, Cleanup: 10},
				Claim{Code: c.code, Client: "c1", From: 1000, To: 1100}}
			all(c.common, s)(x)
			x.ledger.Claim(x.claim)
			return x.ledger.Judge(x.run)
		}
		for i, s := range c.allowed {
			if v := judge(s); v.Valid != checker.OK || !slices.Equal(v.Counts, []checker.Count{{Name: c.String(), N: 1}}) {
				t.Errorf("%s, allowed case %d: got %s with the uses %v", c.Excuse, i, v.Valid, v.Counts)
			}
		}
		for i, s := range c.refused {
			if v := judge(s); v.Valid != checker.Violation {
				t.Errorf("%s, refused case %d: got %s with the uses %v", c.Excuse, i, v.Valid, v.Counts)
			}
		}
	}
	for e := firstForClaims; e < numExcuses; e++ {
		if !slices.Contains(tested, e) {
			t.Errorf("%s has no test", e)
		}
	}
}

func TestEntriesAreComplete(t *testing.T) {
	for i, e := range table {
		forClaims := Excuse(i) >= firstForClaims
		if e.name == "" || e.reason == "" || e.needs == "" || forClaims != (e.explains != nil) || forClaims == (e.allows != nil) {
			t.Errorf("entry %d (%s) needs a name, a reason, and its evidence in words and as one function", i, e.name)
		}
	}
}
