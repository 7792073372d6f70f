package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
)

// The log never removes a message. Its mirror has the same messages at the same sequences.
const (
	logStream    = "LOG"
	mirrorStream = "MIRROR"
	logPrefix    = logStream + "."
)

// logOnlyDescription is the log's description in a run with logOnly.
const logOnlyDescription = "the only stream"

// learnWorkload waits until the log exists, and sets logOnly from its description.
func learnWorkload() {
	for {
		info, err := anyNode().api("STREAM.INFO."+logStream, nil)
		if err == nil {
			logOnly.Store(string(info.Config["description"]) == strconv.Quote(logOnlyDescription))
			return
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// createLog draws the workload of the run, and creates the log and sometimes its mirror.
func createLog() {
	for !connect(founders[0], appUser).IsConnected() {
		time.Sleep(100 * time.Millisecond)
	}
	config := streamConfig(logStream)
	config["allow_direct"] = true
	if connect(founders[0], appUser).since(12) {
		config["allow_atomic"] = true
	}
	alone := rand.IntN(5) < 2
	if alone {
		config["description"] = logOnlyDescription
	}
	create("STREAM.CREATE."+logStream, config)
	if !alone && oneIn(3) {
		mirror := streamConfig(mirrorStream)
		delete(mirror, "subjects")
		mirror["mirror"] = object{"name": logStream}
		go create("STREAM.CREATE."+mirrorStream, mirror)
	}
}

// appendToLog publishes one message, a burst, or an atomic batch.
func appendToLog() {
	n := anyNode()
	switch {
	case oneIn(12) && n.since(12):
		appendBatch(n, 2+rand.IntN(3))
	case oneIn(12):
		for range 2 + rand.IntN(6) {
			go appendOne(n)
		}
	default:
		appendOne(n)
	}
}

func beginAppend(n *node) (*nats.Msg, func(result any, err error)) {
	subject, value := logPrefix+pick("a", "b"), unique()
	return newMessage(subject, value), begin(n, "publish", action{"w", subject, value})
}

// appendOne publishes a message. One with an ID is retried on other servers, and must be stored once.
func appendOne(n *node) {
	m, end := beginAppend(n)
	retries := pick(0, 2)
	if retries > 0 {
		m.Header.Set(nats.MsgIdHdr, fmt.Sprint(unique()))
	}
	ack, err := n.request(m)
	for ; retries > 0 && err != nil; retries-- {
		time.Sleep(rand.N(timeout / 2))
		ack, err = anyNode().request(m)
	}
	if err == nil && ack.Seq == 0 {
		err = errors.New("a duplicate of a message that has no sequence yet")
	}
	end(ack.Seq, err)
}

// appendBatch publishes messages atomically. They must get consecutive sequences.
func appendBatch(n *node, size int) {
	var ends []func(result any, err error)
	var ack response
	var err error
	id := fmt.Sprint(unique())
	for i := 1; i <= size && err == nil; i++ {
		m, end := beginAppend(n)
		ends = append(ends, end)
		m.Header.Set("Nats-Batch-Id", id)
		m.Header.Set("Nats-Batch-Sequence", strconv.Itoa(i))
		if i < size {
			err = n.PublishMsg(m)
			continue
		}
		m.Header.Set("Nats-Batch-Commit", "1")
		ack, err = n.request(m)
	}
	for i, end := range ends {
		end(ack.Seq-int64(size-1-i), err)
	}
}

// logEntry is a message that a reader of the log has received.
type logEntry struct {
	subject    string
	seq, value int64
}

// logReader returns consecutive messages that follow a sequence.
type logReader func(n *node, after int64) ([]logEntry, error)

// followLog reads new messages, and reads old ones again in each way that JetStream has.
func followLog() {
	const newBatch, oldBatch = 500, 30
	seen := int64(0)
	repeat(400*time.Millisecond, func() {
		after, read := seen, consume(logStream, newBatch)
		if !oneIn(4) {
			after, read = rand.Int64N(seen+1), pick(getFromLeader, getDirectly, getDirectly, consume(pick(logStream, mirrorStream), oldBatch))
		}
		reached, _ := readLog(anyNode(), after, read)
		seen = max(seen, reached)
	})
}

// pollLog reads new messages one by one, and an old one from any replica. It creates no consumer.
func pollLog() {
	seen := int64(0)
	repeat(400*time.Millisecond, func() {
		n := anyNode()
		_, _ = readLog(n, rand.Int64N(seen+1), getDirectly)
		for {
			reached, _ := readLog(n, seen, getDirectly)
			if reached <= seen {
				return
			}
			seen = reached
		}
	})
}

// readLog adds a read to the history, and returns the sequence that it has reached.
func readLog(n *node, after int64, read logReader) (int64, error) {
	end := begin(n, "read", action{"r", logPrefix, after})
	entries, err := read(n, after)
	rows := [][]any{}
	for _, e := range entries {
		rows = append(rows, []any{e.subject, []int64{e.seq, e.value}})
		after = e.seq
	}
	end(object{"rows": rows}, err)
	return after, err
}

func getFromLeader(n *node, after int64) ([]logEntry, error) {
	r, err := n.api("STREAM.MSG.GET."+logStream, object{"seq": after + 1, "next_by_subj": logPrefix + ">"})
	if err != nil {
		return nil, err
	}
	return []logEntry{{r.Message.Subject, r.Message.Seq, valueOf(r.Message.Data)}}, nil
}

// getDirectly asks any replica.
func getDirectly(n *node, after int64) ([]logEntry, error) {
	m, err := n.Request("$JS.API.DIRECT.GET."+logStream, encode(object{"seq": after + 1, "next_by_subj": logPrefix + ">"}), timeout)
	if err != nil {
		return nil, err
	}
	seq, err := strconv.ParseInt(m.Header.Get(nats.JSSequence), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("status %s", m.Header.Get("Status"))
	}
	return []logEntry{{m.Header.Get(nats.JSSubject), seq, valueOf(m.Data)}}, nil
}

// consume returns a reader that creates an ephemeral consumer, which JetStream puts on any replica.
func consume(stream string, batch int) logReader {
	return func(n *node, after int64) (entries []logEntry, err error) {
		name := fmt.Sprint("R", unique())
		config := object{"name": name, "deliver_policy": "by_start_sequence", "opt_start_seq": after + 1, "ack_policy": "none",
			"num_replicas": 1, "mem_storage": true, "inactive_threshold": 2 * timeout}
		if _, err := n.api("CONSUMER.CREATE."+stream+"."+name, object{"stream_name": stream, "config": config}); err != nil {
			return nil, err
		}
		deliveries, err := n.fetch(stream, name, batch)
		for i, d := range deliveries {
			if d.consumerSeq != int64(i+1) { // the network has lost a delivery
				break
			}
			// A replica that lacks the requested sequence may start at its own end instead.
			if d.seq > after || len(entries) > 0 {
				entries = append(entries, logEntry{d.Subject, d.seq, valueOf(d.Data)})
			}
		}
		return entries, err
	}
}

// temporaryPrefix starts the names of streams that only exercise the cluster's metadata.
const temporaryPrefix = "TEMP"

// createAndDeleteStream takes a stream through its life. Its requests may fail, but must not harm others.
func createAndDeleteStream() {
	name := temporaryPrefix + pick("A", "B")
	config := streamConfig(name)
	config["storage"] = pick("file", "memory")
	config["compression"] = "none"
	_, _ = anyNode().api("STREAM.CREATE."+name, config)
	_, _ = anyNode().api("CONSUMER.CREATE."+name+".C", object{"stream_name": name, "config": object{"durable_name": "C", "ack_policy": "all"}})
	_, _ = anyNode().request(newMessage(name+".a", unique()))
	config["num_replicas"] = pick(1, replicas)
	config["max_age"] = timeout
	_, _ = anyNode().api("STREAM.UPDATE."+name, config)
	time.Sleep(rand.N(2 * timeout))
	_, _ = anyNode().api("STREAM.DELETE."+name, nil)
}
