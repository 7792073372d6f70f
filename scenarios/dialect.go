package scenarios

import (
	"fmt"

	"github.com/BurntSushi/toml"

	"simulacrum/workloads/pgbench"
)

// The values of Scenario.Dialect.
const (
	DialectPostgres  = "postgresql"
	DialectCockroach = "cockroachdb"
)

func (s *Scenario) validateDialect() (toml.Key, error) {
	switch name := s.Workload.Name; {
	case s.Dialect == "":
	case s.Dialect != DialectPostgres && s.Dialect != DialectCockroach:
		return toml.Key{"dialect"}, fmt.Errorf("unknown dialect %q: use %s or %s", s.Dialect, DialectPostgres, DialectCockroach)
	case name != "idle" && name != pgbench.Name:
		return toml.Key{"dialect"}, fmt.Errorf("the workload %q chooses its own dialect: set one only with the workloads idle and pgbench", name)
	}
	return nil, nil
}

// SessionDefaults returns the session variables for the SQL that the scenario's user has written.
func (s *Scenario) SessionDefaults() [][2]string {
	if s.Dialect == DialectPostgres || s.Dialect == "" && s.Workload.Name == pgbench.Name {
		return [][2]string{{"dialect", DialectPostgres}}
	}
	return nil
}
