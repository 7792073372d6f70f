package run

// Class is what the failure of an outside program under faults means.
type Class string

// The classes.
const (
	// ClassFinding means that the data is wrong or that the program hangs.
	ClassFinding Class = "finding"
	// ClassUnexplained means that the evidence supports neither of the other classes.
	ClassUnexplained Class = "unexplained"
	// ClassError means that the program gave up after an injected error.
	ClassError Class = "error"
	// ClassPossible means that recorded requests race when they are replayed without the program.
	ClassPossible Class = "possible"
	// ClassDelay means that the length of a hold has failed the program, and no race.
	ClassDelay Class = "delay"
)

// Triage classifies a run in which an outside program or a check failed.
type Triage struct {
	Class Class `json:"class"`
	// Group describes the failure without what varies between runs, so equal failures share it.
	Group string `json:"group"`
}
