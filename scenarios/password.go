package scenarios

import (
	"fmt"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"simulacrum/cluster"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

func (s *Scenario) validateRootPassword() (toml.Key, error) {
	if w := s.Workload; w.RootPassword != "" && (w.Name != idleWorkload || s.Application != nil) {
		return toml.Key{"workload", "root-password"}, fmt.Errorf("only outside programs can send a password: use the workload %q without a program", idleWorkload)
	}
	return nil, nil
}

func (x *run) requiresPasswords() bool {
	_, authenticates := x.workload.(driver.Authenticating)
	return authenticates || x.Scenario.Workload.RootPassword != ""
}

// setRootPassword stores the scenario's password, if it has one. It retries until the cluster serves.
func (x *run) setRootPassword(t env.Task, s *cluster.Session) error {
	if x.Scenario.Workload.RootPassword == "" {
		return nil
	}
	for db := s.WithSQL(nil); ; {
		_, err := db.Exec(t, "ALTER ROLE root PASSWORD $1", x.Scenario.Workload.RootPassword)
		if code := driver.SQLState(err); err == nil || code == "0A000" || strings.HasPrefix(code, "22") {
			x.passwordErr = err
			return nil
		}
		if err := t.Sleep(100 * time.Millisecond); err != nil {
			return err
		}
	}
}
