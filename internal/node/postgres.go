package node

import (
	"crypto/tls"
	"errors"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/node/realenv"
	"simulacrum/sim/env"
)

// The first eight bytes of the requests that precede a login: their length and their code.
const (
	sslRequest    = "\x00\x00\x00\x08\x04\xd2\x16\x2f"
	gssRequest    = "\x00\x00\x00\x08\x04\xd2\x16\x30"
	cancelRequest = "\x00\x00\x00\x10\x04\xd2\x16\x2e"
)

// negotiatePostgres starts TLS if the node has certificates, and serves the client.
func (n *Node) negotiatePostgres(c net.Conn) error {
	if !n.security.hasCertificates() {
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

// servePostgres serves a SQL client, or reports why the node has not started.
func (n *Node) servePostgres(c net.Conn) error {
	if err := n.startup.await(); err != nil {
		refuseLogin(c, fatal("57P03", err.Error(), ""))
		return nil
	}
	_ = c.SetDeadline(time.Time{}) // pgwire limits the time to log in
	n.proc.ServeStream(c, func(t env.Task, client *realenv.Stream) {
		r := &relay{node: n, from: c.RemoteAddr(), client: client}
		r.run(t)
	})
	return nil
}

// refuseLogin sends an error to a client. It first declines encryption, because libpq hides an error
// that answers such a request.
func refuseLogin(c net.Conn, message []byte) {
	for {
		_, request, err := peek(c, len(sslRequest))
		if err != nil || string(request) != sslRequest && string(request) != gssRequest {
			break
		}
		_, _ = c.Write([]byte("N"))
	}
	_, _ = c.Write(message)
	closeGracefully(c)
}
