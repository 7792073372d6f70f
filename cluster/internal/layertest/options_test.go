package layertest

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"simulacrum/db/batcheval"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/storage"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// restartingEngine opens a store after each round, so that a few rounds draw many options.
type restartingEngine struct{ Engine }

func (x *restartingEngine) Round(t env.Task, e env.Env, rng *rand.Rand) (int, error) {
	calls, err := x.Engine.Round(t, e, rng)
	if err == nil {
		x.reopen()
	}
	return calls, x.err
}

func TestEngineDrawsEveryOption(t *testing.T) {
	soak.Slow(t)
	r := newInputRecorder(t)
	r.expectOptionTypes("storage")
	for _, k := range storage.Knobs() {
		r.expect(k.Name)
	}
	r.run(&restartingEngine{}, 80)
	r.check(nil)
	for _, p := range append(storage.HookProbes(), rules.EncryptedDiskOpened, rules.KeyRotated) {
		if !r.probes[p] {
			t.Errorf("no round has reached %q", p)
		}
	}
}

func TestScenarioKnobsOverrideDrawnOnes(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1, Knobs: map[string]int64{encryptionKnob: 0}})
	defer s.Close()
	e := &storeEnv{knobs: map[string]int64{encryptionKnob: 1, storage.WatermarkKnob: 1}}
	e.Env = &diskEnv{Proc: s.Machine("n1", sim.MachineConfig{}).Start("test")}
	if got, want := e.String(), "storage.watermark = 1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMVCCDrawsEveryOption(t *testing.T) {
	r := newInputRecorder(t)
	r.expectOptionTypes("mvcc")
	r.run(&MVCC{}, 30)
	r.check(exclusions{
		"MVCC does not act on them": "RowRef.IfUnchanged LockUpdate.Span Span.Key Span.EndKey TxnMeta.Key TxnMeta.Priority Txn.Name Txn.Status " +
			"Txn.CommitWait Txn.DeadlockTimeout Txn.InFlight Txn.LockSpans Txn.Observed Txn.ReadTSFixed",
		"no read asks for it":                          "LockIntent",
		"each writer needs them":                       "Writer.Batch Writer.Reader",
		"the scenario evaluation commits in one phase": "Writer.OnePhaseTxn",
		"they are results":                             "Writer.Stats Writer.Written",
	})
}

// lateCopy names a copy that arrives after an event. Reads and writes have one name each.
func lateCopy(m kv.Method, event eventKind) string {
	request := m.String()
	if m.Intents() {
		request = "a write"
	} else if m.ReadsOnly() {
		request = "a read"
	}
	return fmt.Sprintf("a copy of %s after a %s", request, event)
}

// expectEveryMethod expects each method to succeed, and late copies after each kind of event.
func expectEveryMethod(r *inputRecorder) {
	for m := range kv.Method(255) {
		if (m.Reads() || m.Writes()) && !m.Admin() {
			r.expect(m.String())
		}
	}
	for _, m := range []kv.Method{kv.Get, kv.Put, kv.EndTxn, kv.HeartbeatTxn, kv.PushTxn, kv.ResolveIntent} {
		for _, event := range []eventKind{retryEvent, stagingEvent, commitEvent, abortEvent, leaseEvent, fenceEvent} {
			r.expect(lateCopy(m, event))
		}
	}
}

func TestEvaluationDrawsEveryOption(t *testing.T) {
	soak.Slow(t)
	r := newInputRecorder(t)
	r.expectOptionTypes("batcheval")
	expectEveryMethod(r)
	r.expect("a timestamp ahead of all clocks")
	r.onStruct = func(v reflect.Value) {
		if in, ok := reflect.TypeAssert[batcheval.Input](v); ok && in.Txn != nil && !in.Waited {
			r.record("a timestamp ahead of all clocks", fmt.Sprint(in.Began.Add(evalMaxOffset).Less(in.Txn.WriteTS)))
		}
	}
	r.run(&Evaluation{
		tamper: func(ba *kv.BatchRequest, _ *batcheval.Result) {
			for _, q := range ba.Requests {
				r.drawn[q.Method().String()] = true
			}
		},
		onLateCopy: func(event eventKind, ba *kv.BatchRequest) {
			for _, q := range ba.Requests {
				r.drawn[lateCopy(q.Method(), event)] = true
			}
		},
	}, 80)
	r.check(exclusions{
		"only gateways and replicas act on them": "Header.AsyncConsensus Header.CanRenewDeadline Header.Deadline Header.Gateway Header.ID " +
			"BatchRequest.ProxyTo Header.Patient Header.RangeID Header.RecordFirst Txn.CommitWait Txn.Name",
		"they need a sequencer, which the scenario coordinator has": "Input.Ticket QueryWaiters Header.LockTimeout Header.Waited Txn.DeadlockTimeout " +
			"PushTxnRequest.DetectsDeadlocks PushTxnRequest.PusherIsActive PushTxnRequest.WaitsAt QueryTxnRequest.KnownWaiting QueryTxnRequest.WaitForUpdate",
		"the model has one range; the scenario replication changes ranges": "GCRequest.Key GCRequest.EndKey SequencedWrite.Key",
		"they matter to triggers that succeed, as in the scenario replication": "MergeTrigger.Subsumed RangeDescriptor.NextReplicaID RangeDescriptor.Replicas " +
			"ReplicaDescriptor.NodeID ReplicaDescriptor.ReplicaID ReplicaDescriptor.StoreID ReplicaDescriptor.Type Learner NonVoter VoterDemoting VoterIncoming VoterOutgoing",
		"not modelled; the scenario mvcc checks the history of rows": "GetRequest.Row",
		"not modelled; the scenario mvcc settles writes":             "Header.Settled",
		"not modelled; the workload sequence uses counters":          "Input.Counters Counter",
		"only records and responses have them":                       "Txn.InFlight Txn.LockSpans KeyValue.Timestamp LockIntent",
		"each input needs it":                                        "Input.Batch",
	})
}

// TestConcurrency runs the models, and checks that they draw every option.
func TestConcurrency(t *testing.T) {
	soak.Slow(t)
	r := newInputRecorder(t)
	r.expectOptionTypes("concurrency")
	r.run(Concurrency{}, 150)
	r.check(exclusions{
		"each sequencer needs them":                                     "Config.Clock Config.Env Config.Transactions Config.Tunables TxnMeta.Key",
		"the checks of the cache and the wait queue pass them directly": "Tunables.Cache Tunables.SummaryBytes Tunables.Expiration Request.Push Request.Query Txn.LastHeartbeat",
		"pushes move the locks around one read timestamp instead":       "Request.ReadTS Request.Snapshot Txn.ReadTS Txn.GlobalLimit TxnMeta.WriteTS",
		"they need pushes and queries that return, as in a cluster":     "Config.Lags Tunables.QueryWait Txn.DeadlockTimeout",
		"they leave the decision about a lock to evaluation":            "Request.Moot WaitCommitted WaitProvisional WaitSkip",
		"only pending transactions read and write":                      "Txn.Status Staging Committed Aborted",
		"the sequencer does not act on them":                            "Txn.CommitWait Txn.InFlight Txn.LockSpans Txn.Name Txn.Observed Txn.ReadTSFixed",
	})
}
