package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/cputime"
	"simulacrum/internal/postgres"
	"simulacrum/internal/process"
)

// Sizes and goals of the bulk load.
const (
	fewRows, manyRows = 100_000, 1_000_000
	maxBulkRatio      = 8
	maxBulkMemory     = 1500e6
	// maxGrowth allows half as much again as linear growth, since a larger store has more levels.
	maxGrowth = 1.5 * manyRows / fewRows
)

// threeNodes is a scenario without a workload, in which each range has three replicas.
const threeNodes = `name = "bulk"
[workload]
name = "idle"
[faults]
from = "0s"
to = "0s"
[[topology.region]]
name = "us-east"
zones = ["a", "b", "c"]
nodes = 1
clients = 1
`

// bulkCost is what a server spent on a load and on an index.
type bulkCost struct {
	copy, index time.Duration
	peak        int64 // bytes
}

// measureBulk loads a table by COPY and indexes it, in simulate serve and in PostgreSQL.
func measureBulk(binary string) ([]target, error) {
	few, err := bulkInSimulator(binary, fewRows)
	if err != nil {
		return nil, err
	}
	many, err := bulkInSimulator(binary, manyRows)
	if err != nil {
		return nil, err
	}
	pg, err := postgres.Launch()
	if err != nil {
		return nil, err
	}
	defer pg.Stop()
	reference, err := loadAndIndex(pg.ConnString(), pg.PID(), manyRows, "SELECT 1")
	if err != nil {
		return nil, fmt.Errorf("PostgreSQL: %w", err)
	}
	ratio := func(measure string, ours, theirs time.Duration, limit float64) target {
		r := ours.Seconds() / theirs.Seconds()
		return target{measure, fmt.Sprintf("%.1f times (%.1f s, %.2f s)", r, ours.Seconds(), theirs.Seconds()), fmt.Sprintf("at most %g times", limit), r <= limit}
	}
	return []target{
		ratio("COPY of 1,000,000 rows, against PostgreSQL", many.copy, reference.copy, maxBulkRatio),
		ratio("index on them, against PostgreSQL", many.index, reference.index, maxBulkRatio),
		{"peak memory of COPY and index", fmt.Sprintf("%d MB", many.peak/1e6), "at most 1500 MB", many.peak <= maxBulkMemory},
		ratio("COPY of 1,000,000 rows, against 100,000", many.copy, few.copy, maxGrowth),
		ratio("index on 1,000,000 rows, against 100,000", many.index, few.index, maxGrowth),
	}, nil
}

// bulkInSimulator runs loadAndIndex on a new simulate serve.
func bulkInSimulator(binary string, rows int) (c bulkCost, err error) {
	peak, err := serve(binary, threeNodes, "cockroachdb", func(url string, pid int) (err error) {
		// The pause lets intent resolution, compactions and statistics finish, so that they count.
		c, err = loadAndIndex(url, pid, rows, "SELECT pg_sleep(5)")
		return err
	})
	c.peak = peak
	return c, err
}

// serve calls use with a new simulate serve, and returns its peak memory. scenario is the text of a
// scenario, or empty for the default.
func serve(binary, scenario, dialect string, use func(url string, pid int) error) (peak int64, err error) {
	dir, err := os.MkdirTemp("", "serve")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	cmd := exec.Command(binary, "serve", "-dialect", dialect, "-pace", "fast", "-listen", "127.0.0.1:0", "-out", dir)
	if scenario != "" {
		path := filepath.Join(dir, "scenario.toml")
		if err := os.WriteFile(path, []byte(scenario), 0o644); err != nil {
			return 0, err
		}
		cmd.Args = append(cmd.Args, "-scenario", path)
	}
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return 0, err
	}
	line, _ := bufio.NewReader(stdout).ReadString('\n')
	if _, url, ok := strings.Cut(strings.TrimSpace(line), "psql "); ok {
		err = use(url, cmd.Process.Pid)
	} else {
		err = fmt.Errorf("%s printed no address: %q", cmd, line)
	}
	err = errors.Join(err, cmd.Process.Kill()) // the checks at the end of a session are not measured
	if waitErr := cmd.Wait(); cmd.ProcessState == nil {
		return 0, waitErr
	}
	return process.PeakMemory(cmd.ProcessState), err
}

// loadAndIndex measures the processor time of a server, whose processes descend from pid. Each step
// includes the statement settle, and a query that checks the number of rows.
func loadAndIndex(url string, pid, rows int, settle string) (c bulkCost, err error) {
	ctx := context.Background()
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		return c, err
	}
	defer conn.Close(ctx)
	run := func(sql string) error { return conn.Exec(ctx, sql).Close() }
	timed := func(step func() error, check string) (time.Duration, error) {
		before, err := cputime.Of(pid)
		if err = errors.Join(err, step(), run(settle)); err != nil {
			return 0, err
		}
		got, err := conn.Exec(ctx, check).ReadAll()
		if err != nil {
			return 0, err
		}
		if n := string(got[0].Rows[0][0]); n != strconv.Itoa(rows) {
			return 0, fmt.Errorf("%s returned %s instead of %d", check, n, rows)
		}
		after, err := cputime.Of(pid)
		return after - before, err
	}
	var data bytes.Buffer
	for i := 1; i <= rows; i++ { // the index orders the rows differently than the table
		fmt.Fprintf(&data, "%d\t%d\t%d\tname of account %d\n", i, i*7919%1_000_003, i%1000, i)
	}
	if err := run("CREATE TABLE accounts (id BIGINT PRIMARY KEY, k BIGINT, balance BIGINT, name TEXT)"); err != nil {
		return c, err
	}
	c.copy, err = timed(func() error {
		_, err := conn.CopyFrom(ctx, &data, "COPY accounts FROM STDIN")
		return err
	}, "SELECT count(*) FROM accounts")
	if err == nil {
		c.index, err = timed(func() error { return run("CREATE INDEX ON accounts (k)") }, "SELECT count(*) FROM accounts WHERE k >= 0")
	}
	return c, err
}
