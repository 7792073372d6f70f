package network

import (
	"math"
	"testing"
	"time"
)

// Round trips between regions of clouds are near to what people measure there, however the
// cloud names them; what no cloud has is FarRTT away.
func TestClouds(t *testing.T) {
	for _, c := range []struct {
		a, b string
		ms   float64 // measured
	}{
		{"eu-west-1", "eu-central-1", 25}, {"us-east-1", "us-west-2", 65}, {"us-east-1", "eu-west-1", 68}, {"us-east-1", "sa-east-1", 113},
		{"ap-northeast-1", "ap-southeast-1", 69}, {"europe-west1", "europe-west3", 8}, {"asia-south1", "asia-northeast1", 125},
		{"northeurope", "westeurope", 18}, {"eastus", "westus2", 65}, {"westeurope", "southeastasia", 160}, {"us-east", "eu-west-1", 68}, {"EU-WEST-1", "eu-central", 25},
	} {
		lo, hi, known := Config{}.RoundTrip(Location{Region: c.a}, Location{Region: c.b})
		got := (lo + hi).Seconds() * 500
		if !known || got < c.ms*0.65-4 || got > c.ms*1.35+5 {
			t.Errorf("%s to %s: %v to %v, measured are %v ms", c.a, c.b, lo, hi, c.ms)
		}
		back, _, _ := Config{}.RoundTrip(Location{Region: c.b}, Location{Region: c.a})
		if back != lo {
			t.Errorf("%s to %s: %v there and %v back", c.a, c.b, lo, back)
		}
	}
	for _, a := range []string{"moon", "eu", "a", ""} {
		if lo, _, known := (Config{}).RoundTrip(Location{Region: a}, Location{Region: "mars"}); known || lo != 150*time.Millisecond {
			t.Errorf("%q to mars: %v, known %v", a, lo, known)
		}
	}
	if lo, _, _ := (Config{Routes: DefaultRoutes()}).RoundTrip(Location{Region: "eu-west-1"}, Location{Region: "eu-central-1"}); lo != 150*time.Millisecond {
		t.Errorf("who gives routes gets others as well: %v", lo)
	}
}

// The most exact of the configured trips counts, either way.
func TestTrips(t *testing.T) {
	c := Config{ZoneRTT: 2 * time.Millisecond, RackRTT: time.Millisecond, Trips: []Trip{
		{"us", "eu", 70 * time.Millisecond}, {"us/a", "eu/b", 60 * time.Millisecond}, {"us/a", "us/b", 5 * time.Millisecond}, {"us/a/1", "us/a/2", 3 * time.Millisecond},
	}}
	for _, x := range []struct {
		a, b Location
		want time.Duration
	}{
		{Location{"us", "a", "1"}, Location{"eu", "b", ""}, 60 * time.Millisecond},
		{Location{"eu", "a", ""}, Location{"us", "a", "1"}, 70 * time.Millisecond},
		{Location{"us", "b", ""}, Location{"us", "a", "1"}, 5 * time.Millisecond},
		{Location{"us", "c", ""}, Location{"us", "a", "1"}, 2 * time.Millisecond},
		{Location{"us", "a", "2"}, Location{"us", "a", "1"}, 3 * time.Millisecond},
		{Location{"us", "a", "3"}, Location{"us", "a", "1"}, time.Millisecond},
		{Location{"us", "a", "1"}, Location{"us", "a", "1"}, 100 * time.Microsecond},
	} {
		if lo, hi, _ := c.RoundTrip(x.a, x.b); lo != x.want || hi != x.want {
			t.Errorf("%v to %v: %v to %v, want %v", x.a, x.b, lo, hi, x.want)
		}
	}
}

// No estimate is so close to half a millisecond that processors could round it differently.
func TestCloudRoundingHasMargin(t *testing.T) {
	for _, a := range cloudRegions {
		for _, b := range cloudRegions {
			ms := cloudMilliseconds(a, b)
			if _, fraction := math.Modf(ms); !(math.Abs(fraction-0.5) > 1e-9) {
				t.Errorf("%s to %s takes %v ms: move one of them by a degree", a.name, b.name, ms)
			}
		}
	}
}
