package live

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"simulacrum/db/server"
	"simulacrum/internal/app/outside"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/internal/host/soak"
	"simulacrum/scenarios"
)

// deposit pays ten into an account, and tries again when the connection breaks, as applications do. With a key of its own a deposit that is
// tried again is noticed.
func deposit(ctx context.Context, url, key string) error {
	once := func() error {
		c, err := pgx.Connect(ctx, url)
		if err != nil {
			return err
		}
		defer c.Close(ctx)
		if key == "" {
			_, err = c.Exec(ctx, "UPDATE accounts SET balance = balance + $1 WHERE id = 1", 10)
			return err
		}
		return pgx.BeginFunc(ctx, c, func(tx pgx.Tx) error {
			tag, err := tx.Exec(ctx, "INSERT INTO deposits VALUES ($1) ON CONFLICT DO NOTHING", key)
			if err == nil && tag.RowsAffected() == 1 {
				_, err = tx.Exec(ctx, "UPDATE accounts SET balance = balance + $1 WHERE id = 1", 10)
			}
			return err
		})
	}
	err := once()
	for ; err != nil && ctx.Err() == nil; err = once() {
		time.Sleep(time.Millisecond)
	}
	return err
}

func testDeposit(t *testing.T, key string) {
	cfg := Config{Pace: Fast, Setup: func(s *Session) error {
		ctx := context.Background()
		c, err := pgx.Connect(ctx, s.URL(""))
		if err == nil {
			defer c.Close(ctx)
			_, err = c.Exec(ctx, "CREATE TABLE accounts (id INT PRIMARY KEY, balance INT); CREATE TABLE deposits (key TEXT PRIMARY KEY); INSERT INTO accounts VALUES (1, 0)")
		}
		return err
	}}
	EachCommit(t, cfg, func(t *testing.T, s *Session) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := deposit(ctx, s.URL(""), key); err != nil {
			t.Fatal(err)
		}
		c, err := pgx.Connect(ctx, s.URL(""))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(ctx)
		var balance int
		if err := c.QueryRow(ctx, "SELECT balance FROM accounts").Scan(&balance); err != nil || balance != 10 {
			t.Errorf("the balance is %d after one deposit of 10, %v", balance, err)
		}
	})
}

// TestDepositOnce claims that a deposit with an idempotency key passes, whichever commit's answer is lost.
func TestDepositOnce(t *testing.T) {
	soak.Slow(t)
	testDeposit(t, "d1")
}

// doubling is set in the child process of TestLostAnswerIsFound, which fails on purpose.
const doubling = "SIMULACRUM_TEST_DOUBLING"

// TestLostAnswerIsFound claims that a deposit that is tried again blindly is caught, where the answer to its commit is lost and nowhere else, that
// the failure names the statement, and that the line which it prints replays the session.
func TestLostAnswerIsFound(t *testing.T) {
	soak.Slow(t)
	if os.Getenv(doubling) != "" {
		testDeposit(t, "")
		return
	}
	cmd := exec.Command(os.Args[0], "-test.run=^TestLostAnswerIsFound$", "-test.v")
	cmd.Env = append(os.Environ(), doubling+"=1", "TMPDIR="+t.TempDir())
	b, err := cmd.CombinedOutput()
	out := string(b)
	if err == nil {
		t.Fatalf("a deposit that is made twice passes:\n%s", out)
	}
	for _, want := range []string{
		"--- PASS: TestLostAnswerIsFound/nothing_lost", "--- FAIL: TestLostAnswerIsFound/cut_after_commit_1", "--- PASS: TestLostAnswerIsFound/cut_before_commit_1",
		"the balance is 20", "This commit took effect, and its answer was lost:", "UPDATE accounts SET balance = balance + $1 WHERE id = 1 -- $1 = 10",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("the output lacks %q", want)
		}
	}
	line := regexp.MustCompile(`simulate -scenario (\S+)`).FindAllStringSubmatch(out, -1)
	if len(line) != 1 {
		t.Fatalf("%d lines replay a session, want that of the one failure:\n%s", len(line), out)
	}
	sc, err := scenarios.Load(line[0][1])
	if err != nil {
		t.Fatal(err)
	}
	inputs, err := outside.Read(filepath.Join(filepath.Dir(line[0][1]), LogFile))
	if err != nil {
		t.Fatal(err)
	}
	r, err := sc.Resolve(sc.Seed, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	again := scenarios.NewReplay(inputs, false)
	if _, err := scenarios.Run(r, scenarios.Options{Outside: again}); err != nil || again.Diverged != "" {
		t.Errorf("the session does not replay: %v %s", err, again.Diverged)
	}
	if c := again.Cut(); c == nil || !c.Done {
		t.Errorf("the replay cuts %+v", c)
	}
}

func TestSessionsThatTestNothingFail(t *testing.T) {
	soak.Slow(t)
	const child = "SIMULACRUM_TEST_NOTHING"
	if os.Getenv(child) != "" {
		t.Run("invariant", func(t *testing.T) { ForTest(t, Config{Pace: Fast, Always: []string{"SELECT ok FROM missing"}}) })
		t.Run("other data", func(t *testing.T) {
			ForTest(t, Config{Pace: Fast, Scenario: "testdata/one-node.toml", Setup: createWallet, Always: []string{"SELECT n >= 0 FROM wallet"}})
		})
		t.Run("commits", func(t *testing.T) { EachCommit(t, Config{Pace: Fast}, func(*testing.T, *Session) {}) })
		return
	}
	cmd := exec.Command(os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), child+"=1", "TMPDIR="+t.TempDir())
	out, _ := cmd.CombinedOutput() // it is meant to fail
	for _, want := range []string{"--- FAIL: " + t.Name() + "/invariant", "--- PASS: " + t.Name() + "/other_data", "not tested: invariant", "vacuous: the test commits no write"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
}
