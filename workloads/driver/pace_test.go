package driver

import (
	"math/rand/v2"
	"testing"
	"time"
)

func TestBurstsConcentrateRequests(t *testing.T) {
	const size, think = 10, time.Second
	at := []time.Duration{5 * time.Second, 15 * time.Second}
	var now time.Duration
	c := &Client{Rand: rand.New(rand.NewPCG(1, 1)), Now: func() int64 { return int64(now) }, Bursts: Bursts{At: at, Size: size}}
	inBurst, others := make([]int, len(at)), 0
	for ; now < 25*time.Second; now += c.Pause(think) {
		others++
		for i, start := range at {
			if start <= now && now < start+think/5 {
				inBurst[i]++
				others--
			}
		}
	}
	if inBurst[0] < size || inBurst[1] < size || others < 10 || others > 50 {
		t.Errorf("%v requests in the bursts and %d outside, want %d each and about 25", inBurst, others, size)
	}
}
