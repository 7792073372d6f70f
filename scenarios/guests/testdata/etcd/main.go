// Command etcd is the client and the operator of etcd-api.toml.
//
//	etcd client NUMBER NODE,NODE...
//	etcd operator ADDRESS NODE,NODE...
//
// A client mixes all requests of etcd's gRPC API. Plain changes, watches and leases go to the
// history, for the models watch and lease. Requests with options have no form in a history, so the
// client compares their responses with its own copy of the store (see mirror), and reports
// differences as failed assertions. The promises are those of etcd's "API guarantees" and rpc.proto.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/antithesishq/antithesis-sdk-go/assert"
)

// timeout limits a request. It is one election timeout, so that clients soon try another member.
const timeout = time.Second

var lastUnique atomic.Int64

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 || os.Args[1] != "client" && os.Args[1] != "operator" {
		log.Fatal("usage: etcd client NUMBER NODE,NODE... | etcd operator ADDRESS NODE,NODE...")
	}
	founders := strings.Split(os.Args[3], ",")
	voters.Store(&founders)
	if os.Args[1] == "operator" {
		log.Fatal(serveOperator(os.Args[2]))
	}
	runClient(number([]byte(os.Args[2])))
}

// runClient starts all workloads, and does not return. Each client draws its own mix, so that a
// frequent failure of one feature does not hide the others.
func runClient(id int64) {
	lastUnique.Store((id*1000 + rand.Int64N(1000)) * 1_000_000)
	go repeat(2*time.Second, discoverVoters)

	go repeat(400*time.Millisecond, changePlainKeys)
	go watchPlainKeys()
	go repeat(500*time.Millisecond, holdLease)
	go repeat(500*time.Millisecond, holdSession)
	go repeat(5*time.Second, abandonLease)
	go repeat(500*time.Millisecond, readLeasedKeys)

	m := newMirror()
	kv := newKVWorkload(m)
	go repeat(50*time.Millisecond, m.follow)
	for range 2 {
		go repeat(pick(150*time.Millisecond, 400*time.Millisecond), kv.write)
		go repeat(pick(100*time.Millisecond, 400*time.Millisecond), kv.read)
	}
	if !oneIn(3) {
		go repeat(pick(500*time.Millisecond, 3*time.Second), kv.compact)
	}
	if id == 1 && oneIn(2) {
		go exercisePermissions()
	}
	go repeat(300*time.Millisecond, func() { runWatchStream(kv, 600*time.Millisecond) })
	repeat(300*time.Millisecond, func() { runWatchStream(kv, 12*time.Second) })
}

// repeat calls step for ever, with random pauses of the given mean.
func repeat(mean time.Duration, step func()) {
	for {
		step()
		time.Sleep(rand.N(2 * mean))
	}
}

func oneIn(n int) bool { return rand.IntN(n) == 0 }

func pick[T any](options ...T) T { return options[rand.IntN(len(options))] }

// unique returns a number that no other call returns, in any client.
func unique() int64 { return lastUnique.Add(1) }

// number parses a value. Clients write only numbers there, so anything else is etcd's fault.
func number(value []byte) int64 {
	n, err := strconv.ParseInt(string(value), 10, 64)
	if err != nil {
		panic(err)
	}
	return n
}

// violation fails the run. The report has the first evidence of each anomaly, and the log has all.
func violation(anomaly, format string, args ...any) {
	evidence := strings.ReplaceAll(fmt.Sprintf(format, args...), padding, "")
	log.Printf("%s: %s", anomaly, evidence)
	assert.Unreachable(anomaly, map[string]any{"evidence": evidence})
}

// action is one step of an operation in the history.
type action struct {
	F   string `json:"f"`
	Key string `json:"key"`
	Arg any    `json:"arg,omitempty"`
}

// event is one line of the history.
type event struct {
	Begin   int64    `json:"begin,omitempty"`
	Node    string   `json:"node,omitempty"`
	Kind    string   `json:"kind,omitempty"`
	Actions []action `json:"actions,omitempty"`
	End     int64    `json:"end,omitempty"`
	Outcome string   `json:"outcome,omitempty"`
	Results []any    `json:"results,omitempty"`
	Error   string   `json:"error,omitempty"`
}

// record makes a request, and adds it to the history. A failed read has had no effect, and the
// outcome of any other failed request is unknown.
func record(n *node, kind string, actions []action, request func(context.Context) (results []any, err error)) error {
	id := unique()
	emit(event{Begin: id, Node: n.name, Kind: kind, Actions: actions})
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	results, err := request(ctx)
	switch {
	case err == nil:
		emit(event{End: id, Outcome: "ok", Results: results})
	case actions[0].F == "r":
		emit(event{End: id, Outcome: "fail", Error: err.Error()})
	default:
		emit(event{End: id, Outcome: "info", Error: err.Error()})
	}
	return err
}

func emit(e event) {
	if err := json.NewEncoder(os.Stdout).Encode(e); err != nil {
		log.Fatal(err)
	}
}
