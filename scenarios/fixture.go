package scenarios

import (
	"slices"

	"github.com/BurntSushi/toml"

	"simulacrum/cluster"
	"simulacrum/cluster/fixture"
	"simulacrum/db/server"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// validateFixture refuses fixture = true for a workload that has none.
func (s *Scenario) validateFixture() (toml.Key, error) {
	if !s.Workload.Fixture {
		return nil, nil
	}
	w, err := Workloads().New(s.Workload.Name, s.Params())
	if err == nil {
		_, err = driver.FixtureOf(w)
	}
	return toml.Key{"workload", "fixture"}, err
}

// loadFixture returns the initial data of the run, or nil if it has neither a snapshot nor a fixture.
func (x *run) loadFixture() (*fixture.Fixture, error) {
	if err := x.loadSnapshot(); err != nil {
		return nil, err
	}
	if s := x.opt.Snapshot; s != nil {
		return s.Fixture(x.fixtureLayout())
	}
	if !x.Scenario.Workload.Fixture {
		return nil, nil
	}
	f, err := driver.FixtureOf(x.workload)
	if err != nil {
		return nil, err
	}
	f.Schema = slices.Concat(cluster.ItemsSchema(x.workload.Splits()), f.Schema)
	return fixture.Load(f, x.fixtureLayout())
}

func (x *run) fixtureLayout() fixture.Layout {
	return fixture.Layout{
		Format:     storage.TableFormatOf(func(k *env.Knob) int64 { return x.Knob(k.Name, k.Default) }),
		RangeBytes: x.inForce(server.Knobs(), "range.max.bytes", 0),
	}
}
