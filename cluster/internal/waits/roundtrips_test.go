package waits

import "testing"

func TestParallelRequestsCountAsOneRoundTrip(t *testing.T) {
	var c tripCounter
	endFirst, endSecond := c.begin(), c.begin()
	endFirst()
	endThird := c.begin()
	endThird()
	endSecond()
	if c.longest != 2 {
		t.Errorf("got %d round trips, want 2", c.longest)
	}
}
