package harness

import (
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// Application is the section of a scenario whose programs run beside another system, the backend,
// and use it. The backend's Deployment calls the application's at each stage of the run.
type Application interface {
	spec.Section
	// Probes returns those of the programs.
	Probes() []env.Probe
	// Prepare builds the programs, and adds their inputs, probes and checks to the backend's setup.
	Prepare(s *Setup) error
	// Deploy creates the application's machines. It starts nothing.
	Deploy(r *Run, b *world.Backend) ApplicationDeployment
}

// ApplicationDeployment is an Application on the machines of one simulation. Its Target includes the
// backend.
type ApplicationDeployment interface {
	Deployment
	Reporter
	// StartClient runs the application's client in a new process of a client machine.
	StartClient(e *world.Env)
}

// BackendLoader is a run.Runner whose system can be the backend of an Application.
type BackendLoader interface {
	// LoadBackend reads a scenario file that has the keys of the application besides the system's own.
	// The result holds a copy of the section with the file's values.
	LoadBackend(file string, empty Application) (*spec.Scenario, System, error)
}
