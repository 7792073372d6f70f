package program

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// The models watch and lease judge with the scenario's grace and drift, and say what they cannot read.
func TestChecks(t *testing.T) {
	const held = `{"id":0,"client":"c1","call":0,"return":1,"outcome":"ok","actions":[{"f":"w","key":"leases","arg":1,"result":2000}]}
{"id":1,"client":"c1","call":2,"return":3,"outcome":"ok","actions":[{"f":"add","key":"keys","arg":[1,7]}]}
`
	const early = held + `{"id":2,"client":"c1","call":4,"return":1900000000,"outcome":"ok","actions":[{"f":"r","key":"keys","result":[]}]}`
	const late = held + `{"id":2,"client":"c1","call":4000000000,"return":4000000001,"outcome":"ok","actions":[{"f":"r","key":"keys","result":[7]}]}`
	const unsent = `{"id":0,"client":"c1","call":0,"return":1,"outcome":"ok","actions":[{"f":"w","key":"k","arg":1,"result":2}]}
{"id":1,"client":"c2","call":0,"return":2000000000,"outcome":"fail","actions":[{"f":"r","key":"k","arg":0}]}`
	for _, c := range []struct {
		checks  Checks
		history string
		want    checker.Valid
	}{
		{Checks{Model: "lease"}, early, checker.Vacuous},
		{Checks{Model: "lease", Drift: "5.3%"}, early, checker.Vacuous},
		{Checks{Model: "lease", Drift: "5.2%"}, early, checker.Violation},
		{Checks{Model: "lease"}, late, checker.Vacuous},
		{Checks{Model: "lease", Grace: "1s"}, late, checker.Violation},
		{Checks{Model: "watch"}, unsent, checker.Vacuous},
		{Checks{Model: "watch", Grace: "1s"}, unsent, checker.Violation},
		{Checks{Model: "watch"}, early, checker.Unknown},
	} {
		judge, err := c.checks.judge()
		if err != nil {
			t.Fatal(err)
		}
		h, err := history.ReadJSONL(strings.NewReader(c.history))
		if err != nil {
			t.Fatal(err)
		}
		if vs := judge(h); checker.Worst(vs...) != c.want {
			t.Errorf("%+v: %v, not %v", c.checks, vs, c.want)
		}
	}
}

func TestRows(t *testing.T) {
	v, err := value([]byte(`{"rows": [["a", [2, 3]], ["b", 4], ["c", null]]}`))
	want := []history.Row{{Key: "a", Value: history.List(2, 3)}, {Key: "b", Value: history.Int(4)}, {Key: "c", Value: history.NoKey()}}
	if err != nil || !slices.EqualFunc(v.Rows(), want, func(a, b history.Row) bool { return a.Key == b.Key && a.Value.Equal(b.Value) }) {
		t.Error(v, err)
	}
	for _, text := range []string{`{}`, `{"rows": 1}`, `{"rows": [], "more": []}`, `{"rows": [[]]}`, `{"rows": [[1, 2]]}`, `{"rows": [["a", "b"]]}`, `{"rows": [["a", {"rows": []}]]}`} {
		if v, err := value([]byte(text)); err == nil {
			t.Errorf("%s is read as %v", text, v)
		}
	}
}
