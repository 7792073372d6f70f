package frontend

import (
	"math/rand/v2"

	"simulacrum/workloads/sessions"
)

// Exercises returns the names of the exercises.
func Exercises() (names []string) {
	for _, e := range exercises() {
		names = append(names, e.name)
	}
	return names
}

// Trial is a trial for tests.
type Trial struct{ trial }

func NewTrial(seed uint64) *Trial {
	shared := &environment{grammar: NewGrammar(), pause: func() bool { return true }}
	return &Trial{trial{Rand: rand.New(rand.NewPCG(seed, 0)), environment: shared, database: "d1"}}
}

// Run runs exercise i.
func (t *Trial) Run(server sessions.Server, i int) {
	t.server = server
	t.run(exercises()[i])
}

func (t *Trial) Result() (checked int, mismatch string, fault error) {
	return t.checked, t.mismatch, t.fault
}

func (t *Trial) LastRequest() string { return t.log[len(t.log)-1] }
