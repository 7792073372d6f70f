package main

import (
	"fmt"
	"net"
	"os/exec"
	"strings"
	"time"

	"simulacrum/db/kv"
	"simulacrum/internal/app/postgres"
	"simulacrum/internal/node"
)

// pgbench's manual asks for a scale of at least the number of clients.
const pgbenchClients, pgbenchScale = "8", "8"

// pgbenchRound returns a function that runs a built-in script with prepared statements for roundTime.
func pgbenchRound(url, script string) func() (int64, error) {
	return func() (n int64, err error) {
		out, err := exec.Command("pgbench", "-n", "-b", script, "-M", "prepared", "-c", pgbenchClients, "-T", fmt.Sprint(roundTime.Seconds()), url).CombinedOutput()
		_, count, _ := strings.Cut(string(out), "actually processed: ")
		if _, scanErr := fmt.Sscan(count, &n); err != nil || scanErr != nil {
			return 0, fmt.Errorf("pgbench failed:\n%s", out)
		}
		time.Sleep(100 * time.Millisecond) // PostgreSQL's backends are counted once they are reaped
		return n, nil
	}
}

// launchOnTCP starts a PostgreSQL server that syncs each commit, and returns it with its URL on loopback.
func launchOnTCP() (*postgres.Server, string, error) {
	ports, err := freePorts(1)
	if err != nil {
		return nil, "", err
	}
	host, port, _ := net.SplitHostPort(ports[0])
	pg, err := postgres.LaunchDurable(host, port)
	return pg, "postgres://root@" + ports[0] + "/postgres", err
}

// measurePgbench compares one real node with PostgreSQL. Both sync each commit, use TCP, and run at
// READ COMMITTED.
func measurePgbench(binary string) error {
	pg, theirs, err := launchOnTCP()
	if err != nil {
		return err
	}
	defer pg.Stop()
	nodes, pids, err := startNodes(binary, 1, node.Config{
		Store: binary + "-pgbench", Dialect: "postgresql", Isolation: kv.IsolationPolicy{Honor: true, Default: kv.ReadCommitted},
	})
	if err != nil {
		return err
	}
	defer nodes.Kill()
	ours := nodes.URL(0)
	for _, url := range []string{ours, theirs} {
		if _, err := output(exec.Command("pgbench", "-i", "-I", "dtpgv", "-s", pgbenchScale, url)); err != nil {
			return err
		}
	}
	for _, script := range []string{"select-only", "tpcb-like"} {
		err := compete(script, "PostgreSQL", contestant{pids, pgbenchRound(ours, script)}, contestant{[]int{pg.PID()}, pgbenchRound(theirs, script)})
		if err != nil {
			return err
		}
	}
	return nil
}
