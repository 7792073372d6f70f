package hostclock

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
)

func TestConversions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := New(func() time.Duration { return 0 })
		if c.Now(7) != 7 || c.ToClient(7) != 7 || c.ToCluster(7) != 7 {
			t.Fatal("a clock without readings does not show the cluster's time")
		}
		var shown []sample
		for i := range rapid.Int64Range(1, 20).Draw(t, "statements") {
			reading, cluster := 1000+10*i+rapid.Int64Range(0, 30).Draw(t, "host"), 50*i+rapid.Int64Range(0, 200).Draw(t, "offset")
			c.Set(reading)
			now := c.Now(cluster)
			if now < reading || i > 0 && now <= shown[i-1].host {
				t.Fatalf("Now returns %d after the reading %d and %v", now, reading, shown)
			}
			shown = append(shown, sample{host: now, cluster: cluster})
		}
		for _, s := range shown {
			if c.ToCluster(s.host) != s.cluster || c.ToClient(s.cluster) < s.host {
				t.Fatalf("%+v converts to cluster time %d and host time %d", s, c.ToCluster(s.host), c.ToClient(s.cluster))
			}
		}
	})
}

func TestTimerLimitsVirtualTime(t *testing.T) {
	c := New(func() time.Duration { return 0 })
	c.Set(1e6)
	stop := c.StartTimer(10 * time.Second)
	if start, middle := c.Limit(1e6), c.Limit(6e6); start != 990*time.Millisecond || middle != 5490*time.Millisecond {
		t.Errorf("the limit is %v at the start and %v in the middle", start, middle)
	}
	if stop(); c.Limit(6e6) < time.Hour || c.Now(0) > 2e6 {
		t.Error("a stopped timer still has an effect")
	}
}
