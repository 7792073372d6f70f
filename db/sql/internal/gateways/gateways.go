// Package gateways carries calls between the SQL servers of a cluster. They use it for state that
// only a session's own gateway has: its activity, and the table locks that it has not stored.
//
// Fault model: any call may fail or time out, and its handler may have run nevertheless.
package gateways

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/internal/fanout"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

// Member is the liveness record of a node.
type Member struct {
	Node       kv.NodeID
	Epoch      int64
	Expiration hlc.Timestamp
}

// Directory finds the nodes of the cluster.
type Directory interface {
	// Gateways returns all nodes that have ever had a heartbeat and are not decommissioned.
	Gateways(t env.Task) ([]Member, error)
	// Address returns the endpoint of a node, or "" if it is unknown.
	Address(kv.NodeID) string
	// InheritedExpiration returns a timestamp that no heartbeat of the node's earlier incarnations has
	// exceeded. It is known from the first heartbeat on, and empty if there were none.
	InheritedExpiration() (_ hlc.Timestamp, known bool)
}

// Peers is one node's end of the calls.
type Peers struct {
	Env  env.Process
	Self kv.NodeID
	// Directory is nil if the node is alone.
	Directory Directory

	rpc      *rpc.Node
	relayed  int // counts the calls that needed a relay
	handlers map[string]func(env.Task, []byte) ([]byte, error)
}

// Members returns the nodes of the cluster. They include this one, which can have sessions before its
// first heartbeat has succeeded.
func (p *Peers) Members(t env.Task) ([]Member, error) {
	if p.Directory == nil {
		return []Member{{Node: p.Self}}, nil
	}
	all, err := p.Directory.Gateways(t)
	if err == nil && !slices.ContainsFunc(all, func(m Member) bool { return m.Node == p.Self }) {
		all = append(all, Member{Node: p.Self})
	}
	return all, err
}

// Serve makes the node answer the calls of others.
func (p *Peers) Serve(n *rpc.Node) {
	p.rpc = n
	n.Handle(kind, func(t env.Task, _ string, m env.Message) env.Message { return p.answer(t, m.(*message)) })
}

func (p *Peers) answer(t env.Task, request *message) *message {
	if to, method, isRelayed := cutRelay(request.method); isRelayed {
		response, err := p.call(t, to, &message{method: method, body: request.body})
		if err != nil {
			return &message{method: method, err: err.Error()}
		}
		return response
	}
	handler := p.handlers[request.method]
	if handler == nil {
		return &message{method: request.method, err: "unknown method " + request.method}
	}
	body, err := handler(t, request.body)
	if err != nil {
		return &message{method: request.method, err: err.Error()}
	}
	return &message{method: request.method, body: body}
}

// callTimeout limits one call to another node.
const callTimeout = 3 * time.Second

// send returns the response of a node, which may be the caller's own.
func (p *Peers) send(t env.Task, to kv.NodeID, request *message) (*message, error) {
	if to == p.Self {
		return p.answer(t, request), nil
	}
	if p.Directory == nil || p.Directory.Address(to) == "" {
		return nil, ErrUnknownNode
	}
	// The functions that Each runs handle their own errors, so each call is a group by itself.
	fan := fanout.New(p.Env, fanout.Broadcast, 1)
	return fanout.Do(t, fan, 0, func() (*message, error) { return p.sendRemote(t, to, request) })
}

// sendRemote calls another node, through a third one if the direct link seems broken. Leases and liveness
// route around such a link too, so nothing else would end the wait.
func (p *Peers) sendRemote(t env.Task, to kv.NodeID, request *message) (*message, error) {
	address := p.Directory.Address(to)
	if !p.rpc.Suspect(address) {
		return p.call(t, to, request)
	}
	p.rpc.Connect(address)
	members, err := p.Directory.Gateways(t)
	members = slices.DeleteFunc(members, func(m Member) bool {
		relay := p.Directory.Address(m.Node)
		return m.Node == p.Self || m.Node == to || relay == "" || p.rpc.Suspect(relay)
	})
	if p.relayed++; err != nil || len(members) == 0 {
		return p.call(t, to, request)
	}
	relay := members[p.relayed%len(members)] // in turn, since its link may be broken too
	return p.call(t, relay.Node, &message{method: fmt.Sprintf("%d%s%s", to, relayMark, request.method), body: request.body})
}

// relayMark separates the target of a relayed call from its method.
const relayMark = "<-"

func cutRelay(name string) (to kv.NodeID, method string, isRelayed bool) {
	target, method, isRelayed := strings.Cut(name, relayMark)
	id, err := strconv.ParseInt(target, 10, 32)
	return kv.NodeID(id), method, isRelayed && err == nil
}

// call calls another node directly. It retries only while the request cannot have arrived.
func (p *Peers) call(t env.Task, to kv.NodeID, request *message) (*message, error) {
	for limit := p.Env.Mono() + callTimeout; ; {
		response, err := p.rpc.Call(t, p.Directory.Address(to), kind, request, callTimeout)
		if err == nil {
			return response.(*message), nil
		}
		// The link to a node that has just started may still be backing off.
		if rpc.MaybeSent(err) || p.Env.Mono() >= limit || t.Sleep(callTimeout/30) != nil {
			return nil, err
		}
	}
}

// ErrUnknownNode is returned by Call for a node whose address is not known.
var ErrUnknownNode = errors.New("unknown node")

// Method is the name of a call. Its request and response travel as JSON, because calls are rare.
type Method[Request, Response any] string

// Handle registers the handler of the method.
func (m Method[Request, Response]) Handle(p *Peers, handler func(env.Task, Request) (Response, error)) {
	if p.handlers == nil {
		p.handlers = map[string]func(env.Task, []byte) ([]byte, error){}
	}
	p.handlers[string(m)] = func(t env.Task, body []byte) ([]byte, error) {
		var request Request
		if err := json.Unmarshal(body, &request); err != nil {
			return nil, err
		}
		response, err := handler(t, request)
		if err != nil {
			return nil, err
		}
		return json.Marshal(response)
	}
}

// Call runs the method on a node, which may be the caller's own.
func (m Method[Request, Response]) Call(t env.Task, p *Peers, to kv.NodeID, request Request) (response Response, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return response, err
	}
	answer, err := p.send(t, to, &message{method: string(m), body: body})
	if err != nil {
		return response, err
	}
	if answer.err != "" {
		return response, errors.New(answer.err)
	}
	err = json.Unmarshal(answer.body, &response)
	return response, err
}

// Each calls fn for all members concurrently, and waits for the calls. If t must end, it cancels
// them and returns the error of t.
func (p *Peers) Each(t env.Task, members []Member, fn func(t env.Task, i int)) error {
	var finished env.Promise[struct{}]
	left, tasks := len(members), make([]env.Task, len(members))
	if left == 0 {
		return nil
	}
	for i := range members {
		tasks[i] = p.Env.Go("sql: call a gateway", func(t env.Task) {
			fn(t, i)
			if left--; left == 0 {
				finished.Resolve(struct{}{}, nil)
			}
		})
	}
	_, err := finished.Wait(t, "sql: other gateways", -1)
	for _, task := range tasks {
		if err != nil && !task.Done() {
			task.Cancel(env.ErrCanceled)
		}
	}
	return err
}

var kind = &rpc.Kind{ID: 36, Name: "sql gateway", Class: rpc.Default, Request: decode, Response: decode}

// message is a request or a response.
type message struct {
	method, err string
	body        []byte
}

// Size implements env.Message.
func (m *message) Size() int {
	return codec.SizeString(m.method) + codec.SizeString(m.err) + codec.SizeBytes(m.body)
}

// Encode implements env.Message.
func (m *message) Encode(b []byte) []byte {
	return codec.AppendBytes(codec.AppendString(codec.AppendString(b, m.method), m.err), m.body)
}

// String prints the message for traces.
func (m *message) String() string { return fmt.Sprintf("%s, %d bytes", m.method, len(m.body)) }

func decode(r *codec.Reader) env.Message {
	return &message{method: r.String(), err: r.String(), body: r.Bytes()}
}
