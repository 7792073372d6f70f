// Command raftkv tests a key-value store on go.etcd.io/raft in the simulator. The system "raftkv" is right; "raftkv-stale" leaves one
// rule out: go run ./examples/raftkv -scenario raftkv-stale -seeds 1-10
package main

import (
	"encoding/json"
	"errors"
	"time"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/simtest"
)

func main() { simtest.Main(system("raftkv", false), system("raftkv-stale", true)) }

// system answers reads from what a node happens to have applied if stale is set, and asks the leader how far that must be if not.
func system(name string, stale bool) *simtest.System {
	return &simtest.System{
		Name:   name,
		Doc:    "a key-value store on three nodes, by go.etcd.io/raft",
		Node:   func(t env.Task, e env.Env) error { return serve(t, e, stale) },
		Client: client,
		Probes: probes,
	}
}

// command is what clients ask for, and what the log holds.
type command struct {
	ID     uint64 // of the node that proposes it, to find who waits
	Do     string // get, put or cas
	Key    string
	Value  int64
	Expect int64 // of cas: the value that must be there
}

// answer is what a command found. A cas whose condition failed has changed nothing.
type answer struct {
	Found   bool
	Value   int64
	Changed bool
	Unknown bool // whether the command was or will be carried out
}

// client reads, writes and compares, on a few keys through any node.
func client(t env.Task, c *simtest.Client) error {
	rng, calls := c.Rand("client"), simtest.NewCalls(c, nil)
	seen := map[string]int64{} // looked up only
	for !c.Done() {
		node, key := c.Nodes[rng.IntN(len(c.Nodes))], string(rune('a'+rng.IntN(12)))
		cmd, do := command{Do: "get", Key: key}, history.Action{F: history.Read, Key: key}
		switch last, known := seen[key]; rng.IntN(4) {
		case 0, 1:
			cmd.Do, cmd.Value = "put", rng.Int64()
			do.F, do.Arg = history.Write, history.Int(cmd.Value)
		case 2:
			if known {
				cmd.Do, cmd.Value, cmd.Expect = "cas", rng.Int64(), last
				do.F, do.Arg, do.Expect = history.CAS, history.Int(cmd.Value), history.Int(last)
			}
		}
		op := c.Begin(node, do)
		a, err := ask(t, calls, node, cmd)
		switch {
		case errors.Is(err, simtest.ErrRefused): // before it was proposed
			c.Failed(op, err)
		case err != nil || a.Unknown:
			c.Unknown(op, err)
		case cmd.Do == "cas" && !a.Changed:
			c.Failed(op, errors.New(history.ConditionFailed))
		default:
			if cmd.Do == "get" {
				op.Actions[0].Result = history.NoKey()
				if a.Found {
					op.Actions[0].Result = history.Int(a.Value)
				}
			}
			c.OK(op)
		}
		if err == nil && a.Found {
			seen[key] = a.Value
		}
		t.Sleep(time.Duration(rng.Int64N(int64(100 * time.Millisecond))))
	}
	return nil
}

func ask(t env.Task, calls *simtest.Calls, node string, cmd command) (a answer, err error) {
	b, err := json.Marshal(cmd)
	if err == nil {
		b, err = calls.Call(t, node, b, 2*time.Second)
	}
	if err == nil {
		err = json.Unmarshal(b, &a)
	}
	return a, err
}
