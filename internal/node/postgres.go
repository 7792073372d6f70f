package node

import (
	"crypto/tls"
	"errors"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/rpc"
	"simulacrum/db/sql/pgwire"
	"simulacrum/sim/env"
	"simulacrum/sim/env/realenv"
)

// The first eight bytes of the requests that precede a login: their length and their code.
const (
	sslRequest    = "\x00\x00\x00\x08\x04\xd2\x16\x2f"
	gssRequest    = "\x00\x00\x00\x08\x04\xd2\x16\x30"
	cancelRequest = "\x00\x00\x00\x10\x04\xd2\x16\x2e"
)

// negotiatePostgres starts TLS if the node has certificates, and serves the client.
func (n *Node) negotiatePostgres(c net.Conn) error {
	if n.security == nil {
		return n.servePostgres(c)
	}
	for {
		whole, request, err := peek(c, len(sslRequest))
		if err != nil {
			return err
		}
		switch string(request) {
		case gssRequest:
			_, _ = c.Write([]byte("N"))
		case sslRequest:
			_, _ = c.Write([]byte("S"))
			secure := tls.Server(c, n.security.server)
			if err := secure.Handshake(); err != nil {
				return err
			}
			return n.servePostgres(secure)
		case cancelRequest: // libpq before version 17 never encrypts it
			return n.servePostgres(whole)
		default:
			_, _ = c.Write(fatal("28000", "the node accepts only TLS connections", "Connect with sslmode=verify-full and sslrootcert=ca.crt."))
			closeGracefully(c)
			return errors.New("a SQL client does not use TLS")
		}
	}
}

// fatal returns the message with which PostgreSQL refuses a connection.
func fatal(code, message, hint string) []byte {
	b, _ := (&pgproto3.ErrorResponse{Severity: "FATAL", SeverityUnlocalized: "FATAL", Code: code, Message: message, Hint: hint}).Encode(nil)
	return b
}

// servePostgres relays a client's bytes to the stream that simulated clients use too.
func (n *Node) servePostgres(c net.Conn) error {
	_ = c.SetDeadline(time.Time{}) // pgwire limits the time to log in
	n.proc.ServeStream(c, func(t env.Task, client *realenv.Stream) {
		if n.draining {
			_ = client.Write(t, fatal("57P03", "the node is shutting down", "Connect to another node."))
			return
		}
		gateway, err := n.server.RPC().Open(n.Address(), pgwire.StreamKind, &pgwire.Bytes{})
		if err != nil {
			return
		}
		defer gateway.Close()
		n.proc.Go("postgres requests", func(t env.Task) {
			defer gateway.Close()
			for {
				if b, err := client.Read(t); err != nil || gateway.Send(t, &pgwire.Bytes{Data: b}) != nil {
					return
				}
			}
		})
		for {
			m, err := gateway.Recv(t)
			if errors.Is(err, rpc.ErrOverloaded) {
				_ = client.Write(t, fatal("53300", "sorry, too many clients already", "The knob rpc.max_calls is the limit."))
			}
			if err != nil || client.Write(t, m.(*pgwire.Bytes).Data) != nil {
				return
			}
		}
	})
	return nil
}
