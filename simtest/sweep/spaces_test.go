package sweep

import (
	"encoding/json"
	"strings"
	"testing"

	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/space"
	"simulacrum/simtest/run"
)

// The cells of single runs and of stored blocks are merged, and the rest is listed.
func TestSpacesOfRunsAndBlocks(t *testing.T) {
	declared := &space.Space{
		Name: "calls", Axes: []space.Axis{{Name: "state", Open: true}, {Name: "call", Values: []string{"commit", "get", "put"}}},
		Impossible: []space.Exclusion{{Where: map[string][]string{"state": {"ended"}, "call": {"commit"}}, Reason: "it has ended"}},
	}
	filling := func(cell ...string) *run.Result {
		var set space.Set
		set.Counter(declared).Fill(cell...)
		return &run.Result{Spaces: set.Counts()}
	}
	var block summary
	if data, err := json.Marshal(summarize([]*run.Result{filling("open", "get")}, nil)); err != nil || json.Unmarshal(data, &block) != nil {
		t.Fatal(err)
	}
	sum := summarize([]*run.Result{filling("ended", "get")}, nil)
	sum.merge(&block)
	var out strings.Builder
	printSpaces(&out, sum.reportSpaces(), true)
	const want = `
space  filled  possible  share   axes
calls  2       5         40.0 %  state x call

calls:
  1 impossible: it has ended
  3 empty
    ended | put
    open | commit, put
`
	if out.String() != want {
		t.Errorf("got%s\nwant%s", out.String(), want)
	}
}

func TestExcusesAreSummed(t *testing.T) {
	var set space.Set
	excuse.NewLedger(&set).Allows(excuse.Difference{Outdated: true}, excuse.OutdatedStatement)
	sum := summarize([]*run.Result{{Spaces: set.Counts()}, {Spaces: set.Counts()}}, nil)
	var out strings.Builder
	sum.printExcuses(&out)
	printSpaces(&out, sum.reportSpaces(), false)
	if want := "\nexcuse              uses\noutdated statement  2\n"; out.String() != want {
		t.Errorf("got%s\nwant%s", out.String(), want)
	}
}
