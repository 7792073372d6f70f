package suite

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
)

// raceGroups merges the findings of -each-race that have one cause. A bug usually shows at several
// places of its request.
type raceGroups struct {
	mu      sync.Mutex
	running map[uint64]chan struct{} // by seed; closed when the run has been classified
	names   map[string]string        // of the group, by cause or by fingerprint
}

// start registers a run. The caller calls done when it has ended.
func (g *raceGroups) start(seed uint64) (done func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.running == nil {
		g.running, g.names = map[uint64]chan struct{}{}, map[string]string{}
	}
	ended := make(chan struct{})
	g.running[seed] = ended
	return func() { close(ended) }
}

// awaitEarlier waits for the runs with lower seeds, so that groups do not depend on which ends first.
func (g *raceGroups) awaitEarlier(seed uint64) {
	g.mu.Lock()
	running := maps.Clone(g.running)
	g.mu.Unlock()
	for other, ended := range running {
		if other < seed {
			<-ended
		}
	}
}

// join returns the group that has one of the keys, or else starts one with the given name. The group
// gets the keys and the aliases.
func (g *raceGroups) join(name string, keys, aliases []string) (group string, isNew bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, key := range keys {
		group = cmp.Or(group, g.names[key])
	}
	for _, key := range slices.Concat(keys, aliases) {
		g.names[key] = cmp.Or(g.names[key], group, name)
	}
	return cmp.Or(group, name), group == ""
}

// has reports whether a group has one of the keys.
func (g *raceGroups) has(keys ...string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.ContainsFunc(keys, func(key string) bool { return g.names[key] != "" })
}

// groupFinding adds a finding under a hold to the group of its cause, and reports whether it is the first.
func (r *suiteRunner) groupFinding(s *session) (isNew bool) {
	name, causes := s.triage.Group, s.Races.Causes()
	if s.finding() == nil && len(causes) > 0 {
		name = causes[0]
	}
	keys := append([]string{name}, causes[:min(len(causes), 1)]...)
	var statements []string
	for _, p := range s.Races.Places() {
		// Different bugs may share one write, such as that of an audit log, but hardly all.
		all := p.Statements()
		keys = append(keys, "request: "+strings.Join(all, "; "))
		statements = append(statements, all...)
	}
	r.groups.awaitEarlier(s.trial.seed)
	s.triage.Group, isNew = r.groups.join(name, keys, statements)
	return isNew
}
