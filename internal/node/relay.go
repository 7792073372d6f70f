package node

import (
	"encoding/binary"
	"errors"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/rpc"
	"simulacrum/db/sql/pgwire"
	"simulacrum/internal/node/realenv"
	"simulacrum/sim/env"
)

// relay copies bytes between a SQL client and the stream that simulated clients use too. The gateway
// sends only whole messages, so the relay can add its own between them.
type relay struct {
	node     *Node
	from     net.Addr
	client   *realenv.Stream
	gateway  *rpc.Stream
	loggedIn bool
	waiting  bool          // the client has sent something since the last response
	waited   time.Duration // for how much of that time a quorum was missing
}

func (r *relay) run(t env.Task) {
	n := r.node
	if n.draining {
		r.client.Queue(fatal("57P03", "the node is shutting down", "Connect to another node."))
		return
	}
	var err error
	r.gateway, err = n.server.RPC().Open(n.Address(), pgwire.StreamKind, &pgwire.Bytes{})
	if err != nil {
		return
	}
	defer r.gateway.Close()
	n.relays[r] = struct{}{}
	defer delete(n.relays, r)
	n.proc.Go("postgres requests", r.copyRequests)
	for {
		m, err := r.gateway.Recv(t)
		if errors.Is(err, rpc.ErrOverloaded) {
			r.refuse(fatal("53300", "sorry, too many clients already", "The knob rpc.max_calls is the limit."))
		}
		if err != nil {
			return
		}
		response := m.(*pgwire.Bytes).Data
		r.waiting, r.waited = false, 0
		r.watchLogin(response)
		if err := r.client.Write(t, response); err != nil {
			return
		}
	}
}

func (r *relay) copyRequests(t env.Task) {
	defer r.gateway.Close()
	for {
		b, err := r.client.Read(t)
		if err != nil {
			return
		}
		r.waiting = true
		if err := r.gateway.Send(t, &pgwire.Bytes{Data: b}); err != nil {
			return
		}
	}
}

// watchLogin logs an error that precedes the first ReadyForQuery.
func (r *relay) watchLogin(messages []byte) {
	const header = 5 // the type and the length; the refusal of TLS is shorter
	for !r.loggedIn && len(messages) >= header {
		end := 1 + int(binary.BigEndian.Uint32(messages[1:]))
		if end < header || end > len(messages) {
			return
		}
		var e pgproto3.ErrorResponse
		if messages[0] == 'E' && e.Decode(messages[header:end]) == nil {
			// The message has the user's name, which must not forge or flood lines of the log.
			r.node.log.printf("failed login from %s: %s %#.200q", r.from, e.Code, e.Message)
		}
		r.loggedIn = messages[0] == 'Z'
		messages = messages[end:]
	}
}

// refuse ends a login with an error.
func (r *relay) refuse(message []byte) {
	r.watchLogin(message)
	r.client.Queue(message)
	r.gateway.Close()
}

// explainWait is called every watchInterval while a quorum is missing. A waiting statement gets one
// warning. A login is refused before its time runs out, because clients accept no warning there.
func (r *relay) explainWait(wait string) {
	if !r.waiting {
		return
	}
	r.waited += watchInterval
	switch {
	case r.loggedIn && r.waited == quietWait:
		b, _ := (&pgproto3.NoticeResponse{Severity: "WARNING", SeverityUnlocalized: "WARNING", Code: "01000", Message: "the node is " + wait}).Encode(nil)
		r.client.Queue(b)
	case !r.loggedIn && r.waited == pgwire.LoginTime/2:
		r.refuse(fatal("57P03", "the node is "+wait, "simulate node status lists the nodes."))
	}
}
