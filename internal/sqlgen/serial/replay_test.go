package serial

import (
	"strings"
	"testing"

	"simulacrum/checker/history"
)

// register is a reference with one value. "SET x" writes it, "GET" reads it, and "NEED x" fails
// with 23505 unless it is x.
type register struct{ value, saved string }

func (r *register) Close() error { return nil }

func (r *register) Exec(sql string) (Result, error) {
	switch verb, arg, _ := strings.Cut(sql, " "); {
	case verb == "BEGIN":
		r.saved = r.value
	case verb == "ROLLBACK":
		r.value = r.saved
	case verb == "SET":
		r.value = arg
	case verb == "GET":
		return Result{Rows: [][]string{{r.value}}}, nil
	case verb == "NEED" && arg != r.value:
		return Result{Code: "23505"}, nil
	}
	return Result{}, nil
}

func at(wall int64) history.Timestamp { return history.Timestamp{Wall: wall} }

func txn(time int64, sql string, res *Result) *Txn {
	s := Statement{SQL: sql, ExactErrors: true, Writes: sql != "GET"}
	x := &Txn{Invoked: time, Returned: time + 1, Implicit: true, Steps: []Step{{Statement: s, Result: res}}}
	if res == nil || !res.Failed() {
		if x.Commit = at(time); s.Writes {
			x.Sequence = time
		}
	}
	return x
}

func set(time int64, value string) *Txn { return txn(time, "SET "+value, &Result{}) }
func get(time int64, value string) *Txn { return txn(time, "GET", &Result{Rows: [][]string{{value}}}) }
func duplicate(time int64, value string) *Txn {
	return txn(time, "NEED "+value, &Result{Code: "23505"})
}

func with(x *Txn, edit func(*Txn)) *Txn {
	edit(x)
	return x
}

func job(start, visible int64, value string) *Txn {
	return with(set(start, value), func(x *Txn) {
		x.Job, x.Returned = &Job{Visible: at(visible), End: at(visible), Adopted: visible + 1}, visible+1
		x.Steps[0].Change = &Change{Names: []string{"a"}, Transient: []string{"23"}, Modeled: visible + 1}
	})
}

func TestReplay(t *testing.T) {
	for _, c := range []struct {
		name     string
		txns     []*Txn
		mismatch bool
	}{
		{"timestamp order", []*Txn{get(30, "b"), set(20, "b"), set(10, "a")}, false},
		{"stale read", []*Txn{set(10, "a"), set(20, "b"), get(30, "a")}, true},
		{"a reader follows a writer at its timestamp", []*Txn{get(10, "a"), set(10, "a")}, false},
		{"tied writers in commit order", []*Txn{with(set(10, "b"), func(x *Txn) { x.Sequence++ }), set(10, "a"), get(20, "b")}, false},
		{"commit with a lost answer", []*Txn{txn(10, "SET a", nil), get(20, "a")}, false},
		{"undone write is visible", []*Txn{with(set(10, "a"), func(x *Txn) { x.Steps[0].Undone = true }), get(20, "a")}, true},
		{"error in a concurrent state", []*Txn{set(10, "a"), set(20, "b"), with(duplicate(15, "a"), func(x *Txn) { x.Returned = 25 })}, false},
		{"error in no concurrent state", []*Txn{set(10, "a"), duplicate(15, "a"), set(20, "b")}, true},
		{"job applies when it is visible", []*Txn{set(10, "a"), job(20, 40, "b"), get(30, "a"), get(50, "b")}, false},
		{"transient error during a job", []*Txn{set(10, "a"), job(20, 40, "a"), duplicate(30, "a")}, false},
		{"transient error after a job", []*Txn{set(10, "a"), job(20, 40, "a"), duplicate(50, "a")}, true},
	} {
		r, err := Replay(&Log{Txns: c.txns}, &Reference{Open: func() (Session, error) { return &register{}, nil }})
		if err != nil || (r.Mismatch != nil) != c.mismatch || r.Abandoned != "" {
			t.Errorf("%s: %+v, %v", c.name, r, err)
		}
	}
}

func TestDataErrorNeedsExcuse(t *testing.T) {
	for sql, mismatch := range map[string]bool{"SELECT 1 / a FROM t WHERE b": false, "SELECT 1 / a FROM t": true} {
		x := txn(10, sql, &Result{Code: "22012"})
		x.Steps[0].ExactErrors = false
		r, err := Replay(&Log{Txns: []*Txn{x}}, &Reference{Open: func() (Session, error) { return &register{}, nil }})
		if err != nil || (r.Mismatch != nil) != mismatch {
			t.Errorf("%s: %+v, %v", sql, r, err)
		}
	}
}
