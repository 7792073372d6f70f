package clients

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/host/source"
	"simulacrum/simtest/live"
)

// TestSessionsReplay claims that a recorded session of pgbench or of random pgx clients, under random faults, replays in other processes to the
// same trace, which has a digest of all bytes in and out: as it is, and on one thread with a nervous collector. Every third simulator is killed in
// the middle; its record leads to the same trace twice. SESSIONS is how many there are.
func TestSessionsReplay(t *testing.T) {
	first, sessions := soak.Size(1, 0), soak.Size(2, 3) // a quick test has one session of pgx clients
	if s := os.Getenv("SESSIONS"); s != "" {
		first = 0
		var err error
		if sessions, err = strconv.Atoi(s); err != nil {
			t.Fatal(err)
		}
	}
	simulate := filepath.Join(t.TempDir(), "simulate")
	if err := source.BuildCommand(".", "simulacrum/cmd/simulate", simulate); err != nil {
		t.Fatal(err)
	}
	for i := first; i < sessions; i++ {
		seed := uint64(i + 1)
		t.Run(strconv.Itoa(i+1), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			dir := t.TempDir()
			want := ""
			if i%3 == 2 {
				dir = killed(t, simulate, dir, seed, rng)
			} else {
				s, err := live.Start(live.Config{Pace: live.Fast, Dir: dir, Seed: seed})
				if err != nil {
					t.Fatal(err)
				}
				work(t, s.URL, s.Fault, rng, i%3 == 0)
				r, err := s.Stop()
				if err != nil {
					t.Fatal(err)
				}
				want = fmt.Sprintf("%016x", r.Hash)
			}
			for _, env := range []string{"GOMAXPROCS=2", "GOMAXPROCS=1 " + soak.Size("GOGC=100", "GOGC=10")} {
				got := replay(t, simulate, filepath.Join(dir, live.ScenarioFile), strings.Fields(env))
				if want == "" {
					want = got
				}
				if got != want {
					t.Errorf("%s: trace %s, and %s before", env, got, want)
				}
			}
		})
	}
}

// replay runs a recorded session in a process of its own and returns its trace hash.
func replay(t *testing.T, simulate, scenario string, env []string) string {
	t.Helper()
	cmd := exec.Command(simulate, "-scenario", scenario, "-json", "-out", t.TempDir())
	cmd.Env = append(os.Environ(), env...)
	var errs bytes.Buffer
	cmd.Stderr = &errs
	out, err := cmd.Output()
	var r struct {
		Trace    string
		Notes    []string
		Internal string
		Verdicts []struct{ Check, Valid, Summary string }
	}
	if e := json.Unmarshal(out, &r); e != nil {
		t.Fatalf("%v, %v\n%s%s", err, e, out, &errs)
	}
	if r.Internal != "" {
		t.Fatal(r.Internal)
	}
	for _, n := range r.Notes {
		if strings.Contains(n, "not the recorded run") {
			t.Error(n)
		}
	}
	for _, v := range r.Verdicts {
		if v.Valid == "violation" {
			t.Errorf("%s: %s", v.Check, v.Summary)
		}
	}
	return r.Trace
}

// killed runs a session in a simulator that is killed in the middle, and returns its folder.
func killed(t *testing.T, simulate, dir string, seed uint64, rng *rand.Rand) string {
	// Any free port would do, but the flag moves all of them together: the first is free, and 300 behind it with some luck.
	for port := 17_000 + rng.IntN(20_000); ; port += 500 {
		var out lines
		cmd := exec.Command(simulate, "serve", "-pace", "fast", "-seed", fmt.Sprint(seed), "-out", dir, "-listen", fmt.Sprintf("127.0.0.1:%d", port))
		cmd.Stdout, cmd.Stderr = &out, &out
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		ended := make(chan struct{})
		go func() { cmd.Wait(); close(ended) }()
		for !out.has("a fault") {
			select {
			case <-ended:
				if !out.has("choose other ports") {
					t.Fatalf("simulate serve ended: %s", &out)
				}
			case <-time.After(10 * time.Millisecond):
				continue
			}
			break
		}
		if !out.has("a fault") {
			continue
		}
		hundred := map[string]int{"": 0, "us-east": 0, "us-west": 100, "europe-west": 200}
		at := func(region string) string {
			return fmt.Sprintf("postgres://root@127.0.0.1:%d/defaultdb?sslmode=disable", port+hundred[region])
		}
		fault := func(text string) error {
			return exec.Command(simulate, "fault", "-to", fmt.Sprintf("http://127.0.0.1:%d", port-30), text).Run()
		}
		life := time.Duration(500+rng.IntN(1000)) * time.Millisecond
		go func() {
			time.Sleep(life)
			cmd.Process.Signal(syscall.SIGKILL)
		}()
		for over := false; !over; {
			work(nil, at, fault, rand.New(rand.NewPCG(seed, 1)), false)
			select {
			case <-ended:
				over = true
			default:
			}
		}
		return filepath.Join(dir, fmt.Sprintf("live-%d", seed))
	}
}

// lines is output that is read while it is written.
type lines struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

func (l *lines) has(s string) bool { return strings.Contains(l.String(), s) }

var regions = []string{"us-east", "us-west", "europe-west"}

// work has clients of one kind use the cluster while something goes wrong. What they are told does not matter here, only that it is told again.
// Without t nothing is expected at all: the simulator may be gone.
func work(t *testing.T, at func(region string) string, fault func(string) error, rng *rand.Rand, pgbench bool) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	var all sync.WaitGroup
	if _, err := postgres.LookPath("pgbench"); pgbench && err == nil {
		u, err := url.Parse(at("us-west"))
		if err != nil {
			t.Fatal(err)
		}
		run := func(script string) {
			cmd := exec.CommandContext(ctx, "bash", "-c", script)
			cmd.Env = append(os.Environ(), "PGHOST="+u.Hostname(), "PGPORT="+u.Port(), "PGUSER=root", "PGDATABASE=defaultdb", "PGSSLMODE=disable")
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Logf("%v\n%s", err, out)
			}
		}
		run(branches)
		mode := []string{"simple", "extended", "prepared"}[rng.IntN(3)]
		all.Go(func() { run("pgbench -n -c 4 -t 20 --max-tries 100 -M " + mode) })
	} else {
		for range 4 {
			seed, region := rng.Uint64(), regions[rng.IntN(3)]
			all.Go(func() { client(ctx, at(region), rand.New(rand.NewPCG(seed, 0))) })
		}
	}
	for range 1 + rng.IntN(3) {
		time.Sleep(time.Duration(rng.IntN(150)) * time.Millisecond)
		region, other := regions[rng.IntN(3)], regions[rng.IntN(3)]
		text := []string{
			"crash region:" + region + " for 10s", fmt.Sprintf("crash n%d for 5s", 1+rng.IntN(9)), fmt.Sprintf("pause n%d for 3s", 1+rng.IntN(9)),
			"partition halves region:" + region + "|region:" + other + " for 6s",
		}[rng.IntN(4)]
		if err := fault(text); err != nil && t != nil && region != other {
			t.Errorf("%s: %v", text, err)
		}
	}
	all.Wait()
}

// client does what comes to its mind: statements of all sorts, transactions that it ends or leaves, COPY, requests to cancel.
func client(ctx context.Context, url string, rng *rand.Rand) {
	var c *pgx.Conn
	for range 30 {
		if c == nil || c.IsClosed() {
			var err error
			if c, err = pgx.Connect(ctx, url); err != nil {
				if errors.Is(err, syscall.ECONNREFUSED) {
					return // the simulator is gone
				}
				continue
			}
			c.Exec(ctx, "CREATE TABLE IF NOT EXISTS t (a INT PRIMARY KEY, b TEXT, c DECIMAL, INDEX (b))")
		}
		a := rng.IntN(20)
		switch rng.IntN(9) {
		case 0, 1:
			c.Exec(ctx, "INSERT INTO t VALUES ($1, $2, $3) ON CONFLICT (a) DO UPDATE SET b = excluded.b", a, fmt.Sprint("b", rng.IntN(5)), rng.IntN(100))
		case 2:
			rows, _ := c.Query(ctx, "SELECT b, count(*), sum(c), gen_random_uuid(), now() FROM t GROUP BY b ORDER BY b")
			for rows.Next() {
			}
			rows.Close()
		case 3:
			c.Exec(ctx, "BEGIN")
		case 4:
			c.Exec(ctx, []string{"COMMIT", "ROLLBACK"}[rng.IntN(2)])
		case 5:
			c.CopyFrom(ctx, pgx.Identifier{"t"}, []string{"a", "b"}, pgx.CopyFromSlice(20, func(i int) ([]any, error) { return []any{100*a + i + 100, "copied"}, nil }))
		case 6:
			short, cancel := context.WithTimeout(ctx, time.Duration(rng.IntN(20))*time.Millisecond)
			c.Exec(short, "UPDATE t SET c = c + 1")
			cancel()
		case 7:
			c.Exec(ctx, "SELEC nonsense")
		case 8:
			if rng.IntN(3) == 0 {
				c.PgConn().Conn().Close() // without a word
			}
		}
	}
	if c != nil && rng.IntN(2) == 0 {
		c.Close(ctx)
	}
}
