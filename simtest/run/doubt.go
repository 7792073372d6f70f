package run

// Doubt is an event that does not fail a run, but makes it weak evidence that a failure is gone.
type Doubt struct {
	// Name is the same for the same event in other runs and builds. Text describes this instance.
	Name string `json:"name"`
	Text string `json:"text"`
	// The doubt concerns the failures of Check whose reason contains Reason. An empty field matches all.
	Check  string `json:"check,omitempty"`
	Reason string `json:"reason,omitempty"`
	// Symptom is set if the event may be the failure itself, in a form that its check tolerates.
	// Otherwise it may have kept the run from reaching the failure.
	Symptom bool `json:"symptom,omitempty"`
}
