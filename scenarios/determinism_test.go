package scenarios

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/db/server"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/simtest/spec"
)

// quickSample names a key-value, a transactional and a SQL scenario. CI's sweeps compare the runs of
// all scenarios.
var quickSample = []string{"default", "savepoints", "sql-bank"}

// sample returns one short run of each scenario of quickSample, in one region with two clients. In a
// soak run it returns one of every scenario, with its whole topology.
func sample(t *testing.T) []*Resolved {
	t.Helper()
	var all []*Resolved
	for i, name := range soak.Size(quickSample, List()) {
		s := shortened(t, name)
		if !soak.Enabled() {
			s.Topology.Regions = s.Topology.Regions[:1]
			s.Topology.Regions[0].Clients = 2
		}
		r, err := s.Resolve(uint64(11+i), server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	return all
}

// shortened is a scenario cut to some seconds of faults. Of its plan is left what fits into
// those.
func shortened(t *testing.T, name string) *Scenario {
	t.Helper()
	whole, err := Load(name)
	if err != nil {
		t.Fatal(err)
	}
	short := *whole
	short.Faults.From, short.Faults.To = spec.Duration(4*time.Second), spec.Duration(12*time.Second)
	short.Duration, short.Checks.Liveness = spec.Duration(14*time.Second), spec.Duration(10*time.Second)
	short.Checks.Placement = min(short.Checks.Placement, short.Checks.Liveness)
	short.Faults.Plan = slices.DeleteFunc(slices.Clone(whole.Faults.Plan), func(line string) bool {
		alone := short
		alone.Faults.Plan = []string{line}
		_, err := Parse(alone.String())
		return err != nil
	})
	s, err := Parse(short.String())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// fewClients returns the shortened default scenario with two clients in each region, for tests that
// repeat a run several times. In a quick test it has one region.
func fewClients(t *testing.T) *Scenario {
	t.Helper()
	s := shortened(t, "default")
	if !soak.Enabled() {
		s.Topology.Regions = s.Topology.Regions[:1]
	}
	for i := range s.Topology.Regions {
		s.Topology.Regions[i].Clients = 2
	}
	return s
}

// account is all that must be the same each time: the trace, each check's word, and what
// clients were told, at which moments.
func account(t *testing.T, r *Resolved) []string {
	res, err := Run(r, Options{})
	if err != nil {
		t.Error(err)
		return []string{err.Error()}
	}
	lines := []string{fmt.Sprintf("trace %016x", res.Hash), fmt.Sprint(res.Events, " events")}
	for _, v := range res.Verdicts {
		if v.Check == "obligations" && v.Valid == checker.OK { // a pinned run has no families to account for
			continue
		}
		lines = append(lines, fmt.Sprint(v.Check, " ", v.Valid))
	}
	for i := range res.History.Ops {
		lines = append(lines, res.History.Ops[i].String())
	}
	return lines
}

// writeAccounts makes the runs in order and writes their accounts into a file.
func writeAccounts(t *testing.T, runs []*Resolved, name string) {
	var all [][]string
	for _, r := range runs {
		all = append(all, account(t, r))
	}
	text, err := json.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// sideBySide makes each run twice, in a drawn order, four at a time: as it is, and with
// messages handed over the other way.
func sideBySide(t *testing.T, runs []*Resolved) (got, flipped [][]string) {
	got, flipped = make([][]string, len(runs)), make([][]string, len(runs))
	var wg sync.WaitGroup
	next := make(chan int)
	for range 4 {
		wg.Go(func() {
			for i := range next {
				if i < len(runs) {
					got[i] = account(t, runs[i])
					continue
				}
				r := *runs[i-len(runs)]
				r.Decode = !r.Decode
				flipped[i-len(runs)] = account(t, &r)
			}
		})
	}
	for _, i := range rand.New(rand.NewPCG(1, 2)).Perm(2 * len(runs)) {
		next <- i
	}
	close(next)
	wg.Wait()
	return got, flipped
}

// elsewhere names the file into which this test, in a process of its own, writes its accounts.
const elsewhere = "SIMULATE_ACCOUNTS"

// elsewhereEvery selects the runs that the other process repeats.
const elsewhereEvery = 3

// A run is the same whatever else the process did before, does beside it, on how many
// threads, and however often memory is collected. Nothing of a run stays behind. And clients
// are told the same, at the same moments, whether messages are handed over as they are or
// encoded and decoded: no receiver depends on the sender's memory, and no field is lost on
// the way.
//
// Each sampled scenario runs twice here, in a shuffled order and beside others, once with messages handed
// over the other way. Some also run in another process, on one thread and with frequent garbage
// collection; .ci/nightly makes that comparison for all scenarios at their full length.
func TestSameRunWhateverTheHost(t *testing.T) {
	soak.Slow(t)
	runs := sample(t)
	if name := os.Getenv(elsewhere); name != "" {
		var some []*Resolved
		for i := 0; i < len(runs); i += elsewhereEvery {
			some = append(some, runs[i])
		}
		writeAccounts(t, some, name)
		return
	}
	file := filepath.Join(t.TempDir(), "accounts")
	other := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	other.Env = append(os.Environ(), elsewhere+"="+file, "GOMAXPROCS=1", soak.Size("GOGC=100", "GOGC=10"))
	var said bytes.Buffer
	other.Stdout, other.Stderr = &said, &said
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}

	// The first run leaves behind what is made only once, and a run with a fixture leaves it in a cache.
	for i, r := range runs {
		if i == 0 || r.Scenario.Workload.Fixture {
			account(t, r)
		}
	}
	goroutines, heap := runtime.NumGoroutine(), live()
	got, flipped := sideBySide(t, runs)
	if err := other.Wait(); err != nil {
		t.Fatalf("%v\n%s", err, &said)
	}

	var want [][]string
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &want); err != nil {
		t.Fatal(err)
	}
	for i, r := range runs {
		if i%elsewhereEvery == 0 {
			differ(t, r, "in a process of its own, on one thread", want[i/elsewhereEvery], "here", got[i])
		}
		differ(t, r, fmt.Sprint("decode=", r.Decode), got[i][1:], "the other way", flipped[i][1:]) // a trace has checksums of what is encoded
	}
	got, flipped, want, text = nil, nil, nil, nil
	if now := settled(goroutines); now > goroutines {
		t.Errorf("%d goroutines before all runs, %d after", goroutines, now)
	}
	if now := live(); now > heap+heapSlack {
		t.Errorf("%d bytes were live after the first run, %d after %d", heap, now, 2*len(runs)+1)
	}
}

// differ shows where two accounts of a run part, if they do.
func differ(t *testing.T, r *Resolved, one string, a []string, other string, b []string) {
	t.Helper()
	for i := range max(len(a), len(b)) {
		if i >= len(a) || i >= len(b) || a[i] != b[i] {
			t.Errorf("%s, seed %d, line %d:\n%s: %s\n%s: %s", r.Scenario.Name, r.Seed, i,
				one, a[min(i, len(a)-1)], other, b[min(i, len(b)-1)])
			return
		}
	}
}

// heapSlack is far below what one run holds, and above what the runtime keeps.
const heapSlack = 4 << 20

// live is the heap that a full collection leaves.
func live() uint64 {
	runtime.GC()
	runtime.GC() // what finalizers and pools let go at the first
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// settled waits a little for goroutines that are about to end.
func settled(want int) int {
	n := runtime.NumGoroutine()
	for i := 0; i < 100 && n > want; i++ {
		time.Sleep(10 * time.Millisecond)
		n = runtime.NumGoroutine()
	}
	return n
}

// A pinned run is the run itself, once it has been written and read back; so is
// one that is stopped early, as far as it goes; and another future has the same
// past.
func TestPinnedCutAndForked(t *testing.T) {
	short := fewClients(t)
	short.Vary.Window = false
	r, err := short.Resolve(5, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	whole, err := Run(r, Options{})
	if err != nil {
		t.Fatal(err)
	}
	s, err := Parse(r.Pin().String())
	if err != nil {
		t.Fatal(err)
	}
	pinned, err := s.Resolve(r.Seed, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	if got, want := account(t, pinned), account(t, r); !slices.Equal(got, want) {
		t.Errorf("pinned:\n%s\ndrawn:\n%s", got[0], want[0])
	}
	agree := func(how string, c []uint64, least int) {
		n := 0
		for n < len(c) && n < len(whole.Checkpoints) && c[n] == whole.Checkpoints[n] {
			n++
		}
		if n < least {
			t.Errorf("%s: %d checkpoints agree with the whole run, want %d", how, n, least)
		}
	}
	cut, err := Run(r, Options{Until: whole.End / 2})
	if err != nil {
		t.Fatal(err)
	}
	agree("cut", cut.Checkpoints, len(cut.Checkpoints))
	if got := checker.Worst(cut.Verdicts...); got != checker.Vacuous {
		t.Errorf("a run that was cut is %s: nobody has judged it", got)
	}
	late := sim.Time(r.Duration).Add(time.Second) // the clients have stopped, and the run goes on
	if cut, err = Run(r, Options{Until: late}); err != nil || !cut.Cut || cut.End != late {
		t.Errorf("to be stopped at %s: %v; cut %t, ended at %s", late, err, cut.Cut, cut.End)
	}
	at := whole.Events / 2
	forked, err := Run(r, Options{ForkAt: at, ForkSeed: 99})
	if err != nil {
		t.Fatal(err)
	}
	agree("forked", forked.Checkpoints, int(at)/4096)
	if forked.Hash == whole.Hash || forked.Findings != nil && whole.Findings == nil {
		t.Errorf("the fork ended as the whole run did, or broke: trace %016x, findings %v", forked.Hash, forked.Findings)
	}
	watched, err := Run(r, Options{Record: true})
	if err != nil {
		t.Fatal(err)
	}
	if watched.Hash != whole.Hash {
		t.Errorf("recording changed the run")
	}
}
