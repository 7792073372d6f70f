package program

import (
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest"
	"simulacrum/simtest/run"
)

// machines is a system of testdata/tool whose clients read and write keys.
func machines(t *testing.T, nodes int, faults Faults, args ...string) *simtest.System {
	t.Helper()
	f := &File{Name: "machines", Duration: "8s", Program: tool(args...), Client: Requests{Read: "GET /{key}", Write: "PUT /{key} {value}"},
		Topology: Topology{Region: []Region{{Name: "here", Nodes: nodes, Clients: 2}}}, Faults: faults}
	f.Program.AllowExit = []int{1} // mapped-store -exits
	s, err := f.System()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// What a program stores in a mapped file outlives its process, however that ends. It outlives a loss of power after msync, and not always without.
func TestMappedStore(t *testing.T) {
	soak.Slow(t)
	crash := Faults{Families: []string{}, Plan: []string{"at T+1s crash n1 for 100ms", `at probe "guest: connection accepted" n1 #4 crash for 100ms`}}
	power := Faults{Families: []string{}, Plan: []string{"at T+2s power-loss n1 for 100ms times=4 every=1s"}}
	for _, s := range []*simtest.System{machines(t, 1, crash, "mapped-store", "-exits"), machines(t, 1, power, "mapped-store", "-msync")} {
		for seed := uint64(1); seed <= 2; seed++ {
			if r := once(t, s, seed); r.Exit != run.ExitOK {
				t.Errorf("%sseed %d: %v", s.Text, seed, r.Verdicts)
			}
		}
	}
	if v := found(t, machines(t, 1, power, "mapped-store")); v.Check != "register" {
		t.Errorf("without msync: %v", v)
	}
}

// A program finds its machine's name, addresses, locks and disk, and reaches other machines by UDP unless a partition is between them.
func TestMachine(t *testing.T) {
	soak.Slow(t)
	text := output(t, once(t, machines(t, 2, Faults{Families: []string{}, Plan: []string{"at T+1.5s partition isolate n2 for 1s"}}, "machine"), 1))
	for _, want := range []string{
		"name: n1 [127.0.0.1/8 10.0.0.1/8 ::1/128]", "locks: <nil> true", "disk: 1024 GiB", "a read syncs: false", "mapped: [0 2 3] [0 2 3] [1 0 0] true",
		"spins: true", "too long: true", `echo 1: "no 1 from 10.0.0.1" true`, `echo 2: "" false`, `echo 7: "no `,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the output lacks %q:\n%s", want, text)
		}
	}
}
