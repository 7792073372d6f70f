package node

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"simulacrum/db/sql/pgwire"
	"simulacrum/internal/node/socket"
)

const (
	// maxConnections bounds the memory and the file descriptors that connections can take.
	maxConnections = 4096
	// tlsHandshake is the first byte of a TLS connection.
	tlsHandshake = 0x16
)

// serve accepts connections until the listener is closed.
func (n *Node) serve() {
	slots := make(chan struct{}, maxConnections)
	socket.Serve(n.listener, func(c net.Conn) {
		defer c.Close()
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		default:
			n.log.limited("refused %s: the node has %d connections", c.RemoteAddr(), maxConnections)
			return
		}
		if err := n.route(c); err != nil && !errors.Is(err, io.EOF) {
			n.log.limited("refused %s: %v", c.RemoteAddr(), err)
		}
	})
}

// route serves a connection with the protocol that its first byte shows.
func (n *Node) route(raw net.Conn) error {
	_ = raw.SetDeadline(time.Now().Add(pgwire.LoginTime))
	c, first, err := peek(raw, 1)
	switch secure := n.security.hasCertificates(); {
	case err != nil:
		return err
	case first[0] == 0: // the high byte of a startup message's length
		return n.negotiatePostgres(c)
	case first[0] == tlsHandshake && secure:
		return n.routeTLS(tls.Server(c, n.security.server))
	case first[0] == tlsHandshake && n.security.server != nil:
		return n.serveOwner(tls.Server(c, n.security.server))
	case first[0] == tlsHandshake:
		return refuse(c, "the node has no certificates")
	case first[0] == socket.Magic && secure:
		return refuse(c, errNeedsCertificate)
	case first[0] == socket.Magic && !n.security.open:
		return refuse(c, errNeedsSecret)
	case first[0] == socket.Magic:
		return n.servePeer(c)
	default:
		return n.serveHTTP(c, !secure)
	}
}

func (n *Node) routeTLS(c *tls.Conn) error {
	if err := c.Handshake(); err != nil {
		closeGracefully(c.NetConn())
		return err
	}
	defer c.Close()
	switch state := c.ConnectionState(); {
	case state.NegotiatedProtocol == nodeProtocol && len(state.VerifiedChains) > 0:
		if err := checkNodeName(state.PeerCertificates[0]); err != nil {
			n.log.printf("refused %s: %v", c.RemoteAddr(), err)
			_ = refuse(c, socket.RefusedError(err.Error()))
			return nil
		}
		return n.servePeer(c)
	case state.NegotiatedProtocol == postgresProtocol:
		return n.servePostgres(c)
	default:
		return n.serveHTTP(c, true)
	}
}

// serveOwner serves a node or an administrator that has the secret of this node's user.
func (n *Node) serveOwner(c *tls.Conn) error {
	if err := c.Handshake(); err != nil {
		closeGracefully(c.NetConn())
		return err
	}
	defer c.Close()
	return n.servePeer(c)
}

// servePeer serves another node or an administrator.
func (n *Node) servePeer(c net.Conn) error {
	hello, err := socket.ReadHello(c)
	if err != nil {
		return err
	}
	if hello.Admin {
		n.serveAdmin(c)
		return nil
	}
	n.startup.caller.Store(&hello.From)
	if n.startup.await() != nil {
		return nil // the peer dials again
	}
	if hello.Cluster != n.store.Cluster.ID {
		return fmt.Errorf("%w; if this node was a member with %.100q, start it on an empty -store with -join", refuse(c, errOtherCluster), hello.From)
	}
	n.proc.Accept(hello.From, c)
	return nil
}

// refuse sends a refusal to a peer, and returns it.
func refuse(c net.Conn, reason socket.RefusedError) error {
	_ = socket.WriteJSON(c, socket.Reply{Refusal: string(reason)})
	closeGracefully(c)
	return reason
}

// closeGracefully reads what the peer has sent. Closing a socket with unread bytes resets the
// connection, and the peer could then miss the reason for a refusal.
func closeGracefully(c net.Conn) {
	_ = closeWrite(c)
	_ = c.SetDeadline(time.Now().Add(time.Second))
	_, _ = io.CopyN(io.Discard, c, 64<<10)
}

func closeWrite(c net.Conn) error {
	if half, ok := c.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return c.Close()
}

// peeked is a connection whose first bytes are read a second time.
type peeked struct {
	net.Conn
	unread []byte
}

// peek reads exactly size bytes, and returns a connection that still has them.
func peek(c net.Conn, size int) (net.Conn, []byte, error) {
	first := make([]byte, size)
	_, err := io.ReadFull(c, first)
	return &peeked{c, first}, first, err
}

func (c *peeked) Read(b []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// NetConn and CloseWrite are used by socket.Writer.
func (c *peeked) NetConn() net.Conn { return c.Conn }
func (c *peeked) CloseWrite() error { return closeWrite(c.Conn) }
