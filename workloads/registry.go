package workloads

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/workloads/bench"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/frontend"
	"simulacrum/workloads/internal/access"
	"simulacrum/workloads/internal/layers"
	"simulacrum/workloads/internal/levels"
	"simulacrum/workloads/internal/logins"
	"simulacrum/workloads/internal/sqlgen/differential"
	"simulacrum/workloads/internal/sqlgen/replay"
	"simulacrum/workloads/kv"
	"simulacrum/workloads/locks"
	"simulacrum/workloads/pgbench"
	"simulacrum/workloads/sessions"
	"simulacrum/workloads/sql"
)

func definitions() []driver.Definition {
	return slices.Concat(kv.Definitions(), sql.Definitions(), []driver.Definition{sessions.Definition(), frontend.Definition(), locks.Definition(), locks.TableDefinition(), levels.Definition(), logins.Definition(), access.Definition()}, layers.Definitions(), bench.Definitions(), []driver.Definition{replay.Definition(), differential.Definition(), pgbench.Definition(), {
		Name: "idle", Doc: "no operations: external programs connect, or only faults happen",
		New: func(*driver.Base) (Workload, error) { return idle{}, nil },
	}})
}

// lookup returns the named definition, or the zero Definition. Distinct names joined by + stand
// for those workloads together.
func lookup(name string) driver.Definition {
	if names := strings.Split(name, "+"); len(names) > 1 {
		parts := make([]driver.Definition, len(names))
		for i, part := range names {
			if parts[i] = lookup(part); parts[i].New == nil || slices.Contains(names[:i], part) {
				return driver.Definition{}
			}
		}
		return driver.Together(parts)
	}
	for _, d := range definitions() {
		if d.Name == name {
			return d
		}
	}
	return driver.Definition{}
}

// Names returns the names that New accepts.
func Names() []string {
	var names []string
	for _, d := range definitions() {
		names = append(names, d.Name)
	}
	return names
}

// Doc returns a one-line description of a workload, or "" if the name is unknown.
func Doc(name string) string { return lookup(name).Doc }

// Transactional reports whether the clients of a workload run transactions.
func Transactional(name string) bool { return lookup(name).Transactional }

// SpeaksSQL reports whether the clients of a workload must implement SQL.
func SpeaksSQL(name string) bool { return lookup(name).SQL }

// Reads returns the keys and tables of [workload] that a workload uses, such as "txn.ops".
func Reads(name string) []string { return strings.Fields(lookup(name).Reads) }

// Inputs returns the files that a workload reads besides those that its scenario names.
func Inputs(name string) ([]string, error) {
	if list := lookup(name).Inputs; list != nil {
		return list()
	}
	return nil, nil
}

// New creates a workload for one run.
func New(name string, p Params) (Workload, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	d := lookup(name)
	if d.New == nil {
		return nil, fmt.Errorf("no workload is called %q: there are %s", name, strings.Join(Names(), ", "))
	}
	return d.New(driver.NewBase(name, p))
}
