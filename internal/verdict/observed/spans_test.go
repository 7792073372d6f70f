package observed

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// serial draws transactions that run one after the other, each at the next timestamp, and read spans of a few keys.
func serial(t *rapid.T) []Txn {
	keys := []string{"a", "b", "c", "d", "e", "f"}
	type value struct {
		ts history.Timestamp
		is bool
	}
	store := map[string]value{}
	var out []Txn
	for i := range rapid.IntRange(2, 12).Draw(t, "transactions") {
		ts := history.Timestamp{Wall: int64(100 + i)}
		x := Txn{Client: fmt.Sprintf("c%d", i%3), Begin: int64(10 * i), End: int64(10*i + 9), TS: ts}
		own := map[string]bool{}
		for range rapid.IntRange(1, 5).Draw(t, "steps") {
			k := rapid.IntRange(0, len(keys)-1).Draw(t, "key")
			if rapid.Bool().Draw(t, "writes") {
				x.Writes = append(x.Writes, Write{Key: keys[k], Delete: rapid.Bool().Draw(t, "deletes"), Undone: rapid.IntRange(0, 4).Draw(t, "undone") == 0})
				own[keys[k]] = true
				continue
			}
			r := Read{Key: keys[k], End: "~", After: int32(len(x.Writes))}
			if to := rapid.IntRange(k, len(keys)).Draw(t, "to"); to < len(keys) {
				r.End = keys[to]
			}
			for _, key := range keys {
				if v := store[key]; v.is && key >= r.Key && key < r.End && !own[key] {
					r.Rows = append(r.Rows, Row{Key: key, TS: v.ts})
				}
			}
			x.Reads = append(x.Reads, r)
		}
		for _, w := range final(&x) {
			store[w.Key] = value{ts, !w.Delete}
		}
		out = append(out, x)
	}
	return out
}

// TestSpans claims that what serial transactions find in spans is never flagged, and that one row that is missing among it always is.
func TestSpans(t *testing.T) {
	soak.Slow(t)
	phantoms := 0
	rapid.Check(t, func(t *rapid.T) {
		txns := serial(t)
		if v, h := Judge(txns, Options{}); v.Valid != checker.OK {
			t.Fatalf("%s\n%s", v, ops(h))
		}
		for i := range txns {
			for a := range txns[i].Reads {
				r := &txns[i].Reads[a]
				if len(r.Rows) == 0 {
					continue
				}
				whole := r.Rows
				lost := rapid.IntRange(0, len(whole)-1).Draw(t, "lost")
				r.Rows = slices.Delete(slices.Clone(whole), lost, lost+1)
				v, _ := Judge(txns, Options{})
				if v.Valid != checker.Violation {
					t.Fatalf("T%d does not find %s in [%s, %s), and passes", i, whole[lost].Key, r.Key, r.End)
				}
				phantoms++
				r.Some = true // as SKIP LOCKED
				if v, _ := Judge(txns, Options{}); v.Valid != checker.OK {
					t.Fatalf("a read that may leave out keys is flagged: %s", v)
				}
				r.Some, r.Rows = false, whole
			}
		}
	})
	if phantoms == 0 {
		t.Error("no span had rows")
	}
}

// TestWriteSkew claims that two transactions that each insert where they found nothing are named and explained, with their statements.
func TestWriteSkew(t *testing.T) {
	at := func(n int64) history.Timestamp { return history.Timestamp{Wall: n} }
	txns := []Txn{
		{Client: "c1", Begin: 0, End: 50, TS: at(20), Text: statements{"SELECT * FROM shifts", "INSERT INTO shifts VALUES ('ann')"}, Reads: []Read{{Key: "s/", End: "s0"}}, Writes: []Write{{Key: "s/ann"}}},
		{Client: "c2", Begin: 0, End: 50, TS: at(21), Text: statements{"SELECT * FROM shifts", "INSERT INTO shifts VALUES ('bob')"}, Reads: []Read{{Key: "s/", End: "s0"}}, Writes: []Write{{Key: "s/bob"}}},
		{Client: "c3", Begin: 60, End: 70, TS: at(30), Reads: []Read{{Key: "s/", End: "s0", Rows: []Row{{Key: "s/ann", TS: at(20)}, {Key: "s/bob", TS: at(21)}}}}},
	}
	v, _ := Judge(txns, Options{})
	if v.Valid != checker.Violation || !strings.Contains(v.Summary, "G2-item") || len(v.Details) == 0 || !strings.Contains(v.Details[0], "INSERT INTO shifts VALUES ('ann')") {
		t.Errorf("%s", v)
	}
	txns[1].Reads[0].Rows = []Row{{Key: "s/ann", TS: at(20)}}
	if v, _ := Judge(txns, Options{}); v.Valid != checker.OK {
		t.Errorf("%s", v)
	}
}

// TestUnknownOutcome claims that a transaction whose client was not told counts once its write is seen, whole, and never before.
func TestUnknownOutcome(t *testing.T) {
	at := func(n int64) history.Timestamp { return history.Timestamp{Wall: n} }
	txns := []Txn{
		{Client: "c1", Begin: 0, End: history.Never, Writes: []Write{{Key: "a"}, {Key: "b"}}},
		{Client: "c2", Begin: 10, End: 20, TS: at(5), Reads: []Read{{Key: "a", Rows: []Row{{Key: "a", Absent: true}}}}, Writes: []Write{{Key: "c"}}},
		{Client: "c2", Begin: 30, End: 40, TS: at(8), Reads: []Read{{Key: "a", End: "c", Rows: []Row{{Key: "a", TS: at(7)}, {Key: "b", TS: at(7)}}}}},
	}
	if v, _ := Judge(txns, Options{}); v.Valid != checker.OK || v.Count("outcomes that reads told") != 1 {
		t.Errorf("%s", v)
	}
	txns[2].Reads[0].Rows = txns[2].Reads[0].Rows[:1]
	if v, _ := Judge(txns, Options{}); v.Valid != checker.Violation {
		t.Errorf("half of a transaction is seen, and passes: %s", v)
	}
	// If it had deleted b, that would explain it.
	txns[0].Writes = []Write{{Key: "b", Delete: true}}
	txns = append(txns, Txn{Client: "c3", Begin: 0, End: 5, TS: at(3), Writes: []Write{{Key: "a"}, {Key: "b"}}})
	txns[1].Reads, txns[2].Reads[0].Rows[0].TS = nil, at(3)
	if v, _ := Judge(txns, Options{}); v.Valid != checker.OK {
		t.Errorf("an unknown transaction may have deleted a key: %s", v)
	}
	txns[0].Writes[0].Delete = false
	if v, _ := Judge(txns, Options{}); v.Valid != checker.Violation {
		t.Errorf("an unknown transaction explains the absence of what it wrote: %s", v)
	}
	txns = txns[:2]
	txns[0].Writes = []Write{{Key: "a"}, {Key: "b"}}
	if v, _ := Judge(txns, Options{}); v.Valid != checker.OK || v.Count("unknown outcomes") != 1 {
		t.Errorf("%s", v)
	}
}

// statements are the text of a transaction.
type statements []string

func (s statements) String() string { return strings.Join(s, "; ") }

// TestReaderIsNoWriter claims that a version whose writer was not observed is not taken for that of a transaction which has read it, even if no other of
// unknown outcome wrote its key.
func TestReaderIsNoWriter(t *testing.T) {
	row := []Row{{Key: "a", TS: history.Timestamp{Wall: 5}}}
	v, _ := Judge([]Txn{
		{Client: "c1", Gateway: "n1/1", Begin: 10, End: history.Never, Reads: []Read{{Key: "a", Rows: row}}, Writes: []Write{{Key: "a"}}},
		{Client: "c2", Gateway: "n2/1", Begin: 20, End: 30, TS: history.Timestamp{Wall: 25}, Reads: []Read{{Key: "a", Rows: row}}},
	}, Options{})
	if v.Valid != checker.OK {
		t.Errorf("%s", v)
	}
}
