package exec

import (
	"cmp"
	"time"

	"simulacrum/internal/app/monitor"
	"simulacrum/internal/app/suite"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/live"
	"simulacrum/simtest/run"
)

// simulator returns a function that starts the clusters of a search with this configuration.
func simulator(cfg live.Config) suite.Simulator {
	return func(c suite.ClusterConfig) (suite.Cluster, error) {
		s, err := live.Start(forRun(cfg, c))
		return searchedSession{s}, err
	}
}

// forRun returns the configuration of one cluster of a search.
func forRun(cfg live.Config, c suite.ClusterConfig) live.Config {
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
type searchedSession struct{ *live.Session }

func (s searchedSession) URL() string { return s.Session.URL("") }

func (s searchedSession) Stop() (suite.Outcome, error) {
	res, err := s.Session.Stop()
	if err != nil {
		return suite.Outcome{}, err
	}
	o := suite.Outcome{ClusterFaults: res.Faults, Unsupported: s.Unsupported()}
	o.Verdicts, o.Injections, o.Races = res.Verdicts, res.Injections, res.RaceSearch()
	nodes := res.Topology.Nodes
	for _, n := range nodes {
		if n.Region == nodes[0].Region {
			o.Nodes = append(o.Nodes, n.Name)
		}
	}
	o.Report = func(q run.Request, judged monitor.Result, wall time.Duration) (*run.Result, error) {
		q.Seed = res.Seed
		res.Verdicts, res.Injections = judged.Verdicts, judged.Injections
		res.AddCaveats(judged.Caveats...)
		return runner.Finish(q, res, wall)
	}
	return o, nil
}
