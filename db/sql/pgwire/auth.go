package pgwire

import (
	"encoding/binary"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/db/sql/internal/scram"
)

// maxSASLMessage is PostgreSQL's limit for a SCRAM message, in bytes.
const maxSASLMessage = 1024

// authenticate runs a SCRAM exchange with the client.
func (x *session) authenticate(exchange *scram.Exchange) error {
	body, err := x.askSASL(&pgproto3.AuthenticationSASL{AuthMechanisms: []string{scram.Mechanism}})
	if err != nil {
		return err
	}
	first, present, err := parseInitialResponse(body)
	if err == nil && !present {
		first, err = x.askSASL(&pgproto3.AuthenticationSASLContinue{})
	}
	if err != nil {
		return err
	}
	challenge, err := exchange.Challenge(first)
	if err != nil {
		return err
	}
	final, err := x.askSASL(&pgproto3.AuthenticationSASLContinue{Data: []byte(challenge)})
	if err != nil {
		return err
	}
	signature, err := exchange.Verify(final)
	return x.acknowledge(&pgproto3.AuthenticationSASLFinal{Data: []byte(signature)}, err)
}

// askSASL sends a request and returns the body of the client's response.
func (x *session) askSASL(request pgproto3.BackendMessage) (string, error) {
	x.out.send(request)
	if err := x.out.flush(); err != nil {
		return "", err
	}
	return x.in.saslResponse()
}

// saslResponse returns the body of the next message, which must be a SASL response.
func (in *input) saslResponse() (string, error) {
	header, err := in.take(5)
	if err != nil {
		return "", err
	}
	n := int64(binary.BigEndian.Uint32(header[1:])) - 4
	switch {
	case header[0] != 'p':
		return "", violation("expected SASL response, got message type %d", header[0])
	case n < 0 || n > maxSASLMessage:
		return "", violation("invalid length of SASL response: %d", n)
	}
	body, err := in.take(int(n))
	return string(body), err
}

// parseInitialResponse returns the data of a SASLInitialResponse. A client may omit it, and then
// waits for an empty challenge.
func parseInitialResponse(body string) (data string, present bool, err error) {
	rest, ok := strings.CutPrefix(body, scram.Mechanism+"\x00")
	switch {
	case !ok:
		return "", false, violation("client selected an invalid SASL authentication mechanism")
	case rest == "\xff\xff\xff\xff":
		return "", false, nil
	case len(rest) < 4 || binary.BigEndian.Uint32([]byte(rest[:4])) != uint32(len(rest)-4):
		return "", false, violation("invalid length of SASL initial response")
	}
	return rest[4:], true, nil
}
