package scenarios

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/db/rpc"
	"simulacrum/db/storage"
	"simulacrum/db/storage/crypt"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/simtest/spec"
)

// A node may end itself for what was done to it, and for nothing else.
func TestDeathsHaveCauses(t *testing.T) {
	failed, full := fmt.Sprintf("storage: sync 000007.log: %v", syscall.EIO), fmt.Sprintf("storage: write 000007.log: %v", syscall.ENOSPC)
	rotten := (&storage.CorruptionError{File: "data/store/000007.sst", Offset: 77, Reason: "checksum mismatch"}).Error()
	strayed := (&rpc.StrayError{}).Error()
	for _, c := range []struct {
		why, plan string
		want      checker.Valid
	}{
		{"fatal: replica: r3: log entry 7: cannot be read", "at T+5s disk-sync-error n1 for 1s rate=10%", checker.Violation},
		{"fatal: " + failed, "", checker.Violation},
		{"fatal: " + failed, "at T+5s disk-sync-error n2 for 1s rate=10%", checker.Violation},
		{"fatal: " + failed, "at T+5s disk-sync-error all for 1s rate=10%", checker.OK},
		{"fatal: " + full, "at T+5s disk-sync-error n1 for 1s rate=10%", checker.Violation},
		{"fatal: " + full, "at T+5s disk-full n1 for 1s", checker.OK},
		{"fatal: " + rotten + cluster.BecauseOfRot, "at T+5s bit-rot n1 for 1s", checker.OK},
		{"fatal: " + rotten, "at T+5s bit-rot n1 for 1s", checker.Violation}, // another disk, before or since
		{"fatal: " + rotten, "at T+5s bit-rot n2 for 1s", checker.Violation},
		{"fatal: " + rotten, "at T+5s disk-read-error n1 for 1s rate=10%", checker.Violation},
		{"fatal: " + storage.ErrRolledBack.Error() + cluster.BecauseOfRot, "at T+5s store-damage n1 for 1s damage=older", checker.OK},
		{"fatal: " + storage.ErrRolledBack.Error(), "", checker.Violation},
		{"fatal: " + storage.ErrRolledBack.Error(), "at T+5s store-damage n1 for 1s damage=older", checker.Violation}, // an earlier disk
		{"fatal: " + storage.ErrRolledBack.Error(), "at T+5s store-damage n2 for 1s damage=older", checker.Violation},
		{"fatal: " + crypt.ErrWrongKey.Error(), "at T+5s store-damage n2 for 1s damage=foreign", checker.Violation},
		{"fatal: replica: r3: committed to 7, but the log ends at 5", "at T+5s bit-rot n1 for 1s", checker.Violation},
		{"fatal: mvcc: the version at \"a\" is corrupt: checksum mismatch", "at T+5s bit-rot n1 for 1s", checker.Violation},
		{"fatal: " + strayed, "at T+5s crash n1 for 1s", checker.Violation},
		{"fatal: " + strayed, "at T+5s clock-step n2 by=5ms", checker.Violation},
		{"fatal: " + strayed, "at T+5s clock-step n2 by=1s", checker.OK},
		{"out of memory: 2 of 1 bytes", "", checker.Violation},
		{"panic: told by another check", "", checker.OK},
	} {
		x, r := happened(t, "calm", nil)
		clear(x.Offsets)
		x.Scenario.Topology.Regions[0].Disk = 1 << 20 // a small disk explains nothing
		x.cluster = &cluster.Cluster{}
		x.Scenario.Faults.To = spec.Duration(10 * time.Second)
		plan, err := nemesis.ParsePlan(c.plan)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range plan.Faults {
			r.Faults = append(r.Faults, nemesis.Report{Fault: f, Done: 1, Count: 1, Start: f.At.T})
		}
		r.Deaths = []string{"n1: " + c.why}
		if v := x.unprovoked(r); v.Valid != c.want {
			t.Errorf("%q with the faults %q: %s", c.why, c.plan, v)
		}
	}
}

// A disk that fails in no plan takes its node with it, which is started again at once: the run
// says so all the same, also if it is cut short.
func TestUnprovokedDeathIsAViolation(t *testing.T) {
	s, err := Load("calm")
	if err != nil {
		t.Fatal(err)
	}
	x := laidOut(t, s, Options{Until: sim.Time(8 * time.Second)})
	x.sim.Schedule(5*time.Second, "a disk fails", func() {
		failing := x.cluster.Nodes()[0].Disk().SyncError(disk.Trigger{PerMillion: 1_000_000})
		x.sim.Schedule(time.Second, "and is mended", failing.Heal)
	})
	x.life.Work()
	for _, v := range judged(x).Verdicts {
		if v.Check == "deaths" && v.Valid == checker.Violation {
			return
		}
	}
	t.Errorf("nobody objects: %v", x.deaths())
}
