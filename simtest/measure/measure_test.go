package measure

import (
	"slices"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
)

func TestMeasure(t *testing.T) {
	const ms = int64(time.Millisecond)
	h := &history.History{}
	add := func(client, kind string, call, ret int64, outcome history.Outcome, err string) {
		h.Ops = append(h.Ops, history.Op{ID: len(h.Ops), Client: client, Kind: kind, Call: call * ms, Return: ret * ms, Outcome: outcome, Err: err})
	}
	add("c1", "load", 100, 900, history.OK, "") // during the warm-up
	for i := range int64(100) {
		add("c1", "read", 2000+100*i, 2001+101*i, history.OK, "") // takes 1 to 100 ms; the last ends at 12 s
	}
	add("c2", "write", 1000, 4000, history.Info, "timeout") // west has an outage from 1 s to 5 s
	add("c2", "write", 4000, 5000, history.OK, "")
	add("c2", "write", 6000, 6001, history.Fail, "refused")
	add("c2", "write", 6001, 6002, history.Fail, RolledBack)
	add("c2", "write", 6002, 6002, history.Fail, history.Undone)
	r := Requests{Run: figures.Run{History: h, KindOf: func(op *history.Op) string { return op.Kind }, Regions: map[string]string{"c1": "east", "c2": "west"}}}
	s := r.Measure(Period{From: 2 * time.Second, To: 12 * time.Second}, []Period{{"late", 7 * time.Second, 9 * time.Second}})

	got := map[Key]float64{}
	for _, v := range s.Values {
		got[v.Key] = v.Value
	}
	for _, want := range []Value{
		{Key{Metric: Throughput}, 10}, // 99 reads and one write end within the window
		{Key{Metric: Throughput, Operation: "write", Region: "east"}, 0},
		{Key{Metric: P50, Operation: "read"}, 50},
		{Key{Metric: P90, Operation: "read"}, 90},
		{Key{Metric: P99, Operation: "read", Region: "east"}, 99},
		{Key{Metric: P50, Region: "west"}, 1000},
		{Key{Metric: P50, Phase: "late"}, 60},
		{Key{Metric: Errors}, 1},
		{Key{Metric: Availability, Region: "east"}, 100},
		{Key{Metric: Availability, Region: "west"}, 70},
		{Key{Metric: LongestOutage, Region: "west"}, 3},
	} {
		if v, ok := got[want.Key]; !ok || v != want.Value {
			t.Errorf("%+v = %v (present: %v), want %v", want.Key, v, ok, want.Value)
		}
	}
	for _, absent := range []Key{
		{Metric: Throughput, Operation: "load"},
		{Metric: P50, Operation: "write", Region: "east"},
		{Metric: Availability, Region: "west", Phase: "late"}, // without requests it is not 100 %
	} {
		if v, ok := got[absent]; ok {
			t.Errorf("%+v = %v, want no value", absent, v)
		}
	}
	if points := s.Series[0].Points; len(points) != 12 || !slices.Equal(points[:3], []Point{{0.5, 1}, {1.5, 0}, {2.5, 10}}) {
		t.Errorf("throughput over time: %v", points)
	}
	if s.FirstAnswer != 900*time.Millisecond {
		t.Errorf("first answer at %v", s.FirstAnswer)
	}
}

func TestStepLimitsPoints(t *testing.T) {
	for end, want := range map[time.Duration]time.Duration{time.Millisecond: time.Second, 240 * time.Second: time.Second, time.Hour: 15 * time.Second} {
		if got := (&Set{Window: Period{To: end}}).Step(); got != want {
			t.Errorf("the step for %v is %v, want %v", end, got, want)
		}
	}
}
