package realrun

import (
	"bytes"
	"errors"
	"net"

	"simulacrum/internal/node/socket"
	"simulacrum/sim/env"
)

// frame is a message that the relay does not look into.
type frame []byte

func (f frame) Size() int              { return len(f) }
func (f frame) Encode(b []byte) []byte { return append(b, f...) }

// link joins a simulated connection of a stand-in to a TCP connection with its process. It
// implements env.Handler.
type link struct {
	host      *host
	member    *member
	simulated env.Conn
	out       *socket.Writer
}

func (l *link) Decode(b []byte) (env.Message, error) { return frame(bytes.Clone(b)), nil }

func (l *link) Receive(_ env.Conn, m env.Message) {
	l.out.WriteFrame(m)
	l.host.unflushed = append(l.host.unflushed, l.out)
}

func (l *link) Closed(_ env.Conn, err error) {
	if errors.Is(err, env.ErrClosed) {
		l.out.Close()
	} else {
		l.out.Abort()
	}
}

// relayTo makes a stand-in pass the connections that it receives on to its process.
func (h *host) relayTo(m *member) {
	m.standIn.Listen(func(c env.Conn) env.Handler {
		l := &link{host: h, member: m, simulated: c, out: socket.NewWriter()}
		go func(address string, hello socket.Hello) {
			if tcp, err := socket.Dial(address, nil, hello); err == nil {
				l.copy(tcp)
			}
			h.within(m, c.Close)
		}(m.address, socket.Hello{From: c.Peer(), To: m.standIn.Name(), Cluster: h.cluster.ID})
		return l
	})
}

// serveProxy relays a connection that a process has opened to another node.
func (h *host) serveProxy(tcp net.Conn) {
	defer tcp.Close()
	hello, err := socket.ReadHello(tcp)
	if err != nil {
		return
	}
	l, found := &link{host: h, out: socket.NewWriter()}, make(chan *member, 1)
	h.post(nil, func() {
		if hello.Cluster == h.cluster.ID {
			found <- h.members[hello.From]
		}
		close(found)
	})
	select {
	case l.member = <-found:
	case <-h.closed:
	}
	if l.member != nil && h.within(l.member, func() { l.simulated = l.member.standIn.Dial(hello.To, l) }) {
		_ = socket.WriteJSON(tcp, socket.Accepted) // a simulated dial that fails resets the connection
		l.copy(tcp)
		h.within(l.member, l.simulated.Close)
	}
}

// copy relays frames in both directions until the TCP connection ends.
func (l *link) copy(tcp net.Conn) {
	defer l.out.Abort()
	go l.out.Run(tcp)
	_ = socket.ReadFrames(tcp, func(bodies [][]byte) {
		l.host.within(l.member, func() {
			for _, b := range bodies {
				_ = l.simulated.Send(frame(b)) // the network encodes it at once; Closed reports a failure
			}
		})
	})
}
