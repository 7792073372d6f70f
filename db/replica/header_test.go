package replica

import (
	"bytes"
	"testing"

	"simulacrum/db/version"
)

func TestNewLeaseIndexKeepsTheRestOfACommand(t *testing.T) {
	for _, compact := range []bool{false, true} {
		c := Command{ID: 7, Kind: KindWrite, LeaseSequence: 3, MaxLeaseIndex: 127, Batch: []byte("batch"), Compact: compact}
		got := withLeaseIndex(c.Encode(nil), 128) // one byte longer as a varint
		if c.MaxLeaseIndex = 128; !bytes.Equal(got, c.Encode(nil)) {
			t.Errorf("got %x, want %x", got, c.Encode(nil))
		}
	}
}

func TestCommandAppliesBeforeItsVersionIsActive(t *testing.T) {
	r := Replica{cfg: &Config{Version: new(version.Gate)}}
	r.cfg.Version.Advance(version.V2.Fence())
	if why := r.judge(&Command{Kind: KindWrite, MaxLeaseIndex: 1, Compact: true}); why != Applied {
		t.Errorf("the command was rejected: %s", why)
	}
}
