package scenarios

import (
	"fmt"
	"slices"
	"strconv"

	"simulacrum/cluster/replaydb"
	"simulacrum/db/server"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/nemesis"
	"simulacrum/simtest/spec"
)

// ResolveCluster returns the cluster that a SQL script declares, and the index of its gateway.
func ResolveCluster(c repro.Cluster, seed uint64) (r *Resolved, gateway int, err error) {
	s, err := Load("calm")
	if err != nil {
		return nil, 0, err
	}
	s = s.OneRegion(c.Nodes())
	s.Topology.Regions, s.Knobs.Set = nil, map[string]spec.Setting{}
	for _, region := range c.Regions {
		var zones []string
		for i := range region.Zones {
			zones = append(zones, string(rune('a'+i)))
		}
		s.Topology.Regions = append(s.Topology.Regions, spec.Region{Name: region.Name, Zones: zones, Nodes: 1, Clients: 1})
	}
	for _, k := range c.Knobs {
		var value spec.Setting
		if value.N, err = strconv.ParseInt(k.Value, 10, 64); err != nil {
			if err := value.UnmarshalTOML(k.Value); err != nil {
				return nil, 0, fmt.Errorf("knob %s: %w", k.Name, err)
			}
		}
		s.Knobs.Set[k.Name] = value
	}
	if _, err := s.Spec().Validate(); err != nil {
		return nil, 0, err
	}
	if r, err = s.Resolve(seed, server.Knobs(), server.Probes()); err != nil {
		return nil, 0, err
	}
	if c.Gateway != "" {
		if gateway = slices.IndexFunc(r.Topology.Nodes, func(n nemesis.Place) bool { return n.Name == c.Gateway }); gateway < 0 {
			return nil, 0, fmt.Errorf("there is no node %s: the cluster has n1 to n%d", c.Gateway, c.Nodes())
		}
	}
	return r, gateway, nil
}

// scriptCluster returns the cluster of a run, as far as a script can declare it.
func (r *Resolved) scriptCluster() (c repro.Cluster) {
	for _, region := range r.Scenario.Topology.Regions[:min(len(r.Scenario.Topology.Regions), repro.MaxRegions)] {
		if nodes := region.Nodes * max(1, len(region.Zones)); nodes > 0 {
			c.Regions = append(c.Regions, repro.Region{Name: region.Name, Zones: min(nodes, repro.MaxZones)})
		}
	}
	for _, k := range r.Knobs {
		c.Knobs = append(c.Knobs, repro.Knob{Name: k.Name, Value: k.Value.String()})
	}
	return c
}

// scriptSession is a connection to a declared cluster. It implements repro.Session.
type scriptSession struct {
	serial.Session
	stage *Stage
}

// openScriptSession starts the cluster on which `simulate sql` runs a script with this declaration.
func openScriptSession(c repro.Cluster) (repro.Session, error) {
	r, gateway, err := ResolveCluster(c, 1)
	if err != nil {
		return nil, err
	}
	stage := NewStage(r, Options{})
	session, err := replaydb.Connect(stage.Sim, stage.Cluster, gateway)
	if err != nil {
		stage.Close()
		return nil, err
	}
	return scriptSession{session, stage}, nil
}

// Exec implements repro.Session.
func (s scriptSession) Exec(sql string) repro.Result {
	r, err := s.Session.Exec(sql)
	if err != nil {
		return repro.Result{Code: serial.CodeInternal, Message: err.Error()}
	}
	return r
}

// Close implements repro.Session.
func (s scriptSession) Close() { s.stage.Close() }
