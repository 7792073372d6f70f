package replicas

import (
	"strings"
	"testing"
	"time"

	"simulacrum/sim"
)

func TestLastAgreement(t *testing.T) {
	for _, c := range []struct {
		name string
		// positions has the digests of n1, n2 and n3 at position 1, 2 and so on. "-" is a missing sample.
		// Each position takes a second.
		positions string
		want      int
	}{
		{"directly", "aaa bbb c-- dx-", 2},
		{"through a third node", "a-a -bb c-c dx-", 2},
		{"with a node that has joined late", "-aa -bb --c ddx", 2},
		{"a sample that no other node confirms", "aa- b-- -c- dx-", 1},
		{"two nodes that have diverged together", "aaa b-- -cc dx-", 1},
		{"never", "a-- -bb cx-", 0},
	} {
		l := NewLedger()
		for i, digests := range strings.Fields(c.positions) {
			for n, digest := range digests {
				if digest != '-' {
					state := State{Position: uint64(i + 1), Digest: string(digest)}
					l.Add(Sample{State: state, Node: "n" + string(rune('1'+n)), At: sim.Time(time.Duration(i+1) * time.Second)})
				}
			}
		}
		if d, found := l.Divergence(); !found || d.LastCorrect != sim.Time(time.Duration(c.want)*time.Second) {
			t.Errorf("%s: last correct at %s, want second %d", c.name, d.LastCorrect, c.want)
		}
	}
}
