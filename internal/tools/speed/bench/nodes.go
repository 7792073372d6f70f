package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/host/cputime"
	"simulacrum/internal/node"
)

const (
	kvNodes   = 3
	kvClients = 64
	kvKeys    = 10_000
	// Each side runs in turn for rounds × roundTime, so that both see the same changes of the machine's load.
	rounds    = 3
	roundTime = 3 * time.Second
)

// contestant is one side of a comparison. work runs for roundTime, and returns the number of operations.
type contestant struct {
	pids []int
	work func() (int64, error)
}

func (c contestant) cpuTime() (total time.Duration, err error) {
	for _, pid := range c.pids {
		t, e := cputime.Of(pid)
		total, err = total+t, errors.Join(err, e)
	}
	return total, err
}

// compete prints the ratio of our operations per processor second to the peer's.
func compete(work, peerName string, ours, peer contestant) error {
	var ops, seconds [2]float64
	for turn := range 2 * rounds {
		side := []contestant{ours, peer}[turn%2]
		before, errBefore := side.cpuTime()
		n, err := side.work()
		after, errAfter := side.cpuTime()
		if err = errors.Join(errBefore, err, errAfter); err != nil {
			return fmt.Errorf("%s: %w", work, err)
		}
		ops[turn%2] += float64(n)
		seconds[turn%2] += (after - before).Seconds()
	}
	a, b := ops[0]/seconds[0], ops[1]/seconds[1]
	fmt.Printf("%s: %.2f times %s (%.0f and %.0f per processor second)\n", work, a/b, peerName, a, b)
	return nil
}

// startNodes starts or restarts real nodes. cfg has the store folder and the settings of the cluster.
func startNodes(binary string, size int, cfg node.Config) (c *node.Local, pids []int, err error) {
	cfg.Listen, cfg.Trust, cfg.Knobs = "127.0.0.1:0", true, node.RealSizes()
	if c, err = node.StartLocal(context.Background(), binary, size, cfg, func(int, string) {}); err != nil {
		return nil, nil, err
	}
	for _, p := range c.Nodes {
		pids = append(pids, p.PID())
	}
	return c, pids, nil
}

// kvClient is one connection to a key-value store.
type kvClient interface {
	put(key, value string) error
	// get returns a response that contains the value.
	get(key string) ([]byte, error)
	close()
}

// sqlClient implements kvClient with prepared statements.
type sqlClient struct{ *pgconn.PgConn }

func connectSQL(url string) (kvClient, error) {
	ctx := context.Background()
	c, err := pgconn.Connect(ctx, url)
	if err != nil {
		return nil, err
	}
	err = c.Exec(ctx, "CREATE TABLE IF NOT EXISTS kv (k TEXT PRIMARY KEY, v TEXT)").Close()
	_, putErr := c.Prepare(ctx, "put", "UPSERT INTO kv VALUES ($1, $2)", nil)
	_, getErr := c.Prepare(ctx, "get", "SELECT v FROM kv WHERE k = $1", nil)
	return sqlClient{c}, errors.Join(err, putErr, getErr)
}

func (c sqlClient) put(key, value string) error {
	return c.ExecPrepared(context.Background(), "put", [][]byte{[]byte(key), []byte(value)}, nil, nil).Read().Err
}

func (c sqlClient) get(key string) ([]byte, error) {
	r := c.ExecPrepared(context.Background(), "get", [][]byte{[]byte(key)}, nil, nil).Read()
	if len(r.Rows) == 0 {
		return nil, r.Err
	}
	return r.Rows[0][0], r.Err
}

func (c sqlClient) close() { _ = c.Close(context.Background()) }

// kvLoad is the clients of one store, spread evenly over its nodes.
type kvLoad []kvClient

// open connects the clients and writes every key.
func (l *kvLoad) open(connect func(node int) (kvClient, error)) error {
	for i := range kvClients {
		c, err := connect(i % kvNodes)
		if err != nil {
			return err
		}
		*l = append(*l, c)
	}
	var next atomic.Int64
	_, err := l.run(writeKey, func() (int, bool) { key := int(next.Add(1) - 1); return key, key < kvKeys })
	return err
}

func (l *kvLoad) close() {
	for _, c := range *l {
		c.close()
	}
}

// run makes all clients call op with the keys that next returns, and counts the operations.
func (l kvLoad) run(op func(kvClient, string) error, next func() (key int, ok bool)) (int64, error) {
	var wg sync.WaitGroup
	var count atomic.Int64
	errs := make([]error, len(l))
	for i, c := range l {
		wg.Go(func() {
			for key, ok := next(); ok && errs[i] == nil; key, ok = next() {
				errs[i] = op(c, fmt.Sprintf("%08d", key))
				count.Add(1)
			}
		})
	}
	wg.Wait()
	return count.Load(), errors.Join(errs...)
}

func (l kvLoad) round(op func(kvClient, string) error) func() (int64, error) {
	return func() (int64, error) {
		end := time.Now().Add(roundTime)
		return l.run(op, func() (int, bool) { return rand.IntN(kvKeys), time.Now().Before(end) })
	}
}

// valuePrefix returns the first 240 of the 256 bytes of a key's values. The others differ in each write.
func valuePrefix(key string) string { return strings.Repeat(key, 30) }

func writeKey(c kvClient, key string) error {
	return c.put(key, fmt.Sprintf("%s%016x", valuePrefix(key), rand.Uint64()))
}

func readKey(c kvClient, key string) error {
	response, err := c.get(key)
	if err == nil && !bytes.Contains(response, []byte(valuePrefix(key))) {
		err = fmt.Errorf("the read of %s returned %q", key, response)
	}
	return err
}

// measureEtcd compares three real nodes, used through SQL, with three nodes of etcd.
func measureEtcd(binary string) error {
	dir := binary + "-etcd"
	var etcd etcdCluster
	defer etcd.stop()
	if err := etcd.start(dir); err != nil {
		return err
	}
	nodes, pids, err := startNodes(binary, kvNodes, node.Config{Store: dir})
	if err != nil {
		return err
	}
	defer nodes.Kill()
	var ours, theirs kvLoad
	defer ours.close()
	defer theirs.close()
	if err := errors.Join(ours.open(func(i int) (kvClient, error) { return connectSQL(nodes.URL(i)) }), theirs.open(etcd.connect)); err != nil {
		return err
	}
	if err := compete("writes", "etcd", contestant{pids, ours.round(writeKey)}, contestant{etcd.pids(), theirs.round(writeKey)}); err != nil {
		return err
	}
	return compete("reads", "etcd", contestant{pids, ours.round(readKey)}, contestant{etcd.pids(), theirs.round(readKey)})
}
