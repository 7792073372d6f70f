// Command etcd is a client of etcd with the usual library, for etcd-watches.toml and etcd-leases.toml. It writes what it does to its
// standard output, as the models watch and lease read it.
//
//	etcd watches|leases NUMBER NODE,NODE...
package main

import (
	"context"
	"encoding/json"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const timeout = time.Second

// node is a client that asks one member of the cluster.
type node struct {
	name string
	*clientv3.Client
}

var (
	nodes []node
	last  atomic.Int64 // see unique
)

func main() {
	workloads := map[string]func(){"watches": watches, "leases": leases}
	if len(os.Args) != 4 || workloads[os.Args[1]] == nil {
		log.Fatal("usage: etcd watches|leases NUMBER NODE,NODE...")
	}
	number, err := strconv.ParseInt(os.Args[2], 10, 64)
	if err != nil {
		log.Fatal(err)
	}
	last.Store(number * 1_000_000)
	// By default gRPC waits for up to two minutes before it dials a member again.
	redial := grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: timeout,
		Backoff: backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 2, Jitter: 0.2, MaxDelay: 500 * time.Millisecond}})
	for _, name := range strings.Split(os.Args[3], ",") {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{name + ":2379"}, DialOptions: []grpc.DialOption{redial}, Logger: zap.NewNop()})
		if err != nil {
			log.Fatal(err)
		}
		nodes = append(nodes, node{name, c})
	}
	workloads[os.Args[1]]()
}

func anyNode() node { return nodes[rand.IntN(len(nodes))] }

// unique is a number that no other call returns, in any client.
func unique() int64 { return last.Add(1) }

// action is one of the history.
type action struct {
	F   string `json:"f"`
	Key string `json:"key"`
	Arg any    `json:"arg,omitempty"`
}

// operation records a request, for which it allows the timeout. If the request fails, an operation that only reads has had
// no effect, and the outcome of any other is unknown.
func operation(n node, kind string, actions []action, request func(context.Context) (results []any, err error)) error {
	id := unique()
	tell(map[string]any{"begin": id, "node": n.name, "kind": kind, "actions": actions})
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	results, err := request(ctx)
	switch {
	case err == nil:
		tell(map[string]any{"end": id, "outcome": "ok", "results": results})
	case actions[0].F == "r":
		tell(map[string]any{"end": id, "outcome": "fail", "error": err.Error()})
	default:
		tell(map[string]any{"end": id, "outcome": "info", "error": err.Error()})
	}
	return err
}

func tell(event map[string]any) {
	if err := json.NewEncoder(os.Stdout).Encode(event); err != nil {
		log.Fatal(err)
	}
}

// number reads a value. Clients write only numbers, so that anything else is etcd's fault.
func number(value []byte) int64 {
	n, err := strconv.ParseInt(string(value), 10, 64)
	if err != nil {
		panic(err)
	}
	return n
}
