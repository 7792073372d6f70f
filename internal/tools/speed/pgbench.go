package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"time"

	"simulacrum/db/kv"
	"simulacrum/internal/node"
	"simulacrum/internal/postgres"
)

// pgbench's manual asks for a scale of at least the number of clients.
const pgbenchClients, pgbenchScale = "8", "8"

// pgbenchRound returns a function that runs a built-in script for roundTime.
func pgbenchRound(url, script, protocol string) func() (int64, error) {
	return func() (n int64, err error) {
		out, err := exec.Command("pgbench", "-n", "-b", script, "-M", protocol, "-c", pgbenchClients, "-T", fmt.Sprint(roundTime.Seconds()), url).CombinedOutput()
		_, count, _ := strings.Cut(string(out), "actually processed: ")
		if _, scanErr := fmt.Sscan(count, &n); err != nil || scanErr != nil {
			return 0, fmt.Errorf("pgbench failed:\n%s", out)
		}
		time.Sleep(100 * time.Millisecond) // PostgreSQL's backends are counted once they are reaped
		return n, nil
	}
}

// measurePgbench compares one real node with PostgreSQL. Both sync each commit, use TCP, and run at
// READ COMMITTED.
func measurePgbench(binary string) (targets []target, err error) {
	ports, err := freePorts(1)
	if err != nil {
		return nil, err
	}
	host, port, _ := net.SplitHostPort(ports[0])
	pg, err := postgres.LaunchDurable(host, port)
	if err != nil {
		return nil, err
	}
	defer pg.Stop()
	defer os.RemoveAll(binary + "-pgbench")
	nodes, pids, err := startNodes(binary, 1, node.Config{
		Store: binary + "-pgbench", Dialect: "postgresql", Isolation: kv.IsolationPolicy{Honor: true, Default: kv.ReadCommitted},
	})
	if err != nil {
		return nil, err
	}
	defer nodes.Kill()
	ours, theirs := nodes.URL(0), "postgres://root@"+ports[0]+"/postgres"
	initialize := func(url string) error { return runIn(".", "pgbench", "-i", "-I", "dtpgv", "-s", pgbenchScale, url) }
	if err := errors.Join(initialize(ours), initialize(theirs)); err != nil {
		return nil, err
	}
	for _, b := range []struct {
		script string
		goal   float64
	}{{"select-only", 1}, {"tpcb-like", 0.5}} {
		for _, protocol := range []string{"simple", "prepared"} {
			t, err := compete("pgbench "+b.script+", "+protocol, "PostgreSQL", b.goal,
				contestant{pids, pgbenchRound(ours, b.script, protocol)}, contestant{[]int{pg.PID()}, pgbenchRound(theirs, b.script, protocol)})
			if err != nil {
				return nil, err
			}
			targets = append(targets, t)
		}
	}
	return targets, nil
}
