package replica

import (
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
)

func TestTakeoverOfExtendedLeaseIsRejected(t *testing.T) {
	r := &Replica{}
	r.state.Desc = descOf("1 2 3", 5)
	replicas := r.state.Desc.Replicas
	r.state.Lease = kv.Lease{Sequence: 1, Replica: replicas[0], ProposedTS: hlc.Timestamp{Wall: 5}, Expiration: hlc.Timestamp{Wall: 15}}
	takeover := Command{Kind: KindLease, Lease: LeaseChange{
		PrevSequence: 1, PrevProposed: hlc.Timestamp{Wall: 1},
		Next: kv.Lease{Sequence: 2, Replica: replicas[1], Start: hlc.Timestamp{Wall: 12}},
	}}
	if why := r.judge(&takeover); why != RejectLeasePrevious {
		t.Errorf("a lease that overlaps the extension: %s", why)
	}
}
