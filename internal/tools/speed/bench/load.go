package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"

	"github.com/jackc/pgx/v5"

	"simulacrum/internal/node"
)

// The load is 2 GiB of values, in statements of 8 MiB.
const loadRows, loadRowsAtOnce, loadRowBytes = 1 << 21, 1 << 13, 1 << 10

// measureLoad loads a real node, and prints its peak memory.
func measureLoad(binary string) error {
	nodes, pids, err := startNodes(binary, 1, node.Config{Store: binary + "-load"})
	if err != nil {
		return err
	}
	defer nodes.Kill()
	if err := loadNode(context.Background(), nodes.URL(0)); err != nil {
		return err
	}
	peak, err := peakOfRunning(pids[0])
	if err != nil {
		return err
	}
	fmt.Printf("peak memory: %d MiB\n", peak>>20)
	return nil
}

// loadNode creates a table, and fills it by COPY.
func loadNode(ctx context.Context, url string) error {
	c, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	defer c.Close(ctx)
	_, err = c.Exec(ctx, "CREATE TABLE load (id BIGINT PRIMARY KEY, v TEXT)")
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, loadRowBytes/2)
	var data bytes.Buffer
	for first := 0; first < loadRows && err == nil; first += loadRowsAtOnce {
		for i := range loadRowsAtOnce {
			_, _ = random.Read(value)
			fmt.Fprintf(&data, "%d\t%x\n", first+i, value)
		}
		_, err = c.PgConn().CopyFrom(ctx, &data, "COPY load FROM STDIN")
	}
	return err
}

// peakOfRunning returns the largest resident size of a process so far, from Linux's /proc.
func peakOfRunning(pid int) (int64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	var kilobytes int64
	if _, rest, _ := strings.Cut(string(status), "VmHWM:"); err == nil {
		_, err = fmt.Sscan(rest, &kilobytes)
	}
	return kilobytes << 10, err
}
