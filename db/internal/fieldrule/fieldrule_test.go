package fieldrule_test

import (
	"slices"
	"strings"
	"testing"

	"simulacrum/db/internal/fieldrule"
	"simulacrum/db/internal/fieldrule/fieldruletest"
)

type inner struct{ index, limit int }

type outer struct {
	id    int
	state *inner
	//lint:ignore U1000 the rules find this field by reflection
	cache []byte
}

func rules() fieldrule.Table[outer] {
	return append(fieldrule.While("for one id", func(a, b *outer) bool { return a.id == b.id },
		fieldrule.Monotonic("state.index", func(o *outer) int { return o.state.index })),
		fieldrule.Always("state.limit", "bounds the index", func(o *outer) bool { return o.state.index <= o.state.limit }),
		fieldrule.Free[outer]("id cache", "any value is valid"))
}

func TestBroken(t *testing.T) {
	before := &outer{id: 1, state: &inner{5, 9}}
	for _, c := range []struct {
		after outer
		want  string
	}{
		{outer{id: 1, state: &inner{6, 9}}, ""},
		{outer{id: 2, state: &inner{4, 9}}, ""},
		{outer{id: 1, state: &inner{4, 9}}, `"state.index never decreases for one id" does not hold: state.index is 4, after 5`},
		{outer{id: 1, state: &inner{5, 4}}, `"state.limit bounds the index" does not hold: state.limit is 4, after 9`},
	} {
		if got := rules().Broken(before, &c.after); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestBrokenPrintsNilPointers(t *testing.T) {
	rules := fieldrule.Table[outer]{fieldrule.Always("state state.index", "exists", func(o *outer) bool { return o.state != nil })}
	got := rules.Broken(&outer{state: &inner{5, 9}}, &outer{})
	if want := "state is nil, after {5 9}; state.index is nil, after 5"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}

func TestIncomplete(t *testing.T) {
	if got := fieldruletest.Incomplete(rules()); got != nil {
		t.Error(got)
	}
	got := fieldruletest.Incomplete(append(rules()[:1], fieldrule.Free[outer]("id size", "")))
	want := []string{"id size has neither", "state.limit of fieldrule_test.outer has no rule", "cache of", "fieldrule_test.outer has no field size"}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q, want %q", got, want)
	}
}
