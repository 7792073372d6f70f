// Command clients has the clients of the scenarios in this folder whose programs speak more than plain HTTP.
//
//	clients PROGRAM NUMBER NODE,NODE... [FOR]
//
// NUMBER is the client's own. FOR is for how long it adds to a set or a queue; then it only reads, so that the last reads find all.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const timeout = 2 * time.Second

// client is this process.
type client struct {
	name  string
	nodes []string
	last  int       // of its operations; also the value that one writes, which is like no other
	quiet time.Time // from when on it adds nothing
}

func main() {
	workloads := map[string]func(*client){"ftp": ftpFiles, "inbucket": mails, "kms": keyTags, "mqtt": retained, "nsq": queue, "redis": redisKeys, "serf": memberTags}
	if len(os.Args) < 4 || workloads[os.Args[1]] == nil {
		log.Fatal("usage: clients ftp|inbucket|kms|mqtt|nsq|redis|serf NUMBER NODE,NODE... [FOR]")
	}
	number, err := strconv.Atoi(os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	adds := 24 * time.Hour
	if len(os.Args) > 4 {
		if adds, err = time.ParseDuration(os.Args[4]); err != nil {
			log.Fatal(err)
		}
	}
	c := &client{name: "c" + os.Args[2], nodes: strings.Split(os.Args[3], ","), last: number * 100_000, quiet: time.Now().Add(adds)}
	workloads[os.Args[1]](c)
}

// action is what an operation does, as the history has it.
type action struct {
	F   string `json:"f"`
	Key string `json:"key"`
	Arg *int   `json:"arg,omitempty"`
}

// change records an operation that gives a key a new number. Without an answer it may have happened, unless no connection was made.
func (c *client) change(node, f, key string, do func(n int) error) {
	c.last++
	n := c.last
	tell(map[string]any{"begin": n, "node": node, "actions": []action{{f, key, &n}}})
	switch err := do(n); {
	case err == nil:
		tell(map[string]any{"end": n, "outcome": "ok"})
	case errors.Is(err, syscall.ECONNREFUSED):
		tell(map[string]any{"end": n, "outcome": "fail", "error": err.Error()})
	default:
		tell(map[string]any{"end": n, "outcome": "info", "error": err.Error()})
	}
}

// observe records an operation that finds a number, a list of them, or nil.
func (c *client) observe(node, f, key string, do func() (any, error)) {
	c.last++
	tell(map[string]any{"begin": c.last, "node": node, "actions": []action{{F: f, Key: key}}})
	if found, err := do(); err != nil {
		tell(map[string]any{"end": c.last, "outcome": "fail", "error": err.Error()})
	} else {
		tell(map[string]any{"end": c.last, "outcome": "ok", "results": []any{found}})
	}
}

func tell(event map[string]any) {
	if err := json.NewEncoder(os.Stdout).Encode(event); err != nil {
		log.Fatal(err)
	}
}

// registers reads and writes three keys. A read returns the text that was written, "" for an absent key.
func (c *client) registers(read func(node, key string) (string, error), write func(node, key, value string) error) {
	for ; ; time.Sleep(rand.N(200 * time.Millisecond)) {
		node, key := c.nodes[rand.IntN(len(c.nodes))], fmt.Sprint("k", rand.IntN(3))
		if rand.IntN(2) == 0 {
			c.change(node, "w", key, func(n int) error { return write(node, key, strconv.Itoa(n)) })
			continue
		}
		c.observe(node, "r", key, func() (any, error) {
			text, err := read(node, key)
			if err != nil || text == "" {
				return nil, err
			}
			return number(text), nil
		})
	}
}

// set adds to one set and reads it, with up to think between two operations.
func (c *client) set(think time.Duration, read func(node string) ([]string, error), add func(node, element string) error) {
	for ; ; time.Sleep(rand.N(think)) {
		node := c.nodes[rand.IntN(len(c.nodes))]
		if rand.IntN(2) == 0 && time.Now().Before(c.quiet) {
			c.change(node, "add", "set", func(n int) error { return add(node, strconv.Itoa(n)) })
			continue
		}
		c.observe(node, "r", "set", func() (any, error) {
			texts, err := read(node)
			all := []int{}
			for _, text := range texts {
				all = append(all, number(text))
			}
			return all, err
		})
	}
}

// number is what a client wrote. Any other text becomes -1, which none wrote, so that the check objects to it.
func number(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		log.Printf("%q is no number", text)
		return -1
	}
	return n
}
