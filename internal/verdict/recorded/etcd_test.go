package recorded

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// The types of etcd's operations.json.
type (
	etcdValue struct{ Value string }
	etcdKV    struct {
		Key                  string
		Value                etcdValue
		ModRevision, Version int64
		lease                int64
	}
	etcdRange struct {
		Start, End      string
		Limit, Revision int64
		KeysOnly        bool
	}
	etcdResult struct {
		KVs            []etcdKV
		Count, Deleted int64
	}
	etcdPut struct {
		Key     string
		Value   etcdValue
		LeaseID int64
	}
	etcdStep struct {
		Type        string
		Range       etcdRange
		Put, Delete etcdPut
	}
	etcdCondition struct {
		Key                               string
		ExpectedRevision, ExpectedVersion int64
	}
	etcdOp struct {
		ClientID     int `json:"ClientId"`
		Call, Return int64
		Input        struct {
			Type  string
			Range etcdRange
			Txn   struct {
				Conditions                               []etcdCondition
				OperationsOnSuccess, OperationsOnFailure []etcdStep
			}
			LeaseRevoke struct{ LeaseID int64 }
		}
		Output struct {
			Error    string
			Revision int64
			Range    etcdResult
			Txn      struct {
				Failure bool
				Results []etcdResult
			}
		}
	}
)

// etcdModel keeps a full copy of the keys for each revision, and shares no logic with the check.
type etcdModel []map[string]etcdKV

func (m etcdModel) scan(keys map[string]etcdKV, r etcdRange) (out etcdResult) {
	if r.Revision > 0 {
		keys = m[r.Revision]
	}
	for _, name := range slices.Sorted(maps.Keys(keys)) {
		if kv := keys[name]; name == r.Start || name > r.Start && name < r.End {
			if r.KeysOnly {
				kv.Value = etcdValue{}
			}
			if out.Count++; r.Limit == 0 || out.Count <= r.Limit {
				out.KVs = append(out.KVs, kv)
			}
		}
	}
	return out
}

func (m *etcdModel) apply(op *etcdOp) {
	keys, next := maps.Clone((*m)[len(*m)-1]), int64(len(*m))
	in, out := &op.Input, &op.Output
	out.Range = m.scan(keys, in.Range)
	maps.DeleteFunc(keys, func(_ string, kv etcdKV) bool { return kv.lease != 0 && kv.lease == in.LeaseRevoke.LeaseID })
	steps := in.Txn.OperationsOnSuccess
	for _, c := range in.Txn.Conditions {
		if kv := keys[c.Key]; c.ExpectedVersion > 0 && kv.Version != c.ExpectedVersion || c.ExpectedVersion == 0 && kv.ModRevision != c.ExpectedRevision {
			out.Txn.Failure, steps = true, in.Txn.OperationsOnFailure
		}
	}
	for _, step := range steps {
		result := m.scan(keys, step.Range)
		if p := step.Put; p.Key != "" {
			keys[p.Key] = etcdKV{p.Key, p.Value, next, keys[p.Key].Version + 1, p.LeaseID}
		} else if _, found := keys[step.Delete.Key]; found {
			result.Deleted = 1
			delete(keys, step.Delete.Key)
		}
		out.Txn.Results = append(out.Txn.Results, result)
	}
	if !maps.Equal(keys, (*m)[next-1]) {
		*m = append(*m, keys)
	}
	out.Revision = int64(len(*m) - 1)
}

// etcdOps draws the operations of a correct store. If lossy is set, some of them have no response.
func etcdOps(t *rapid.T, lossy bool) []*etcdOp {
	m, names := etcdModel{nil, {}}, []string{"a", "b", "c"}
	draw := func(n int) int64 { return int64(rapid.IntRange(0, n-1).Draw(t, "")) }
	scan := func() etcdRange {
		return etcdRange{Start: names[draw(3)], End: []string{"", "d"}[draw(2)], Limit: draw(3), KeysOnly: draw(4) == 0}
	}
	var ops []*etcdOp
	for i, lease := int64(0), int64(1); i < 25; i++ {
		op := &etcdOp{ClientID: int(i), Call: 10 * i, Return: 10*i + 5}
		in := &op.Input
		switch in.Type = []string{"range", "txn", "txn", "txn", "txn", "leaseRevoke"}[draw(6)]; in.Type {
		case "range":
			in.Range = scan()
			in.Range.Revision = draw(len(m)) * draw(2)
		case "leaseRevoke":
			in.LeaseRevoke.LeaseID = lease
			lease++
		default:
			for _, name := range names[draw(3):] {
				step := etcdStep{Type: "put-operation", Put: etcdPut{name, etcdValue{fmt.Sprint(name, i)}, lease * (draw(4) / 3)}}
				in.Txn.OperationsOnSuccess = append(in.Txn.OperationsOnSuccess,
					[]etcdStep{step, step, {Type: "delete-operation", Delete: etcdPut{Key: name}}, {Type: "range-operation", Range: scan()}}[draw(4)])
			}
			kv := m[max(1, len(m)-1-int(draw(2)))][names[draw(3)]]
			key := names[max(0, slices.Index(names, kv.Key))]
			in.Txn.Conditions = [][]etcdCondition{nil, {{key, kv.ModRevision, 0}}, {{key, 0, kv.Version}}}[draw(3)]
			in.Txn.OperationsOnFailure = []etcdStep{{Type: "range-operation", Range: scan()}}
		}
		lost := lossy && draw(4) == 0
		if !lost || draw(2) == 0 {
			m.apply(op)
		}
		if lost {
			op.Output = etcdOp{}.Output
			op.Output.Error = "timeout"
		}
		ops = append(ops, op)
	}
	return ops
}

func etcdText(ops []*etcdOp) []byte {
	var b bytes.Buffer
	for _, op := range ops {
		_ = json.NewEncoder(&b).Encode(op) // these types have no value that fails
	}
	return b.Bytes()
}

func judgeEtcdOps(ops []*etcdOp) []checker.Verdict {
	return judgeEtcdStore(must(history.ReadAs(etcdText(ops), history.Operations, history.Registers)), Options{})
}

func TestCorrectEtcdAgreesWithItsRevisions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		if vs := judgeEtcdOps(etcdOps(t, true)); vs != nil && vs[0].Valid != checker.OK {
			t.Fatal(vs)
		}
	})
}

// Without lost responses and leases, each result follows from the revisions.
func TestEachWrongResultOfEtcdIsFound(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ops := etcdOps(t, false)
		ops = ops[:slices.IndexFunc(append(ops, nil), func(op *etcdOp) bool { return op == nil || op.Input.Type == "leaseRevoke" })]
		var corruptions []func()
		for _, op := range ops {
			r := &op.Output.Range
			if txn := &op.Output.Txn; op.Input.Txn.Conditions != nil && !txn.Failure && !slices.ContainsFunc(op.Input.Txn.OperationsOnSuccess, func(s etcdStep) bool { return s.Type != "range-operation" }) {
				corruptions = append(corruptions, func() { txn.Failure, op.Input.Txn.OperationsOnFailure = true, nil })
			}
			if op.Input.Type == "range" && len(r.KVs) > 0 {
				corruptions = append(corruptions, func() { r.Count++ }, func() { r.KVs[0].ModRevision-- }, func() { r.KVs[0].Version++ }, func() { r.KVs = r.KVs[1:] })
				if !op.Input.Range.KeysOnly {
					corruptions = append(corruptions, func() { r.KVs[0].Value.Value += "!" })
				}
			}
		}
		if corruptions == nil {
			return
		}
		rapid.SampledFrom(corruptions).Draw(t, "corruption")()
		if vs := judgeEtcdOps(ops); vs[0].Valid != checker.Violation {
			t.Fatalf("%v\n%s", vs, etcdText(ops))
		}
	})
}

func TestEtcdReportIsOneHistory(t *testing.T) {
	ops, dir := rapid.Custom(func(t *rapid.T) []*etcdOp { return etcdOps(t, false) }).Example(1), t.TempDir()
	file := ""
	for i, part := range [][]*etcdOp{ops[10:], ops[:10]} {
		file = filepath.Join(dir, fmt.Sprint("client-", i), etcdFile)
		if err := os.Mkdir(filepath.Dir(file), 0o777); err != nil || os.WriteFile(file, etcdText(part), 0o666) != nil {
			t.Fatal("cannot write", file)
		}
	}
	vs := must(must(Find("cas-register")).Judge(must(Open(dir, nil, "", history.Registers)).History, Options{Partial: true, HasMinReadBack: true}))
	if checker.Worst(vs...) != checker.OK || !strings.Contains(fmt.Sprint(vs), "25 responses agree") {
		t.Error(vs)
	}
	if _, err := Open(file, nil, "", history.Registers); err == nil || !strings.Contains(err.Error(), "name the folder") {
		t.Errorf("the file of one client: %v", err)
	}
}
