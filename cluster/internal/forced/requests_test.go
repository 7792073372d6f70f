package forced

import (
	"slices"
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/rpc"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// bench has two nodes on one Network. Their attempts get a prepared response.
type bench struct {
	network        Network
	machine        *sim.Machine // of the gateway
	gateway, other *sender
	task           env.Task
	response       *kv.BatchResponse
	puts           []kv.NodeID // at which a Put has arrived
}

func runBench(t *testing.T, fn func(*bench)) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	b := &bench{machine: s.Machine("n1", sim.MachineConfig{}), response: &kv.BatchResponse{}}
	newSender := func(m *sim.Machine) *sender {
		x := &sender{network: &b.network}
		x.intercept(m.Start("server"), s.Rand(m.Name()), b.serve)
		return x
	}
	b.gateway, b.other = newSender(b.machine), newSender(s.Machine("n2", sim.MachineConfig{}))
	task := b.other.p.Go("test", func(task env.Task) {
		b.task = task
		fn(b)
	})
	s.RunUntil(sim.Time(time.Minute))
	if !task.Done() {
		t.Error("the test has not finished")
	}
}

func (b *bench) serve(_ env.Task, to kv.NodeID, ba *kv.BatchRequest, _ time.Duration) (*kv.BatchResponse, error) {
	if ba.Requests[0].Method() == kv.Put {
		b.puts = append(b.puts, to)
	}
	return b.response, nil
}

// putWith sends a Put through the gateway while a path is forced.
func (b *bench) putWith(path env.Probe, txn *kv.Txn) error {
	defer b.machine.Buggify(path, 1_000_000).Heal()
	_, err := b.gateway.attempt(b.task, 1, batchOf(txn, &kv.PutRequest{Key: keys.Key("k")}), time.Second)
	return err
}

// exchange has the other node send a batch, and waits for the copies that its response releases.
func (b *bench) exchange(ba *kv.BatchRequest, br *kv.BatchResponse) {
	b.response = br
	_, _ = b.other.attempt(b.task, 1, ba, time.Second)
	_ = b.task.Sleep(time.Millisecond)
}

func batchOf(txn *kv.Txn, q kv.Request) *kv.BatchRequest {
	return &kv.BatchRequest{Header: kv.Header{Txn: txn, RangeID: 7}, Requests: []kv.Request{q}}
}

func testTxn(changes ...func(*kv.Txn)) *kv.Txn {
	txn := kv.NewTxn(kv.TxnID{1}, "", 1, hlc.Timestamp{Wall: 1}, hlc.Timestamp{Wall: 1})
	for _, change := range changes {
		change(txn)
	}
	return txn
}

func TestCopyArrivesOnceAtItsMoment(t *testing.T) {
	txn, get, ok := testTxn(), &kv.GetRequest{}, &kv.BatchResponse{}
	after := func(change func(*kv.Txn)) *kv.BatchRequest { return batchOf(testTxn(change), get) }
	answer := func(r kv.Response) *kv.BatchResponse { return &kv.BatchResponse{Responses: []kv.Response{r}} }
	status := func(s kv.TxnStatus) *kv.BatchResponse { return &kv.BatchResponse{Txn: &kv.Txn{Status: s}} }
	end, push := batchOf(txn, &kv.EndTxnRequest{}), batchOf(nil, &kv.PushTxnRequest{Pushee: txn.TxnMeta})
	record := []kv.GCKey{{Key: keys.TxnRecordKey(keys.Key("k"), txn.ID)}}
	for i, c := range []struct {
		moment moments
		ba     *kv.BatchRequest
		br     *kv.BatchResponse
	}{
		{afterNextBatch, batchOf(txn, get), ok},
		{afterError, end, kv.ErrorResponse(kv.RetryError(kv.RetrySerializable, ""))},
		{afterRestart, after(func(x *kv.Txn) { x.Epoch++ }), ok},
		{afterRestart, after(func(x *kv.Txn) { x.MinTS.Wall++ }), ok},
		{afterRefresh, after(func(x *kv.Txn) { x.ReadTS.Wall++ }), ok},
		{afterSavepointRollback, after(func(x *kv.Txn) { x.IgnoredSeqs = []kv.SeqRange{{Start: 1, End: 1}} }), ok},
		{afterPush, push, answer(&kv.PushTxnResponse{})},
		{afterProof, batchOf(nil, &kv.QueryIntentRequest{Txn: txn.TxnMeta}), answer(&kv.QueryIntentResponse{})},
		{afterStaging, end, status(kv.Staging)},
		{afterCommit, end, status(kv.Committed)},
		{afterCommit, batchOf(nil, &kv.RecoverTxnRequest{Txn: txn.TxnMeta}), answer(&kv.RecoverTxnResponse{Recovered: kv.Txn{Status: kv.Committed}})},
		{afterAbort, push, answer(&kv.PushTxnResponse{Pushee: kv.Txn{Status: kv.Aborted}})},
		{afterResolution, batchOf(nil, &kv.ResolveIntentRequest{Txn: txn.TxnMeta}), answer(&kv.ResolveIntentResponse{})},
		{afterRecordRemoval, batchOf(nil, &kv.GCRequest{Keys: record}), answer(&kv.GCResponse{})},
	} {
		runBench(t, func(b *bench) {
			_ = b.putWith(kvclient.BuggifyLateCopy, txn)
			b.network.delayed[0].moments = c.moment
			b.exchange(after(func(x *kv.Txn) { x.ID[0]++ }), c.br)
			b.exchange(batchOf(nil, &kv.QueryTxnRequest{Txn: txn.TxnMeta}), ok)
			before := len(b.puts)
			b.exchange(c.ba, c.br)
			at := len(b.puts)
			b.exchange(c.ba, c.br)
			_ = b.task.Sleep(maxAge)
			if before != 1 || at != 2 || len(b.puts) != 2 {
				t.Errorf("case %d: %d arrivals before the moment, %d at it and %d in all, want 1, 2 and 2", i, before, at, len(b.puts))
			}
		})
	}
}

func TestCopyOutlivesSenderAndReachesNewLeaseholder(t *testing.T) {
	runBench(t, func(b *bench) {
		_ = b.putWith(kvclient.BuggifyLateCopy, testTxn())
		b.network.delayed[0].moments = afterLeaseChange
		b.machine.Kill("crash")
		b.other.leaseAcquired(8, 3)
		b.other.leaseAcquired(7, 2)
		_ = b.task.Sleep(maxAge)
		if !slices.Equal(b.puts, []kv.NodeID{1, 2}) {
			t.Errorf("the write has arrived at the nodes %v, want 1 and 2", b.puts)
		}
	})
}

func TestWriteWithoutTransactionArrivesOnce(t *testing.T) {
	for _, path := range []env.Probe{kvclient.BuggifyLateCopy, kvclient.BuggifyLateRequest} {
		runBench(t, func(b *bench) {
			_ = b.putWith(path, nil)
			b.other.leaseAcquired(7, 2)
			_ = b.task.Sleep(maxAge)
			if len(b.puts) != 1 {
				t.Errorf("%s: the write has arrived %d times", path, len(b.puts))
			}
		})
	}
}

// A router that saw only these responses would take a commit for failed, which its copy may complete.
func TestCopyOfFailedWriteBreaksConnection(t *testing.T) {
	for _, br := range []*kv.BatchResponse{
		kv.ErrorResponse(kv.Errorf(kv.ConditionFailed, "")),
		{Txn: testTxn(func(x *kv.Txn) { x.WriteTS.Wall++ })},
	} {
		runBench(t, func(b *bench) {
			b.response = br
			if err := b.putWith(kvclient.BuggifyLateCopy, testTxn()); err == nil || !rpc.MaybeSent(err) {
				t.Errorf("the attempt returns %v, want an unknown outcome", err)
			}
		})
	}
}
