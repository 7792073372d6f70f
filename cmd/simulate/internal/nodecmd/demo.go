package nodecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"simulacrum/internal/node"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

const (
	demoFolder   = "simulate-out/demo"
	maxDemoNodes = 9
)

// demo runs a local cluster until Ctrl-C, or until its last node has exited.
func demo(c *output.Console, size int, cfg node.Config) error {
	switch {
	case size < 1 || size > maxDemoNodes:
		return usageError(fmt.Sprintf("-demo takes 1 to %d nodes", maxDemoNodes))
	case cfg.Advertise != "" || len(cfg.Join)+len(cfg.Locality) > 0:
		return usageError("-demo chooses -advertise, -join and -locality itself")
	}
	if err := node.CheckSystem(); err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	cfg.Store = cmp.Or(cfg.Store, demoFolder)
	if err := os.MkdirAll(cfg.Store, 0o777); err != nil {
		return &run.UsageError{What: err.Error(), Remedy: "name a writable folder with -store"}
	}
	logFile, err := os.OpenFile(filepath.Join(cfg.Store, "nodes.log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer logFile.Close()
	logger := newLog(logFile)
	ctx, restore := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer restore()
	cluster, err := node.StartLocal(ctx, program, size, cfg, func(n int, line string) { logger.Printf("n%d: %s", n, line) })
	if errors.Is(err, context.Canceled) {
		return nil
	} else if err != nil {
		return err
	}
	exits := make(chan string, size)
	for i, p := range cluster.Nodes {
		fmt.Fprintf(c.Out, "n%d  pid %-7d  %s\n", i+1, p.PID(), metricsURL(cfg, cluster.Addresses[i]))
		go func() { exits <- fmt.Sprintf("n%d has exited: %v", i+1, cmp.Or(p.Err(), errors.New("stopped"))) }()
	}
	fmt.Fprintf(c.Out, "\nStores and log are in %s. Ctrl-C stops the cluster, and the same command restarts it.\n\npsql %s\n", cfg.Store, run.Quote(cluster.URL(0)))
	for range size {
		select {
		case line := <-exits:
			fmt.Fprintln(c.Out, line)
		case <-ctx.Done():
			restore()
			cluster.Stop()
			return nil
		}
	}
	return errors.New("all nodes have exited")
}
