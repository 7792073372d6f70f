package timeline

import (
	"slices"
	"strings"
	"time"

	"simulacrum/sim"
	"simulacrum/sim/env"
)

const (
	// probeWindow is how long before the anomaly all probes are recorded, and stallWindow the same
	// for an outage. Before that, only the first rareVisits of each probe and machine are.
	probeWindow, stallWindow = 3 * time.Second, 30 * time.Second
	rareVisits               = 32
)

// guestProbePrefix begins the probes that the simulator reaches for a guest. They name no code of the program.
const guestProbePrefix = "guest: "

// Recorder collects the events of one repetition of a run. It does not change the run.
type Recorder struct {
	Subject
	nodes []string // all of the topology
	sim   *sim.Sim

	processes []entry
	logs      Logs
	roles     []roleChange
	holders   map[role]string // looked up only

	probesFrom sim.Time
	visited    int // how many probes were reached since then
	visits     []*visit
	visitsBy   map[visitKey]*visit // looked up only

	// Readable rewrites the texts of steps. A caller of Step must set it.
	Readable   func(string) string
	client     func() string
	steps      []step
	changes    []step
	opOfTxn    map[string]int // looked up only
	opOfSeries map[int]int    // looked up only
	lastOp     map[string]int // by client, among the first begun of the history; looked up only
	begun      int
}

// NewRecorder returns a recorder for the timeline of an anomaly.
func NewRecorder(s Subject) *Recorder {
	r := &Recorder{Subject: s, holders: map[role]string{}, visitsBy: map[visitKey]*visit{}, opOfTxn: map[string]int{}, opOfSeries: map[int]int{}, lastOp: map[string]int{}, probesFrom: s.At.Add(-probeWindow)}
	if s.Stalled {
		r.probesFrom = s.At.Add(-stallWindow)
	}
	for _, node := range s.Topology.All() {
		r.nodes = append(r.nodes, node.Name)
	}
	for _, op := range s.Ops {
		r.probesFrom = min(r.probesFrom, sim.Time(op.Call))
	}
	return r
}

// Attach listens to the probes of a simulation that has not executed an event yet. client returns the
// client for which the present event works, or "".
func (r *Recorder) Attach(s *sim.Sim, client func() string) {
	r.sim, r.client = s, client
	s.OnProbe(func(p *sim.Proc, probe env.Probe, count int64) {
		if !r.isBeforeAnomaly() {
			return
		}
		if name, isRole := strings.CutPrefix(string(probe), env.RolePrefix); isRole {
			r.noteRole(role{name, s.Range()}, p.Name())
			return
		}
		isWanted := s.Now() >= r.probesFrom || count <= rareVisits
		if isWanted && !strings.HasPrefix(string(probe), guestProbePrefix) {
			r.noteProbe(probe, p.Name(), r.operationOf(client()))
		}
	})
}

// AfterEvent must be called after each event. It finds the exact time of the anomaly.
func (r *Recorder) AfterEvent() {
	if r.sim.Events() == r.Event {
		r.At = r.sim.Now()
	}
}

func (r *Recorder) isBeforeAnomaly() bool { return r.sim.Events() <= r.Event }

// Log is the sim.Config.OnLog of the repetition.
func (r *Recorder) Log(at sim.Time, who, line string) {
	if r.sim == nil || !slices.Contains(r.nodes, who) {
		return
	}
	reason, dies := strings.CutPrefix(line, "dies: ")
	starts := strings.HasPrefix(line, "starts: ")
	switch {
	case !r.isBeforeAnomaly():
		r.logs.AddLater(who, line)
	case dies:
		r.processes = append(r.processes, newEntry(at, r.sim.Events(), who, kindProcess, "ends: "+reason))
	case starts && at > 0:
		r.processes = append(r.processes, newEntry(at, r.sim.Events(), who, kindProcess, "starts"))
	case !starts && !isAboutSimulator(line):
		for each := range strings.Lines(line) {
			r.logs.Add(at, who, each)
		}
	}
}

// isAboutSimulator reports whether a line states what the seed has drawn for a guest, which differs on each node.
func isAboutSimulator(line string) bool {
	return strings.HasPrefix(line, "scheduler: ") || strings.HasPrefix(line, "machine: ")
}

func (r *Recorder) processEntries(nodes []string) []entry {
	return slices.DeleteFunc(slices.Clone(r.processes), func(e entry) bool { return !slices.Contains(nodes, e.Where) })
}
