package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

// The users of the server's configuration.
const (
	appUser    = "app"
	systemUser = "system"
	password   = "secret"
)

// replicas is the number of copies of each stream.
const replicas = 3

// object is a JSON object. Requests have only the fields that they need, which old servers know too.
type object = map[string]any

// node is one user's connection to one server. It speaks JetStream's wire API, because the client
// library retries requests and recreates consumers, which hides what the server has sent.
type node struct {
	*nats.Conn
	name string
}

var (
	founders    []string
	connections sync.Map // of func() *node, by server and user
)

func connect(name, user string) *node {
	dial, _ := connections.LoadOrStore([2]string{name, user}, sync.OnceValue(func() *node {
		conn, err := nats.Connect("nats://"+name+":4222", nats.UserInfo(user, password), nats.Timeout(timeout), nats.IgnoreAuthErrorAbort(),
			nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1), nats.ReconnectWait(200*time.Millisecond), nats.ReconnectBufSize(-1), nats.PingInterval(2*timeout))
		if err != nil {
			log.Fatal(err)
		}
		return &node{conn, name}
	}))
	return dial.(func() *node)()
}

func anyNode() *node { return connect(pick(founders...), appUser) }

// since reports whether the server is connected, and has at least the version 2.minor.
func (n *node) since(minor int) bool {
	var own int
	_, err := fmt.Sscanf(n.ConnectedServerVersion(), "2.%d", &own)
	return err == nil && own >= minor
}

// Codes of JetStream's errors.
const (
	codeNotMember         = 10044
	codeStreamExists      = 10058
	codeWrongLastSequence = 10071
)

type apiError struct {
	Code        int `json:"err_code"`
	Description string
}

func (e *apiError) Error() string { return fmt.Sprintf("%s (%d)", e.Description, e.Code) }

func hasCode(err error, codes ...int) bool {
	var e *apiError
	return errors.As(err, &e) && slices.Contains(codes, e.Code)
}

// response has the fields of all responses that the clients read.
type response struct {
	Error    *apiError
	Seq      int64 // of a published message
	Streams  []string
	Config   map[string]json.RawMessage
	State    streamState
	Cluster  raftGroup
	AckFloor position `json:"ack_floor"`
	Message  struct {
		Subject string
		Seq     int64
		Data    []byte
	}
}

type streamState struct {
	Messages, Bytes int64
	First           int64 `json:"first_seq"`
	Last            int64 `json:"last_seq"`
	Deleted         []int64
}

type raftGroup struct {
	Leader   string
	Replicas []follower
}

type follower struct {
	Name    string
	Current bool
}

type position struct {
	Seq int64 `json:"stream_seq"`
}

// request sends a message, and decodes JetStream's response.
func (n *node) request(m *nats.Msg) (r response, err error) {
	reply, err := n.RequestMsg(m, timeout)
	if err == nil {
		err = json.Unmarshal(reply.Data, &r)
	}
	if r.Error != nil {
		return r, r.Error
	}
	return r, err
}

// api calls JetStream's API, such as STREAM.INFO.LOG. The body may be nil.
func (n *node) api(call string, body object) (response, error) {
	return n.request(&nats.Msg{Subject: "$JS.API." + call, Data: encode(body)})
}

func encode(body object) []byte {
	if body == nil {
		return nil
	}
	data, err := json.Marshal(body)
	if err != nil {
		panic(err)
	}
	return data
}

// create retries the creation of a stream or a consumer until it succeeds.
func create(call string, body object) {
	for attempt := 1; ; attempt++ {
		_, err := anyNode().api(call, body)
		if err == nil || hasCode(err, codeStreamExists) {
			log.Printf("%s %s", call, encode(body))
			return
		}
		if attempt%10 == 0 {
			log.Printf("%s: %v", call, err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// streamConfig returns the configuration of a replicated stream of the subjects NAME.>.
func streamConfig(name string) object {
	return object{"name": name, "subjects": []string{name + ".>"}, "storage": "file", "num_replicas": replicas, "compression": pick("none", "none", "none", "s2")}
}

// newMessage returns a message with a value. Its size varies, so that the size of a stream is a
// digest of its contents. A few messages are large, so that a stream soon fills several blocks.
func newMessage(subject string, value int64) *nats.Msg {
	m := nats.NewMsg(subject)
	padding := 500
	if oneIn(12) {
		padding = 12_000
	}
	m.Data = fmt.Appendf(nil, "%-*d", 12+rand.IntN(padding), value)
	return m
}

// valueOf returns the value of a message, or 0, which no client writes.
func valueOf(data []byte) int64 {
	value, _ := strconv.ParseInt(string(bytes.TrimSpace(data)), 10, 64)
	return value
}

// delivery is a message from a consumer.
type delivery struct {
	*nats.Msg
	seq, consumerSeq int64
}

// fetch pulls up to batch messages from a consumer.
func (n *node) fetch(stream, consumer string, batch int) ([]delivery, error) {
	inbox, err := n.SubscribeSync(n.NewInbox())
	if err != nil {
		return nil, err
	}
	defer inbox.Unsubscribe()
	body := encode(object{"batch": batch, "expires": timeout / 4})
	if err := n.PublishRequest("$JS.API.CONSUMER.MSG.NEXT."+stream+"."+consumer, inbox.Subject, body); err != nil {
		return nil, err
	}
	return receive(inbox, batch)
}

// receive reads deliveries until it has enough, or a status or the timeout ends them.
func receive(inbox *nats.Subscription, batch int) (all []delivery, err error) {
	for len(all) < batch {
		m, err := inbox.NextMsg(timeout)
		if err != nil && len(all) == 0 {
			return nil, err
		}
		if err != nil || m.Header.Get("Status") != "" {
			break
		}
		meta, err := m.Metadata()
		if err != nil {
			return nil, err
		}
		all = append(all, delivery{m, int64(meta.Sequence.Stream), int64(meta.Sequence.Consumer)})
	}
	return all, nil
}
