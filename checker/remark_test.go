package checker

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlyAWaiverLetsAGapPass(t *testing.T) {
	for _, topic := range append(Gaps(), Topic{}) {
		pass := Verdict{Check: "a", Valid: OK}
		pass.Remarks.Add(topic, "something")
		settled := Settle([]Verdict{pass}, nil, Waivers{"another"})
		if Worst(settled...) != Unknown || !strings.Contains(settled[1].String(), "-waive "+topic.Name) {
			t.Errorf("%q: %v", topic.Name, settled)
		}
		waived := Waivers{topic.Name}
		if again := Settle(settled, nil, waived); len(again) != 1 || len(pass.Remarks.Warnings(waived)) != 1 {
			t.Errorf("%q, waived: %v", topic.Name, again)
		}
	}
}

func TestOtherRemarksFailNothing(t *testing.T) {
	var all Remarks
	all.Add(NotReached, "a", "a")
	all.Add(Detail, "b")
	if got := Settle(nil, all, nil); len(got) > 0 || !slices.Equal(all.Warnings(nil), []string{"a"}) || !slices.Equal(all.Details(), []string{"b"}) {
		t.Errorf("%v, %v", got, all)
	}
}

func TestUnknownWaiverIsRefused(t *testing.T) {
	var w Waivers
	if err := w.Set("overlap, closed-loop"); err != nil || w.Flag() != " -waive closed-loop,overlap" {
		t.Errorf("%v, %v", w, err)
	}
	if err := w.Set("overlaps"); err == nil || !strings.Contains(err.Error(), "possible-race") {
		t.Error(err)
	}
}
