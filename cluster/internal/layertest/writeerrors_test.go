package layertest

import (
	"testing"

	"simulacrum/db/rules"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

// testHost leaves the next start to its test.
type testHost struct {
	machine *sim.Machine
	disk    *disk.Disk
}

func (h testHost) Disk() *disk.Disk { return h.disk }

func (h testHost) Restart(losePower bool) {
	h.machine.Kill("restart")
	if losePower {
		h.disk.PowerLoss()
	}
}

// Errors must get past the recovery, whose probes come first in each incarnation.
func TestEngineRecoversFromFailedLogWrites(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	host := testHost{s.Machine("n1", sim.MachineConfig{}), disk.New(s, "n1", disk.Config{})}
	x := &Engine{Host: host}
	for range 300 {
		hasFailed := s.ProbeCount(rules.LogWriteFailed) > 0
		p := host.machine.Start("test")
		e := &diskEnv{Proc: p, fs: host.disk.Mount(p)}
		task := p.Go("test", func(task env.Task) { _, _ = x.Round(task, e, s.Rand("test")) })
		for p.Alive() && !task.Done() && s.Step() {
		}
		hasRecovered := hasFailed && p.Alive()
		host.Restart(false)
		if x.err != nil || p.Reason() != "restart" {
			t.Fatalf("exit %q, mismatch %v", p.Reason(), x.err)
		}
		if hasRecovered {
			return
		}
	}
	t.Error("no write or sync of the log has failed")
}
