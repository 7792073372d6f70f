package run

import "slices"

// Runner is what this layer needs to know about runs. Its methods may be called
// from several goroutines at once, with different requests.
type Runner interface {
	// Scenarios names those that the binary holds, in the order in which they are
	// listed. The first is what is run when none is asked for.
	Scenarios() []string
	// Recorded is what the scenario's file says of itself: its name, and the seed of the run that
	// it was made from; 0: none.
	Recorded(scenario string) (name string, seed uint64)
	// Check reads the request's scenario and plan without running them. What a
	// person can mend is a *UsageError.
	Check(Request) error
	// Run makes one run. An error means that there is no result: a *UsageError,
	// or else an internal error.
	Run(Request) (*Result, error)
	// Shrink looks for less of the request's run that fails: as same says of the results of
	// runs, which it makes as long as there is time.
	Shrink(q Request, goesOn func() bool, same func(*Result) bool) (Shrunk, error)
	// Catalog is what -list prints. The section titled "scenarios" comes first and
	// names those of Scenarios; other programs read it from -list -json.
	Catalog() []Section
}

// Section is a part of the -list output.
type Section struct {
	Title   string  `json:"title"`
	Doc     string  `json:"doc,omitempty"` // of all of them
	Entries []Entry `json:"entries"`
	// Coverage is set if the entries are probes, of which a sweep lists those that it missed.
	// An entry's Doc, if it has one, says what the probe stands for.
	Coverage bool `json:"coverage,omitempty"`
}

// Entry is a name and what it is, in a few words.
type Entry struct {
	Name string `json:"name"`
	Doc  string `json:"doc"`
	// NotInAll marks a scenario that runs only by its name, and not with -scenario all.
	NotInAll bool `json:"not_in_all,omitempty"`
}

// AllScenarios returns the scenarios that -scenario all selects.
func AllScenarios(r Runner) []string {
	excluded := map[string]bool{}
	for _, section := range r.Catalog() {
		for _, e := range section.Entries {
			if e.NotInAll {
				excluded[e.Name] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(r.Scenarios()), func(name string) bool { return excluded[name] })
}

// Shrunk is a scenario that fails as a run did, and has less in it.
type Shrunk struct {
	Text  string // the scenario's file
	Story string // what is left of what there was
}
