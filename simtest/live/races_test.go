package live

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"simulacrum/internal/host/soak"
)

// TestEachRace runs itself in a child process, where the search must fail the test. Its -run excludes
// the subtest without holds, which the search needs nevertheless.
func TestEachRace(t *testing.T) {
	soak.Slow(t)
	if dir := os.Getenv("LIVE_RACE_DIR"); dir != "" {
		EachRace(t, Config{Pace: Fast, Dir: dir}, registerTwice)
		return
	}
	t.Parallel()
	cmd := exec.Command(os.Args[0], "-test.run=^TestEachRace$/^hold_1(_serializable)?$")
	cmd.Env = append(os.Environ(), "LIVE_RACE_DIR="+t.TempDir())
	out, _ := cmd.CombinedOutput()
	for _, want := range []string{"FAIL: TestEachRace/hold_1 ", "write skew", "INSERT INTO users SELECT 'ann'", "Under SERIALIZABLE the failure disappears"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
}

// registerTwice sends its second request when the first has ended or is held.
func registerTwice(t *testing.T, s *Session) {
	send := func(sql string) error {
		ctx := context.Background()
		c, err := pgx.Connect(ctx, s.URL(""))
		if err == nil {
			defer c.Close(ctx)
			_, err = c.Exec(ctx, sql)
		}
		return err
	}
	if err := send("CREATE TABLE users (name text)"); err != nil {
		t.Fatal(err)
	}
	const register = "INSERT INTO users SELECT 'ann' WHERE NOT EXISTS (SELECT FROM users WHERE name = 'ann')"
	first := make(chan error, 1)
	go func() { first <- send(register) }()
	for len(first) == 0 && !s.Holding() {
		time.Sleep(time.Millisecond)
	}
	if err := errors.Join(send(register), <-first); err != nil {
		t.Error(err)
	}
}
