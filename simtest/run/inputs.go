package run

// InputLister is implemented by a Runner whose runs depend on files besides the executable.
type InputLister interface {
	// Inputs returns the files that the request's run depends on: the scenario and plan files,
	// the files that they name, and the built programs. It builds the programs if necessary.
	Inputs(Request) ([]string, error)
}

// Inputs returns the files that a run depends on, or nil if the runner does not list them.
func Inputs(r Runner, q Request) ([]string, error) {
	if lister, ok := r.(InputLister); ok {
		return lister.Inputs(q)
	}
	return nil, nil
}
