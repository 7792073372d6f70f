package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
)

// call is a request of the simulator: /NAME?node=n2&via=n1&members=n1,n2,n3.
type call struct {
	out       io.Writer
	node, via string
	members   []string
}

// serveOperator serves the calls of [operations] and [replicas].
func serveOperator(address string) error {
	for name, handle := range map[string]func(call) error{
		"transfer": transferStreams, "step-down-meta": stepDownMeta, "step-down-consumer": stepDownConsumer,
		"remove": removeServer, "move": moveReplica, "scale": scaleStream, "state": printState, "read": finalRead,
	} {
		http.HandleFunc("/"+name, func(w http.ResponseWriter, r *http.Request) {
			if err := handle(call{w, r.FormValue("node"), r.FormValue("via"), strings.Split(r.FormValue("members"), ",")}); err != nil {
				http.Error(w, err.Error(), http.StatusServiceUnavailable)
			}
		})
	}
	return http.ListenAndServe(address, nil)
}

func anyStream() string { return pick(append(streams(), logStream)...) }

// operate makes a call of the API that changes the cluster, and logs it.
func operate(n *node, call string, body object) error {
	_, err := n.api(call, body)
	log.Printf("%s %.80s: %v", call, encode(body), err)
	return err
}

// transferStreams makes the leader of each stream step down. JetStream chooses the successor.
func transferStreams(c call) (err error) {
	for _, stream := range streams() {
		err = errors.Join(err, operate(connect(c.via, appUser), "STREAM.LEADER.STEPDOWN."+stream, nil))
	}
	return err
}

func stepDownMeta(c call) error {
	return operate(connect(c.node, systemUser), "META.LEADER.STEPDOWN", nil)
}

func stepDownConsumer(c call) error {
	return operate(connect(c.node, appUser), "CONSUMER.LEADER.STEPDOWN."+queueStream+"."+queueConsumer, nil)
}

// requireSpare returns an error unless JetStream has a server that can take over a replica.
func requireSpare(server string) error {
	s, err := inspect(server)
	if err == nil && s.Meta.Size <= replicas {
		return errors.New("no server could take over the replicas")
	}
	return err
}

// changeInterval separates two changes of the replicas, so that the health of the streams shows the
// first before the second begins.
const changeInterval = 4 * time.Second

var (
	changeMu   sync.Mutex
	lastChange time.Time
)

// beginChange returns an error unless the streams have all their replicas, and those that stay are
// current. JetStream drops a replica on request, even if it has the only copy of a message.
func beginChange(via, leaving string, streams ...string) error {
	for _, stream := range streams {
		info, err := connect(via, appUser).api("STREAM.INFO."+stream, nil)
		if err != nil {
			return err
		}
		lags := slices.ContainsFunc(info.Cluster.Replicas, func(f follower) bool { return !f.Current && f.Name != leaving })
		if info.Cluster.Leader == "" || len(info.Cluster.Replicas) != replicas-1 || lags {
			return fmt.Errorf("%s is not healthy: %+v", stream, info.Cluster)
		}
	}
	changeMu.Lock()
	defer changeMu.Unlock()
	if time.Since(lastChange) < changeInterval {
		return errors.New("another change of the replicas is in progress")
	}
	lastChange = time.Now()
	return nil
}

// removeServer removes a server from JetStream, which moves its replicas to others.
func removeServer(c call) error {
	if _, retry := removing.Load(c.node); !retry {
		if err := requireSpare(c.via); err != nil {
			return err
		}
		if err := beginChange(c.via, c.node, streams()...); err != nil {
			return err
		}
		removing.Store(c.node, true)
	}
	err := operate(connect(c.via, systemUser), "SERVER.REMOVE", object{"peer": c.node})
	if hasCode(err, codeNotMember) {
		return nil
	}
	return err
}

// removing has the servers whose removal was requested.
var removing sync.Map

func moveReplica(c call) error {
	if err := requireSpare(c.via); err != nil {
		return err
	}
	stream := anyStream()
	if err := beginChange(c.via, c.node, stream); err != nil {
		return err
	}
	return operate(connect(c.via, appUser), "STREAM.PEER.REMOVE."+stream, object{"peer": c.node})
}

// scaleStream changes the number of a stream's replicas, and restores it a little later.
func scaleStream(c call) error {
	n, stream := connect(c.node, appUser), anyStream()
	if err := beginChange(c.node, "", stream); err != nil {
		return err
	}
	info, err := n.api("STREAM.INFO."+stream, nil)
	if err != nil {
		return err
	}
	scale := func(n *node, copies int) error {
		config := object{}
		for key, value := range info.Config {
			config[key] = value
		}
		config["num_replicas"] = copies
		log.Printf("scaling %s to %d", stream, copies)
		return operate(n, "STREAM.UPDATE."+stream, config)
	}
	// Larger clusters scale up. They may remove a server, which must not have the only copy.
	copies := pick(1, 2)
	if len(c.members) > replicas {
		copies = replicas + 1
	}
	err = scale(n, copies)
	go func() {
		time.Sleep(rand.N(3 * timeout))
		for scale(anyNode(), replicas) != nil {
			time.Sleep(timeout / 2)
		}
	}()
	return err
}

// serverState is what a server's monitoring port says about its own replicas.
type serverState struct {
	Meta struct {
		Size int `json:"cluster_size"`
	} `json:"meta_cluster"`
	Accounts []struct {
		Streams []replicaState `json:"stream_detail"`
	} `json:"account_details"`
}

type replicaState struct {
	Name    string
	State   streamState
	Cluster raftGroup
}

func inspect(server string) (s serverState, err error) {
	r, err := (&http.Client{Timeout: timeout}).Get("http://" + server + ":8222/jsz?streams=true")
	if err != nil {
		return s, err
	}
	defer r.Body.Close()
	data, err := io.ReadAll(r.Body)
	if err == nil {
		err = json.Unmarshal(data, &s)
	}
	return s, err
}

func (s serverState) replica(stream string) (replicaState, bool) {
	for _, account := range s.Accounts {
		for _, r := range account.Streams {
			if r.Name == stream {
				return r, true
			}
		}
	}
	return replicaState{}, false
}

func (r replicaState) String() string {
	return fmt.Sprintf("%d messages=%d,bytes=%d", r.State.Last, r.State.Messages, r.State.Bytes)
}

// printState prints the position and the size of a server's replica of the log. The other streams
// change without a new sequence, so they are compared only at the end.
func printState(c call) error {
	s, err := inspect(c.node)
	if r, ok := s.replica(logStream); ok {
		_, err = fmt.Fprintln(c.out, logStream, r)
	}
	return err
}

// finalPatience is how long a final read may fail. The simulator retries it a little longer, for
// the scenario's liveness bound, but then only warns.
const finalPatience = 14 * time.Second

var firstFinalRead sync.Map // of times, by node

// finalRead fails the run if a node does not come to agree with the others.
func finalRead(c call) error {
	first, _ := firstFinalRead.LoadOrStore(c.node, time.Now())
	err := readAndCompare(c)
	if err != nil && time.Since(first.(time.Time)) > finalPatience {
		violation("the healed cluster does not converge", "%s: %v", c.node, err)
	}
	return err
}

// readAndCompare compares a server's replicas with their leaders', and reads the whole log through it.
func readAndCompare(c call) error {
	own, err := inspect(c.node)
	if err != nil {
		return err
	}
	for _, stream := range streams() {
		info, err := connect(c.node, appUser).api("STREAM.INFO."+stream, nil)
		if err != nil {
			return fmt.Errorf("%s: %w", stream, err)
		}
		if info.Cluster.Leader == "" {
			return fmt.Errorf("%s has no leader", stream)
		}
		r, _ := own.replica(stream)
		leader := replicaState{State: info.State}
		follows := slices.ContainsFunc(info.Cluster.Replicas, func(f follower) bool { return f.Name == c.node })
		if follows && r.String() != leader.String() {
			return fmt.Errorf("the replicas of %s differ: %s is at %v, and the leader %s at %v", stream, c.node, r, info.Cluster.Leader, leader)
		}
	}
	const wholeLog = 10_000
	_, err = readLog(connect(c.node, appUser), 0, consume(logStream, wholeLog))
	return err
}
