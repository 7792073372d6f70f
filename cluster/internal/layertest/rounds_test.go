package layertest

import (
	"testing"

	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

func runRounds(t *testing.T, x Test, rounds int) {
	if err := firstMismatch(t, x, rounds); err != nil {
		t.Fatal(err)
	}
}

func firstMismatch(t *testing.T, x Test, rounds int) error {
	return firstMismatchIn(t, func(e env.Env) env.Env { return e }, x, rounds)
}

// firstMismatchIn runs rounds of x in a wrapped environment, and returns the first error.
func firstMismatchIn(t *testing.T, wrap func(env.Env) env.Env, x Test, rounds int) error {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	p := s.Machine("n1", sim.MachineConfig{}).Start("test")
	e := wrap(&diskEnv{Proc: p, fs: disk.New(s, "n1", disk.Config{}).Mount(p)})
	var err error
	task := p.Go("test", func(task env.Task) {
		for ; rounds > 0 && err == nil; rounds-- {
			_, err = x.Round(task, e, s.Rand("test"))
		}
	})
	for !task.Done() && s.Step() {
	}
	if !task.Done() || len(s.Findings()) > 0 {
		t.Fatalf("%d rounds are left: %v %v", rounds, err, s.Findings())
	}
	return err
}

func TestRaftLog(t *testing.T) { runRounds(t, &RaftLog{}, 50) }
