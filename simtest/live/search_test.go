package live

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"simulacrum/internal/host/soak"
)

// The test never sends two withdrawals at the same time, so no hold can make them overlap. Only the
// replay of its requests shows the race.
func TestEachRaceReplaysRequests(t *testing.T) {
	soak.Slow(t)
	const child = "SIMULACRUM_TEST_WITHDRAWAL"
	if query := os.Getenv(child); query != "" {
		EachRace(t, Config{Pace: Fast, Scenario: "testdata/one-node.toml", Setup: createWallet}, func(t *testing.T, s *Session) {
			if err := send(s, "BEGIN", query, "UPDATE wallet SET n = 30", "COMMIT"); err != nil {
				t.Error(err)
			}
		})
		return
	}
	t.Parallel()
	for query, want := range map[string][]string{
		"SELECT n FROM wallet":            {"replay: possible race: SELECT n FROM wallet; UPDATE wallet", "Config.Races.Accept", "\nFAIL\n"},
		"SELECT n FROM wallet FOR UPDATE": {"--- PASS: " + t.Name() + "/replay", "\nPASS\n"},
	} {
		cmd := exec.Command(os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$/^replay$")
		cmd.Env = append(os.Environ(), child+"="+query, "TMPDIR="+t.TempDir())
		out, _ := cmd.CombinedOutput() // the output has the result
		for _, text := range want {
			if !strings.Contains(string(out), text) {
				t.Errorf("%s: the output lacks %q:\n%s", query, text, out)
			}
		}
	}
}

// The test does not look at the data, but its retry deposits twice.
func TestEachCommitFailsOnDuplicates(t *testing.T) {
	soak.Slow(t)
	const child = "SIMULACRUM_TEST_DUPLICATE"
	if os.Getenv(child) != "" {
		EachCommit(t, Config{Pace: Fast, Scenario: "testdata/one-node.toml", Setup: createWallet}, func(t *testing.T, s *Session) {
			const deposit = "UPDATE wallet SET n = n + 10"
			if send(s, deposit) == nil {
				return
			}
			if err := send(s, deposit); err != nil {
				t.Errorf("the retry failed: %v", err)
			}
		})
		return
	}
	t.Parallel()
	cmd := exec.Command(os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), child+"=1", "TMPDIR="+t.TempDir())
	out, err := cmd.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "cut after commit 1: committed twice: UPDATE wallet") {
		t.Errorf("got %v, and no duplicate:\n%s", err, out)
	}
}

func createWallet(s *Session) error {
	return send(s, "CREATE TABLE wallet (id int PRIMARY KEY, n int)", "INSERT INTO wallet VALUES (1, 100)")
}

// send runs statements on a new connection.
func send(s *Session, statements ...string) error {
	ctx := context.Background()
	c, err := pgx.Connect(ctx, s.URL(""))
	if err != nil {
		return err
	}
	defer c.Close(ctx)
	for _, sql := range statements {
		if _, err := c.Exec(ctx, sql); err != nil {
			return err
		}
	}
	return nil
}
