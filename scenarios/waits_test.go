package scenarios

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
)

func TestTimeoutsWithoutFaults(t *testing.T) {
	soak.Slow(t)
	const lock = "SELECT pg_advisory_lock(1);\n"
	const slowOnce = "SET statement_timeout = '100ms';\nSELECT pg_sleep(0.2 * (1 - :client_id));\n"
	// c1 stays connected until its second run.
	const schedule = `seed=2 a.sql", "T+6.5s c2 seed=3 a.sql", "T+11s c1 seed=4 a.sql"`
	for _, c := range []struct{ name, script, allowed, failedCheck string }{
		{"leaked lock", lock, "", "liveness"},
		{"released lock", lock + "SELECT pg_advisory_unlock(1);\n", "", ""},
		{"standby", lock, "'08'", ""},
		{"slow statement", slowOnce, "", "scripts"},
	} {
		s, err := Parse(strings.NewReplacer(`"9s"`, `"12s"`, `to = "8s"`, `to = "10s"`, "[checks]", "[checks]\nliveness = '2s'", `seed=2 a.sql"`, schedule,
			`name = "pgbench"`, "name = 'pgbench'\nclient-timeout = '2s'", "schedule =", "allow-errors = ["+c.allowed+"]\nschedule =").Replace(fmt.Sprintf(raceScenario, "", c.script)))
		if err != nil {
			t.Fatal(err)
		}
		r, err := rerun(s, 1)
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range r.Verdicts {
			isTested := v.Check == "liveness" || v.Check == "scripts"
			if isTested && (v.Valid == checker.Violation) != (v.Check == c.failedCheck) {
				t.Errorf("%s: got %v", c.name, v)
			}
		}
	}
}
