package adversary

import (
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// checkCovered fails for a name that is neither generated nor listed under a reason.
func checkCovered(t *testing.T, name string, generated bool, reasons map[string]string) {
	t.Helper()
	for _, names := range reasons {
		generated = generated || slices.Contains(strings.Fields(names), name)
	}
	if !generated {
		t.Errorf("%s has no generator: add one, or a reason to this test", name)
	}
}

func TestClientsCallEveryMethod(t *testing.T) {
	source, err := os.ReadFile("client.go")
	if err != nil {
		t.Fatal(err)
	}
	handle := reflect.TypeFor[*kv.TxnHandle]()
	for i := range handle.NumMethod() {
		name := handle.Method(i).Name
		checkCovered(t, name, strings.Contains(string(source), "tx."+name+"("), map[string]string{
			"they only build a batch": "Get GetLocked Put CPut CPutAbsent InitPut Inc Del DelRange Scan ScanLocked ReverseScan Commit SetWaitPolicy Along EndWithRead",
			"they serve SQL sessions": "BeforeCommit OnCommit Room SaveStep WaitsFor",
			"range changes call it":   "CommitTrigger",
		})
	}
}

func TestClientsSendEveryRequest(t *testing.T) {
	x := &Test{rng: rand.New(rand.NewPCG(1, 1)), round: round{keys: testKeys()}}
	for m := kv.Get; m.String() != "Unknown"; m++ {
		generated := slices.ContainsFunc(requestKinds(), func(k weighted[requestKind]) bool { return k.choice(x, x.drawKey()).Method() == m })
		checkCovered(t, m.String(), generated, map[string]string{
			"coordinators and waiters send them": "Refresh RefreshRange QueryIntent QueryTxn PushTxn RecoverTxn HeartbeatTxn EndTxn ResolveIntent ResolveIntentRange QueryWaiters",
			"moves have their effects":           "TransferLease RequestLease TruncateLog AdminSplit AdminMerge AdminChangeReplicas GC RangeStats Subsume",
			"they bypass transactions, for SQL":  "ClearRange Counter Backfill",
		})
	}
}

func TestNamedHooksExist(t *testing.T) {
	for _, hook := range []env.Probe{abandonLease, missChange, appendMessage, snapshotMessage} {
		if !slices.Contains(hooks(""), hook) {
			t.Errorf("the database has no probe %q", hook)
		}
	}
}
