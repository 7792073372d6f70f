package measure

import "time"

// Options say which parts of a run are measured.
type Options struct {
	// Warmup is the time from T+0 that is not measured.
	Warmup time.Duration
	// Last, if positive, limits the measured window to so much time before its end.
	Last time.Duration
	// Phases are further windows for the metrics that come from the history.
	Phases []Period
}

// Start returns the start of the measured window that has the given end.
func (o *Options) Start(end time.Duration) time.Duration {
	if o.Last > 0 {
		return max(o.Warmup, end-o.Last)
	}
	return o.Warmup
}

// Period is a named interval of virtual time. From is included and To is not.
type Period struct {
	Name string        `json:"name,omitempty"`
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
}

// Contains reports whether a time in nanoseconds lies in the period.
func (p Period) Contains(ns int64) bool { return int64(p.From) <= ns && ns < int64(p.To) }

// Key identifies a value. An empty field stands for all operations, all regions or the whole window.
type Key struct {
	Metric    string `json:"metric"`
	Operation string `json:"operation,omitempty"`
	Region    string `json:"region,omitempty"`
	Phase     string `json:"phase,omitempty"`
}

// Value is one measured number, in the unit of its metric.
type Value struct {
	Key
	Value float64 `json:"value"`
}

// Series is a metric over time, from T+0 to the end of the window.
type Series struct {
	Metric string  `json:"metric"`
	Points []Point `json:"points"`
}

// Point is the value of a series at a time.
type Point struct {
	Seconds float64 `json:"t"`
	Value   float64 `json:"v"`
}

// Set holds the measurements of one run.
type Set struct {
	Window Period `json:"window"`
	// FirstAnswer is when the first operation was answered, or 0 if none was.
	FirstAnswer time.Duration `json:"first_answer_ns"`
	Values      []Value       `json:"values"`
	Series      []Series      `json:"series,omitempty"`
	Faults      []Period      `json:"faults,omitempty"` // named by their lines in the plan
}

// Add adds the value of a metric that covers all clients and the whole window.
func (s *Set) Add(metric string, value float64) {
	s.Values = append(s.Values, Value{Key{Metric: metric}, value})
}

// maxPoints limits the length of a series, since a sweep stores one for each run.
const maxPoints = 240

// Step returns the time between two points of the set's series.
func (s *Set) Step() time.Duration {
	return max(1, (s.Window.To+maxPoints*time.Second-1)/(maxPoints*time.Second)) * time.Second
}
