package program

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/guest"
	"simulacrum/simtest/world"
)

// Most functions that a server calls encode, log or count, and a fault there is like one in their
// caller. So each run of several nodes limits its wildcards to one of the sets below. Two of them
// are learned from the stacks of the goroutines before the first wildcard starts to wait. The set
// must not change after that: a plan that names the chosen function counts the same calls.
type functionSet uint8

const (
	// sampledPackages are the program's own, and a random share of its libraries.
	sampledPackages functionSet = iota
	// activePackages start goroutines or sync files, as consensus and storage libraries do.
	activePackages
	// ioPaths are those functions of activePackages that wait for a sync or for the network.
	ioPaths
	// focused functions are those of Program.Focus.
	focused
)

// stackSamples is the most samples that a run takes at syncs, and again at calls. That is enough to
// see each step of a write, and costs less than the start of a process.
const stackSamples = 32

var (
	syncFrame    = regexp.MustCompile(`^(os|syscall|golang\.org/x/sys/unix)\.\S*[sS]ync`)
	networkFrame = regexp.MustCompile(`^net(/http)?\.\S*\.(Read|Write|RoundTrip)`)
)

// isSyncFrame and isNetworkFrame reject most frames without the slower regular expression.
func isSyncFrame(frame string) bool {
	return strings.Contains(frame, "ync") && syncFrame.MatchString(frame)
}

func isNetworkFrame(frame string) bool {
	return strings.HasPrefix(frame, "net") && networkFrame.MatchString(frame)
}

// functionSelector decides which functions the wildcards of one run can choose.
type functionSelector struct {
	set      functionSet
	salt     uint64 // see isChosen
	focus    []string
	sim      *sim.Sim
	monitor  *monitor
	deadline sim.Time // of learning

	nextAtSync, nextAtCall sim.Time
	active, onPath         map[string]bool // packages and functions; looked up only
}

// focusKey is the name under which the programs of a world share the prefixes in their Focus.
const focusKey = "focus"

// selectorOf returns the selector of a process's run.
func selectorOf(e env.Env) *functionSelector {
	return world.Shared(e, "function selector", func() *functionSelector {
		rng := world.Simulation(e).Rand("guest libraries")
		s := &functionSelector{
			salt: rng.Uint64(), focus: world.Shared(e, focusKey, func() []string { return nil }),
			sim: world.Simulation(e), monitor: monitorOf(e), active: map[string]bool{}, onPath: map[string]bool{},
		}
		isCluster := world.BackendOf(e) == nil && len(world.Topology(e).Nodes) > 1
		switch {
		case len(s.focus) > 0 && rng.IntN(4) != 0:
			s.set = focused
		case isCluster:
			s.set = []functionSet{sampledPackages, activePackages, activePackages, ioPaths, ioPaths}[rng.IntN(5)]
		}
		if s.set == activePackages || s.set == ioPaths {
			s.deadline = sim.Time(world.Patterns(e).FirstChoice())
		}
		return s
	})
}

// isLearning reports whether the set of functions may still change.
func (s *functionSelector) isLearning() bool { return s.sim.Now() < s.deadline }

// sample reads the stacks of all nodes if the time next has come, and advances it. While one node
// syncs, the others wait for its response.
func (s *functionSelector) sample(e env.Env, next *sim.Time) {
	if s.sim.Now() < *next || !s.isLearning() {
		return
	}
	*next = s.sim.Now() + s.deadline/stackSamples
	for _, node := range world.Topology(e).Nodes {
		if in := s.monitor.incarnations[node.Name]; in != nil {
			for _, g := range in.control.Goroutines() {
				s.learn(g)
			}
		}
	}
}

// learn adds what the stack of a goroutine shows.
func (s *functionSelector) learn(g guest.Goroutine) {
	creator, _, _ := strings.Cut(g.Creator, " ")
	s.active[packageOf(creator)] = true
	syncs := slices.ContainsFunc(g.Frames, isSyncFrame)
	if !syncs && !slices.ContainsFunc(g.Frames, isNetworkFrame) {
		return
	}
	for _, frame := range g.Frames {
		name, _, _ := strings.Cut(frame, " ")
		s.onPath[name] = true
		if syncs {
			s.active[packageOf(name)] = true
		}
	}
}

// selects reports whether wildcards can choose a function.
func (s *functionSelector) selects(f function) bool {
	isActive := f.pkg == "main" || s.active[f.pkg]
	switch {
	case !f.own && !f.library:
		return false
	case s.set == focused:
		return slices.ContainsFunc(s.focus, f.hasPrefix)
	case s.set == sampledPackages || len(s.onPath) == 0: // the nodes had done nothing to learn from
		return f.own || isChosen(f.pkg, s.salt)
	case s.set == ioPaths:
		return isActive && s.onPath[f.name]
	}
	return isActive
}

// hasPrefix reports whether the function's name, with or without the folder of its import path,
// begins with a prefix.
func (f function) hasPrefix(prefix string) bool {
	return strings.HasPrefix(f.name, prefix) || strings.HasPrefix(f.name[strings.LastIndexByte(f.name, '/')+1:], prefix)
}

// focus returns the prefixes in the Focus of all programs.
func (all parts) focus() (prefixes []string) {
	for _, p := range all.programs() {
		prefixes = append(prefixes, p.Focus...)
	}
	return prefixes
}

// checkFocus returns an error if a prefix in the Focus of a compiled program selects no function.
func (p *process) checkFocus() error {
	if len(p.spec.Focus) == 0 {
		return nil
	}
	loaded.Lock()
	defer loaded.Unlock()
	if err := p.program.listFunctions(); err != nil {
		return err
	}
	for _, prefix := range p.spec.Focus {
		if !slices.ContainsFunc(p.program.functions, func(f function) bool { return (f.own || f.library) && f.hasPrefix(prefix) }) {
			return fmt.Errorf(`focus has %q, which begins no function outside of the standard library: write an import path, or a name such as "raft.(*Raft)"`, prefix)
		}
	}
	return nil
}
