package replica

import (
	"strings"
	"testing"
)

func TestAuditOfOffers(t *testing.T) {
	// An offer is that of one of two proposals.
	type offer struct {
		proposal         int
		result           offerResult
		term, leaseIndex uint64
	}
	for _, tc := range []struct {
		name   string
		offers []offer
		want   string
	}{
		{"copy in one term", []offer{{0, offerAccepted, 1, 1}, {0, offerAccepted, 1, 1}}, "twice"},
		{"copy in the next term", []offer{{0, offerAccepted, 1, 1}, {0, offerAccepted, 2, 1}}, ""},
		{"copy with a new index", []offer{{0, offerAccepted, 1, 1}, {0, offerAccepted, 1, 3}}, ""},
		{"past a refused one", []offer{{0, offerRefused, 1, 1}, {1, offerAccepted, 1, 2}}, "overtook"},
		{"past a lost one", []offer{{0, offerRefused, 1, 1}, {0, offerLost, 1, 1}, {1, offerAccepted, 1, 2}}, ""},
		{"before a refused one", []offer{{1, offerRefused, 1, 2}, {0, offerAccepted, 1, 1}}, ""},
	} {
		var audit proposalAudit
		var got string
		all := []*proposal{{kind: KindWrite}, {kind: KindWrite}}
		for _, o := range tc.offers {
			p := all[o.proposal]
			p.index = o.leaseIndex
			got += audit.record(p, offerRecord{result: o.result, term: o.term, leaseIndex: o.leaseIndex})
		}
		if (got == "") != (tc.want == "") || !strings.Contains(got, tc.want) {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestAuditOfProgress(t *testing.T) {
	const term, offeredAt, reproposeTicks = 1, 10, 4
	for _, tc := range []struct {
		kind    Kind
		result  offerResult
		ticks   int
		overdue bool
	}{
		{KindWrite, offerLost, 3, false},
		{KindWrite, offerLost, 4, true},
		{KindWrite, offerAccepted, 4, false},
		{KindLease, offerLost, 0, false},
		{KindLease, offerLost, 1, true},
		{KindLease, offerRefused, 1, true},
	} {
		var audit proposalAudit
		p := &proposal{kind: tc.kind}
		audit.record(p, offerRecord{result: tc.result, term: term, tick: offeredAt})
		if got := audit.findOverdue([]*proposal{p}, term, offeredAt+tc.ticks, reproposeTicks); (got != "") != tc.overdue {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}
