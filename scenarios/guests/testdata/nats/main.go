// Command nats is the client and the operator of nats.toml.
//
//	nats client NUMBER NODE,NODE...
//	nats operator ADDRESS NODE,NODE...
//
// All clients append to one stream and read it back, for the model watch: a message's sequence is
// its revision. In most runs, each client also owns a stream that removes messages, either a table
// or a queue. It checks that stream against a ledger, and reports differences as failed assertions.
// Most clients also create and delete empty streams, and check the list of streams.
//
// JetStream does not promise that a read is fresh. So each check judges a response by the
// sequences in it, and never by its time.
package main

import (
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

// timeout limits a request. It is shorter than an election, so that clients soon try another server.
const timeout = time.Second

// logOnly limits a run to one replicated stream without consumers, so that all faults meet the same
// stream. The cluster's metadata then changes only in ways that a catalog checks.
var logOnly atomic.Bool

var lastUnique atomic.Int64

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 || os.Args[1] != "client" && os.Args[1] != "operator" {
		log.Fatal("usage: nats client NUMBER NODE,NODE... | nats operator ADDRESS NODE,NODE...")
	}
	founders = strings.Split(os.Args[3], ",")
	if os.Args[1] == "operator" {
		go learnWorkload()
		log.Fatal(serveOperator(os.Args[2]))
	}
	id, err := strconv.ParseInt(os.Args[2], 10, 64)
	if err != nil {
		log.Fatal(err)
	}
	lastUnique.Store((id*1000 + rand.Int64N(1000)) * 1_000_000)
	if id == 1 {
		createLog()
	}
	learnWorkload()
	go repeat(pick(150*time.Millisecond, 400*time.Millisecond), appendToLog)
	// In some runs no client does this, because a change of the metadata can repair it.
	if !oneIn(4) {
		go runCatalog()
	}
	if logOnly.Load() {
		pollLog()
		return
	}
	if id == 1 {
		go runTable()
	} else {
		go runQueue()
	}
	if oneIn(3) {
		go repeat(3*time.Second, createAndDeleteStream)
	}
	followLog()
}

// streams returns the streams that must exist at the end of a run.
func streams() []string {
	if logOnly.Load() {
		return []string{logStream}
	}
	return []string{logStream, tableStream, queueStream}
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

// violation fails the run. The report has the first evidence of each anomaly, and the log has all.
func violation(anomaly, format string, args ...any) {
	evidence := fmt.Sprintf(format, args...)
	log.Printf("%s: %s", anomaly, evidence)
	assert.Unreachable(anomaly, map[string]any{"evidence": evidence})
}

// action is one step of an operation in the history.
type action struct {
	F   string `json:"f"`
	Key string `json:"key"`
	Arg int64  `json:"arg"`
}

// begin adds an operation to the history, and returns the function that ends it. A failed read has
// had no effect, and the outcome of any other failed request is unknown.
func begin(n *node, kind string, a action) (end func(result any, err error)) {
	id := unique()
	emit(object{"begin": id, "node": n.name, "kind": kind, "actions": []action{a}})
	return func(result any, err error) {
		switch {
		case err == nil:
			emit(object{"end": id, "outcome": "ok", "results": []any{result}})
		case a.F == "r":
			emit(object{"end": id, "outcome": "fail", "error": err.Error()})
		default:
			emit(object{"end": id, "outcome": "info", "error": err.Error()})
		}
	}
}

func emit(event object) {
	if err := json.NewEncoder(os.Stdout).Encode(event); err != nil {
		log.Fatal(err)
	}
}
