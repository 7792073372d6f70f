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

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/cputime"
)

const bulkRows = 1_000_000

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

// bulkCost is the processor time that a server spent on a load and on an index.
type bulkCost struct{ copy, index time.Duration }

// measureBulk loads a table by COPY and indexes it, in simulate serve and in PostgreSQL.
func measureBulk(binary string) error {
	var ours bulkCost
	_, err := serve(binary, threeNodes, "cockroachdb", func(url string, pid int) (err error) {
		// The pause lets intent resolution, compactions and statistics finish, so that they count.
		ours, err = loadAndIndex(url, pid, bulkRows, "SELECT pg_sleep(5)")
		return err
	})
	if err != nil {
		return err
	}
	pg, err := postgres.Launch()
	if err != nil {
		return err
	}
	defer pg.Stop()
	theirs, err := loadAndIndex(pg.ConnString(), pg.PID(), bulkRows, "SELECT 1")
	if err != nil {
		return fmt.Errorf("PostgreSQL: %w", err)
	}
	fmt.Printf("COPY: %.2f s\nCOPY in PostgreSQL: %.2f s\n", ours.copy.Seconds(), theirs.copy.Seconds())
	fmt.Printf("index: %.2f s\nindex in PostgreSQL: %.2f s\n", ours.index.Seconds(), theirs.index.Seconds())
	return nil
}

// serve calls use with a new simulate serve, and returns the ended process. scenario is the text of a scenario,
// or empty for the default.
func serve(binary, scenario, dialect string, use func(url string, pid int) error) (*os.ProcessState, error) {
	dir, err := os.MkdirTemp("", "serve")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	cmd := exec.Command(binary, "serve", "-dialect", dialect, "-pace", "fast", "-listen", "127.0.0.1:0", "-out", dir)
	if scenario != "" {
		path := filepath.Join(dir, "scenario.toml")
		if err := os.WriteFile(path, []byte(scenario), 0o644); err != nil {
			return nil, err
		}
		cmd.Args = append(cmd.Args, "-scenario", path)
	}
	cmd.Stderr = os.Stderr
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	line, _ := bufio.NewReader(stdout).ReadString('\n')
	if _, url, ok := strings.Cut(strings.TrimSpace(line), "psql "); ok {
		err = use(url, cmd.Process.Pid)
	} else {
		err = fmt.Errorf("%s printed no address: %q", cmd, line)
	}
	err = errors.Join(err, cmd.Process.Kill()) // the checks at the end of a session are not measured
	_ = cmd.Wait()                             // reports the kill
	return cmd.ProcessState, err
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
