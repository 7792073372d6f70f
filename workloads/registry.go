package workloads

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/workloads/driver"
	"simulacrum/workloads/internal/access"
	"simulacrum/workloads/internal/bench"
	"simulacrum/workloads/internal/frontend"
	"simulacrum/workloads/internal/layers"
	"simulacrum/workloads/internal/levels"
	"simulacrum/workloads/internal/locks"
	"simulacrum/workloads/internal/logins"
	"simulacrum/workloads/internal/sql"
	"simulacrum/workloads/kv"
	"simulacrum/workloads/pgbench"
	"simulacrum/workloads/replay"
	"simulacrum/workloads/sessions"
)

// Registry is a list of workloads with distinct names.
type Registry []driver.Definition

// Builtin returns the workloads of this folder.
func Builtin() Registry {
	sqlFeatures := []driver.Definition{
		sessions.Definition(), frontend.Definition(), locks.Definition(), locks.TableDefinition(),
		levels.Definition(), logins.Definition(), access.Definition(),
	}
	return slices.Concat(kv.Definitions(), sql.Definitions(), sqlFeatures, layers.Definitions(), bench.Definitions(),
		[]driver.Definition{replay.Definition(), pgbench.Definition(), idleDefinition()})
}

// lookup returns the named definition, or the zero Definition. Distinct names joined by + stand
// for those workloads together.
func (r Registry) lookup(name string) driver.Definition {
	if names := strings.Split(name, "+"); len(names) > 1 {
		parts := make([]driver.Definition, len(names))
		for i, part := range names {
			if parts[i] = r.lookup(part); parts[i].New == nil || slices.Contains(names[:i], part) {
				return driver.Definition{}
			}
		}
		return driver.Together(parts)
	}
	for _, d := range r {
		if d.Name == name {
			return d
		}
	}
	return driver.Definition{}
}

// Names returns the names that New accepts.
func (r Registry) Names() []string {
	var names []string
	for _, d := range r {
		names = append(names, d.Name)
	}
	return names
}

// Doc returns a one-line description of a workload, or "" if the name is unknown.
func (r Registry) Doc(name string) string { return r.lookup(name).Doc }

// Transactional reports whether the clients of a workload run transactions.
func (r Registry) Transactional(name string) bool { return r.lookup(name).Transactional }

// SpeaksSQL reports whether the clients of a workload must implement SQL.
func (r Registry) SpeaksSQL(name string) bool { return r.lookup(name).SQL }

// ChangesSchema reports whether the clients of a workload change the schema or lock tables.
func (r Registry) ChangesSchema(name string) bool { return r.lookup(name).ChangesSchema }

// Reads returns the keys and tables of [workload] that a workload uses, such as "txn.ops".
func (r Registry) Reads(name string) []string { return strings.Fields(r.lookup(name).Reads) }

// Inputs returns the files that a workload reads besides those that its scenario names.
func (r Registry) Inputs(name string) ([]string, error) {
	if list := r.lookup(name).Inputs; list != nil {
		return list()
	}
	return nil, nil
}

// New creates a workload for one run.
func (r Registry) New(name string, p driver.Params) (driver.Workload, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	d := r.lookup(name)
	if d.New == nil {
		return nil, fmt.Errorf("no workload is called %q: there are %s", name, strings.Join(r.Names(), ", "))
	}
	return d.New(driver.NewBase(name, p))
}
