package liveness

import (
	"testing"

	"simulacrum/db/hlc"
)

func TestEpochEnd(t *testing.T) {
	l := newToy(t, 1, 2, nil).nodes[0].start()
	const last = rememberedEpochs + 4
	for epoch := int64(1); epoch <= last; epoch++ {
		for heartbeat := range int64(3) {
			n := 10*epoch + heartbeat
			l.learn(Seen{Record: Record{NodeID: 2, Revision: n, Epoch: epoch, Expiration: hlc.Timestamp{Wall: n}}})
		}
	}
	for epoch := int64(1); epoch < last; epoch++ {
		want := 10 * max(epoch+1, last+1-rememberedEpochs)
		if got, ended := l.EpochEnd(2, epoch); !ended || got.Wall != want {
			t.Errorf("EpochEnd(%d) = %d, %t; want %d, true", epoch, got.Wall, ended, want)
		}
	}
	if _, ended := l.EpochEnd(2, last); ended {
		t.Error("the current epoch has ended")
	}
	if _, ended := l.EpochEnd(3, 1); ended {
		t.Error("an epoch of an unknown node has ended")
	}
}
