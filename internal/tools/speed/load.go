package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"simulacrum/internal/node"
)

// The load is 2 GiB of values, in statements of 8 MiB.
const loadRows, loadRowsAtOnce, loadRowBytes = 1 << 21, 1 << 13, 1 << 10

// measureLoad loads a real node, kills it, and restarts it.
func measureLoad(binary string) ([]target, error) {
	ctx, dir := context.Background(), binary+"-load"
	defer os.RemoveAll(dir)
	nodes, pids, err := startNodes(binary, 1, node.Config{Store: dir})
	if err != nil {
		return nil, err
	}
	peaks, err := loadNode(ctx, nodes.URL(0), pids[0])
	if nodes.Kill(); err != nil {
		return nil, err
	}
	began := time.Now()
	if nodes, _, err = startNodes(binary, 1, node.Config{Store: dir}); err != nil {
		return nil, err
	}
	defer nodes.Kill()
	c, err := pgx.Connect(ctx, nodes.URL(0))
	if err != nil {
		return nil, err
	}
	defer c.Close(ctx)
	var rows int
	if err := c.QueryRow(ctx, "SELECT id FROM load WHERE id = $1", loadRows-1).Scan(&rows); err != nil {
		return nil, err
	}
	restart := time.Since(began)
	if err := c.QueryRow(ctx, "SELECT count(*) FROM load").Scan(&rows); err != nil || rows != loadRows {
		return nil, fmt.Errorf("after the restart there are %d of %d rows (%v)", rows, loadRows, err)
	}
	return []target{
		{"peak memory after loading 1 and 2 GiB", fmt.Sprintf("%d and %d MiB", peaks[0]>>20, peaks[1]>>20), "grows by under a quarter", 4*peaks[1] < 5*peaks[0]},
		{"from SIGKILL to the first row", fmt.Sprintf("%.1f s", restart.Seconds()), "10 s", restart <= 10*time.Second},
	}, nil
}

// loadNode returns the node's peak memory after half of the rows and after all.
func loadNode(ctx context.Context, url string, pid int) (peaks [2]int64, err error) {
	c, err := pgx.Connect(ctx, url)
	if err != nil {
		return peaks, err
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
		if _, err = c.PgConn().CopyFrom(ctx, &data, "COPY load FROM STDIN"); err == nil {
			peaks[2*first/loadRows], err = peakOfRunning(pid)
		}
	}
	return peaks, err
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
