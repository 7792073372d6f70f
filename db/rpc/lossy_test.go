package rpc

import (
	"cmp"
	"testing"
	"time"
)

func TestSignsOfLoss(t *testing.T) {
	const timeOut = -1
	for name, test := range map[string]struct {
		roundTrips  []time.Duration // in milliseconds
		interval    time.Duration
		bulk        bool
		isPeerHeard bool
		silence     time.Duration // after the last ping
		want        bool
	}{
		"one late ping":                {roundTrips: []time.Duration{1, 1, 601, 1}, want: true},
		"a time-out and a late ping":   {roundTrips: []time.Duration{1, timeOut, 601}, want: true},
		"single retransmissions":       {roundTrips: []time.Duration{1, 201, 1, 401, 1}},
		"a steady delay":               {roundTrips: []time.Duration{1, 1200, 1210, 1200}},
		"a peer that never answers":    {roundTrips: []time.Duration{1, timeOut, timeOut, timeOut}},
		"time-outs of one connection":  {roundTrips: []time.Duration{1, timeOut, timeOut}, isPeerHeard: true, want: true},
		"bulk data":                    {roundTrips: []time.Duration{1, 1, 601, 1}, bulk: true},
		"recovery":                     {roundTrips: []time.Duration{1, 601, 1, 1, 1, 1, 1}},
		"too few steady pings":         {roundTrips: []time.Duration{1, 601, 1, 1, 1, 1}, want: true},
		"steady pings in a short time": {roundTrips: []time.Duration{1, 601, 1, 1, 1, 1, 1}, interval: 100 * time.Millisecond, want: true},
		"old signs":                    {roundTrips: []time.Duration{1, 601, 1}, silence: lossMemory + time.Second},
	} {
		var signs lossSigns
		now := time.Minute
		for _, rtt := range test.roundTrips {
			now += cmp.Or(test.interval, time.Second)
			sentAt := now
			now += rtt * time.Millisecond
			if test.bulk {
				signs.bulkAt = now
			}
			if rtt == timeOut {
				signs.noteTimeout(now, test.isPeerHeard)
			} else {
				signs.noteAnswer(sentAt, now)
			}
		}
		if got := signs.isLossy(now+test.silence, lossMemory); got != test.want {
			t.Errorf("%s: lossy is %t, want %t", name, got, test.want)
		}
	}
}

func TestTimeoutsBesideWorkingConnectionAreLoss(t *testing.T) {
	for _, isCut := range []bool{false, true} {
		w, a := coveredPair(t)
		a.connTo(Raft).conn.(*end).silent, a.connTo(Default).conn.(*end).silent = true, true
		w.cut["a>b"], w.cut["b>a"] = isCut, isCut
		a.node.Send("b", noteKind, text("x"))
		a.call("b", echoKind, "x", 100*time.Millisecond)
		w.run(detectionBound)
		if lossy := a.node.Lossy("b"); lossy == isCut {
			t.Errorf("lossy is %t, and the link is cut: %t", lossy, isCut)
		}
	}
}
