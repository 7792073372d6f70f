package dbtest_test

import (
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/dbtest"
)

var doctors = dbtest.Config{Setup: script("CREATE TABLE doctors (id int PRIMARY KEY, on_call bool)", "INSERT INTO doctors VALUES (1, true), (2, true)")}

// skewWrites lets each of two doctors see that both are on call, and then leave.
func skewWrites(t rapid.TB, c *dbtest.Cluster) {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var leave []func()
	for id := 1; id <= 2; id++ {
		tx, err := c.DB(east).Begin()
		must(err)
		var onCall int
		must(tx.QueryRow("SELECT count(*) FROM doctors WHERE on_call").Scan(&onCall))
		leave = append(leave, func() {
			_, err := tx.Exec("UPDATE doctors SET on_call = false WHERE id = $1", id)
			must(err)
			must(tx.Commit())
		})
	}
	for _, f := range leave {
		f()
	}
}

func TestUnjudgedRace(t *testing.T) {
	soak.Slow(t)
	const unjudged = `left unjudged:\s+topic "possible-race": possible write skew.*Config.AcceptRaces.*Config.Waive.*simulate view`
	for _, test := range []struct {
		name, want string
		run        func(*testing.T)
	}{
		{"Run", unjudged, func(t *testing.T) {
			dbtest.Run(t, doctors, func(t *testing.T, c *dbtest.Cluster) { skewWrites(t, c) })
		}},
		{"only the first case", `OK, passed 3 tests.*` + unjudged, func(t *testing.T) {
			cases := 0
			dbtest.Check(t, doctors, func(t *rapid.T, c *dbtest.Cluster) {
				if cases++; cases == 1 {
					skewWrites(t, c)
				}
			})
		}},
		{"a later case fails", `failed after 2 tests: no doctor is on call`, func(t *testing.T) {
			cases := 0
			dbtest.Check(t, doctors, func(t *rapid.T, c *dbtest.Cluster) {
				skewWrites(t, c)
				if cases++; cases > 2 {
					t.Fatal("no doctor is on call")
				}
			})
		}},
		{"a lost update is a failure", `dbtest: the check "races" failed: lost update`, func(t *testing.T) {
			dbtest.Run(t, counter, loseUpdate)
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			out := failingOutput(t, test.run, "-rapid.checks=3", "-test.v")
			if !regexp.MustCompile("(?s)" + test.want).MatchString(out) {
				t.Errorf("the output does not match %q", test.want)
			}
			if strings.Contains(out, "-waive") {
				t.Error("the output names a flag that go test does not have")
			}
		})
	}
}

func TestWriteSkewCanBeAcceptedOrWaived(t *testing.T) {
	accepted, waived := doctors, doctors
	accepted.AcceptRaces, waived.Waive = []string{"write skew.*doctors"}, []string{"possible-race"}
	for _, cfg := range []dbtest.Config{accepted, waived} {
		dbtest.Run(t, cfg, func(t *testing.T, c *dbtest.Cluster) { skewWrites(t, c) })
	}
}
