package live

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/monitor"
	"simulacrum/internal/app/suite"
	"simulacrum/nemesis/faultspec"
	"simulacrum/scenarios"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// EachCommit is simulate exec -each-commit for a Go test. It runs the test once as it is, and then twice
// for each commit that writes: the connection is cut after the commit has taken effect, and before it
// has. Both look the same to a program, which must come to the right result in each. Further runs cut
// before and after each different statement of these transactions. Each run is a subtest with a new cluster.
//
// A run that fails names the statements of its commit, and prints the line that replays it. Commits of
// Config.Setup are not counted. A test without any commit fails as vacuous.
func EachCommit(t *testing.T, cfg Config, test func(t *testing.T, s *Session)) {
	t.Helper()
	search(t, cfg, suite.Config{EachCommit: true}, test)
}

// EachRace is simulate exec -each-race for a Go test. It runs the test once as it is, and then holds a
// connection at each statement, commit and response in turn, so that the test's other connections can
// overtake it. It also replays the requests sent to URL("") against each other, which finds possible
// races in a test that sends them one at a time. Each run is a subtest with a new cluster, which has
// the defaults of Config.ForRaces.
//
// A lost update, a write skew or a possible race fails the test, unless Config.Races accepts it. A
// failed run prints the statements of both sides, and the first with each cause is repeated under
// SERIALIZABLE. Config.Setup is never held.
func EachRace(t *testing.T, cfg Config, test func(t *testing.T, s *Session)) {
	t.Helper()
	sc, err := scenarios.Load(cmp.Or(cfg.Scenario, "live"))
	if err != nil {
		t.Fatal(err)
	}
	search(t, cfg.ForRaces(sc), suite.Config{
		EachRace: true, Pairs: suite.DefaultPairs, Timeout: suite.DefaultTimeout,
		Filter: faultspec.Filter{WithoutDDL: true}, Invariants: slices.Concat(sc.Always, cfg.Always),
	}, test)
}

// search makes each run of a search a subtest.
func search(t *testing.T, cfg Config, config suite.Config, test func(*testing.T, *Session)) {
	t.Helper()
	config.Simulator, config.Waive = cfg.Simulator(), cfg.Waive
	if cfg.Races != nil {
		config.Accept = cfg.Races.Accept
	}
	suite.SearchTest(t, config, func(q suite.TestRun) (cluster suite.Cluster, passed bool) {
		selected, skipped := false, false
		body := func(t *testing.T) {
			selected = true
			defer func() { skipped = t.Skipped() }() // Skip does not return
			s := cfg.startRun(t, q)
			cluster = searchedSession{s}
			test(t, s)
		}
		passed = t.Run(q.Name, body)
		if q.Required && !selected { // the subtests that -run selects need the counts of this run
			body(t)
			passed = !t.Failed()
		}
		if skipped {
			return nil, passed
		}
		return cluster, passed
	})
}

// startRun starts the session of a run in a search, and arms its faults.
func (cfg Config) startRun(t *testing.T, q suite.TestRun) *Session {
	q.Cluster.Dir = "" // ForTest then creates a folder that outlives a failed test
	if cfg.Dir != "" {
		q.Cluster.Dir = filepath.Join(cfg.Dir, strings.ReplaceAll(path.Base(t.Name()), "_", "-"))
	}
	s := ForTest(t, cfg.forRun(q.Cluster))
	direct := s.URL("")
	url, err := q.Arm(searchedSession{s})
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range q.Faults {
		t.Log(f)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.proxies = map[string]string{direct: url}
	return s
}

// Simulator returns the function with which simulate exec starts its clusters. Tests use Start.
func (cfg Config) Simulator() suite.Simulator {
	return func(c suite.ClusterConfig) (suite.Cluster, error) {
		s, err := Start(cfg.forRun(c))
		if err == nil {
			s.endSetup() // its Past is the command of -setup
		}
		return searchedSession{s}, err
	}
}

// forRun returns the configuration of one cluster of a search.
func (cfg Config) forRun(c suite.ClusterConfig) Config {
	cfg.Dir = c.Dir
	cfg.Seed = cmp.Or(c.Seed, cfg.Seed)
	cfg.Epoch = cmp.Or(c.Epoch, cfg.Epoch)
	if c.Past != nil {
		cfg.Past = c.Past
	}
	if c.WithoutInvariants {
		cfg.Always = nil
	}
	if c.Upgraded {
		return cfg.Upgraded()
	}
	return cfg
}

// searchedSession is a session in its role as the cluster of a search.
type searchedSession struct{ *Session }

func (s searchedSession) URL() string { return s.Session.URL("") }

func (s searchedSession) Stop() (suite.Outcome, error) {
	res, err := s.Session.Stop()
	if err != nil {
		return suite.Outcome{}, err
	}
	o := suite.Outcome{ClusterFaults: res.Faults, Unsupported: s.Unsupported()}
	// The search adds remarks, so Report settles them again.
	o.Verdicts, o.Injections, o.Races = checker.Unsettle(res.Verdicts), res.Injections, res.RaceSearch()
	nodes := res.Topology.Nodes
	for _, n := range nodes {
		if n.Region == nodes[0].Region {
			o.Nodes = append(o.Nodes, n.Name)
		}
	}
	o.Report = func(q run.Request, judged monitor.Result, triage *run.Triage, wall time.Duration) (*run.Result, error) {
		q.Seed = res.Seed
		res.Verdicts, res.Injections = judged.Verdicts, judged.Injections
		outcome := res.Outcome()
		outcome.Remarks.Merge(judged.Remarks...)
		outcome.Triage = triage
		return harness.Conclude(q, outcome, wall), nil
	}
	return o, nil
}
