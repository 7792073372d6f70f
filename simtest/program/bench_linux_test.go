package program

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"simulacrum/internal/host/cputime"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/run"
)

// etcd is the system of etcd.toml. The first use downloads and compiles it.
func etcd(b *testing.B) *simtest.System {
	s, err := Load("../../scenarios/guests/etcd.toml")
	if err != nil {
		b.Fatal(err)
	}
	if err := s.Prepare(); err != nil {
		b.Skip("etcd cannot be had: ", err)
	}
	return s
}

// BenchmarkEtcd is whole runs of etcd.toml from seed 1 on, with the start of the nodes and the checks.
//
//	go test ./simtest/program -run '^$' -bench Etcd -benchtime 10x
func BenchmarkEtcd(b *testing.B) {
	for _, faults := range []bool{true, false} {
		b.Run(fmt.Sprint("faults=", faults), func(b *testing.B) {
			s := etcd(b)
			if !faults {
				s.Faults = []nemesis.Family{}
			}
			var seed uint64
			var simulated, requests, answered float64
			used := cputime.Used()
			for b.Loop() {
				seed++
				r, err := simtest.Systems{s}.Run(run.Request{Scenario: s.Name, Seed: seed, Out: b.TempDir()})
				if err != nil || r.Exit != run.ExitOK {
					b.Fatal(err, r)
				}
				simulated += time.Duration(r.Virtual).Seconds()
				for _, n := range r.Operations {
					requests, answered = requests+float64(n.OK+n.Failed+n.Info), answered+float64(n.OK)
				}
			}
			b.ReportMetric(simulated/(cputime.Used()-used).Seconds(), "simulated-s/cpu-s")
			b.ReportMetric(requests/simulated, "requests/simulated-s")
			b.ReportMetric(answered/simulated, "ok/simulated-s")
		})
	}
}

// BenchmarkLoad is what each process does first with etcd.
func BenchmarkLoad(b *testing.B) {
	file, err := built(&Program{Package: "go.etcd.io/etcd/server/v3@v3.7.3"})
	if err != nil {
		b.Skip("etcd cannot be had: ", err)
	}
	used := cputime.Used()
	for b.Loop() {
		module, err := os.ReadFile(file)
		if err != nil {
			b.Fatal(err)
		}
		p, err := guest.Compile(module, filepath.Join(cache(), "code"))
		if err != nil {
			b.Fatal(err)
		}
		p.Close()
	}
	b.ReportMetric((cputime.Used()-used).Seconds()/float64(b.N), "cpu-s/op")
}

// BenchmarkRestart crashes a node of etcd 1,000 times, while the other two and one slow client go on. Its time for a start
// includes their work.
//
//	go test ./simtest/program -run '^$' -bench Restart -benchtime 1x
func BenchmarkRestart(b *testing.B) {
	s := etcd(b)
	s.Regions = []simtest.Region{{Name: "here", Zones: 3, Nodes: 1, Clients: 1}}
	for b.Loop() {
		r := restart(b, *s, 1000, 500*time.Millisecond)
		b.ReportMetric(r.each.Seconds(), "cpu-s/start")
		b.ReportMetric(float64(r.resident>>10)/1024, "resident-MiB-grown")
		b.ReportMetric(float64(r.heap>>10)/1024, "of-it-heap-MiB")
		b.ReportMetric(float64(r.reserved>>10)/1024, "reserved-MiB-grown")
	}
}

// restarts is what happened from a tenth of the restarts to the last.
type restarts struct {
	each               time.Duration // of processor time
	resident, reserved int           // bytes by which the process grew
	heap               int           // the simulator's own part of that: disks, output and the history
}

// restart has n1 crash so many times.
func restart(t testing.TB, s simtest.System, times int, every time.Duration) (r restarts) {
	t.Helper()
	var err error
	if s.Plan, err = nemesis.ParsePlan(fmt.Sprintf("at T+3s crash n1 for 10ms times=%d every=%v", times, every)); err != nil {
		t.Fatal(err)
	}
	s.Faults, s.Duration = []nemesis.Family{}, (4*time.Second+time.Duration(times)*every)*4/3
	node, starts := s.Node, 0
	s.Node = func(task env.Task, e env.Env) error {
		if e.Name() != "n1" {
			return node(task, e)
		}
		if starts == times/10 || starts == times {
			resident, reserved := memory(t)
			var own runtime.MemStats
			runtime.ReadMemStats(&own)
			r = restarts{cputime.Used() - r.each, resident - r.resident, reserved - r.reserved, int(own.HeapInuse) - r.heap}
		}
		starts++
		return node(task, e)
	}
	result, err := simtest.Systems{&s}.Run(run.Request{Scenario: s.Name, Seed: 1, Out: t.TempDir()})
	if err != nil || result.Exit != run.ExitOK || starts != times+1 {
		t.Fatal(err, starts, " starts ", result)
	}
	r.each /= time.Duration(times - times/10)
	return r
}

// memory is the size of this process without its garbage, in bytes.
func memory(t testing.TB) (resident, reserved int) {
	debug.FreeOSMemory()
	text, err := os.ReadFile("/proc/self/statm")
	if err == nil {
		_, err = fmt.Sscan(string(text), &reserved, &resident)
	}
	if err != nil {
		t.Error(err)
	}
	return resident * os.Getpagesize(), reserved * os.Getpagesize()
}

// A crashed program leaves nothing behind. One incarnation has megabytes, and reserves gigabytes.
func TestRestartsKeepNoMemory(t *testing.T) {
	soak.Slow(t)
	for engine, times := range map[string]int{"": soak.Size(250, 1000), portableEngine: soak.Size(40, 100)} {
		f := &File{Name: "store", Program: tool("store", "-sync"), Client: Requests{Read: "GET /{key}", Write: "PUT /{key} {value}", Keys: 1, Think: "200ms"},
			Topology: Topology{Region: []Region{{Name: "here", Nodes: 1, Clients: 1}}}}
		f.Program.Engine = engine
		s, err := f.System()
		if err != nil {
			t.Fatal(err)
		}
		if r := restart(t, *s, times, 50*time.Millisecond); r.resident > 32<<20 || r.reserved > 1<<30 {
			t.Errorf("engine %q: %+v", engine, r)
		}
	}
}
