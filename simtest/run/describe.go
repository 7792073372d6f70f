package run

// Description holds the scenario of a request in two forms, both as TOML.
type Description struct {
	// Varies is set if the scenario has a [vary], which the other fields ignore.
	Varies   bool
	Scenario string // with the defaults filled in
	Pinned   string // also with the draws of the request's seed
	// Warnings are those of Result.Warnings that are known before the run, and UnusedKeys those about
	// keys which the run ignores or replaces.
	Warnings, UnusedKeys []string
	// Known are the findings that the scenario and the request name as known.
	Known Known
	// GuestBuild describes the build of the scenario's guest programs; "" if it has none.
	GuestBuild string
	// Commit is that of the source of the guests or of the application; "" if it is unknown, or if
	// the system is a part of the executable. Modified is set if there were local changes.
	Commit   string
	Modified bool
}

// Describer is implemented by a Runner that can print a scenario without running it.
type Describer interface {
	// Describe returns the request's scenario. A mistake in the input is a *UsageError.
	Describe(Request) (Description, error)
}

// Describe returns the scenario of a request. It fails if the runner is not a Describer.
func Describe(r Runner, q Request) (Description, error) {
	if d, ok := r.(Describer); ok {
		return d.Describe(q)
	}
	return Description{}, &UsageError{File: q.Scenario, What: "the runner cannot describe its scenarios", Remedy: "implement run.Describer"}
}
