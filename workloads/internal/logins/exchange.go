package logins

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strconv"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/wire"
)

const mechanism = "SCRAM-SHA-256"

// Outcomes of a login. Any other is the SQLSTATE of its error, or describes a wrong message.
const (
	loggedIn      = "success"
	wrongPassword = "28P01"
	noLogin       = "28000"
	malformed     = "08P01"
)

// flaw is a way in which a client deviates from the exchange.
type flaw string

const (
	otherMechanism flaw = "another mechanism"
	channelBinding flaw = "channel binding that was not offered"
	wrongLength    flaw = "a wrong length of the first message"
	earlyQuery     flaw = "a query in place of the proof"
	otherNonce     flaw = "another nonce"
	otherBinding   flaw = "another channel binding flag"
	shortProof     flaw = "a truncated proof"
	damagedProof   flaw = "a damaged proof"
)

var flaws = []flaw{otherMechanism, channelBinding, wrongLength, earlyQuery, otherNonce, otherBinding, shortProof, damagedProof}

// login is one attempt to log in.
type login struct {
	user, password string
	flaw           flaw     // "" for a correct exchange
	becomeRoot     []string // a startup parameter and its value, or nil

	nonce, salt string // of the server's challenge
}

// run returns the outcome of the login, or an error if the connection fails.
func (l *login) run(c *wire.Conn, database string) (outcome string, err error) {
	r, err := c.Call(wire.Startup(pgproto3.ProtocolVersion30, append([]string{"user", l.user, "database", database}, l.becomeRoot...)...))
	if err != nil || wire.Transient(r.Code) {
		return r.Code, err
	}
	if r.SASL != mechanism {
		return "no request for a password " + r.Code, nil
	}
	const first = "n=,r=client" // constant, so that only the server's part makes nonces differ
	initial := &pgproto3.SASLInitialResponse{AuthMechanism: mechanism, Data: []byte("n,," + first)}
	switch l.flaw {
	case otherMechanism:
		initial.AuthMechanism = "PLAIN"
	case channelBinding:
		initial.Data = []byte("p=tls-server-end-point,," + first)
	}
	message := wire.Encode(initial)
	if l.flaw == wrongLength {
		message[len(message)-len(initial.Data)-1]++ // the last byte of the length of Data
	}
	if r, err = c.Call(message); err != nil || r.Code == malformed {
		return r.Code, err
	}
	final, signature, err := l.respond(first, r.SASL)
	if err != nil {
		return fmt.Sprintf("the challenge %q %s (%v)", r.SASL, r.Code, err), nil
	}
	if r, err = c.Call(wire.Encode(final)); err != nil || r.Code != "" {
		return r.Code, err
	}
	if r.SASL != signature {
		return "success with a wrong signature of the server", nil
	}
	return loggedIn, nil
}

var challengeFormat = regexp.MustCompile(`^r=client([^,]+),s=([^,]+),i=(\d{1,7})$`)

// respond returns the client's final message for a challenge, and the signature that the server must send.
func (l *login) respond(first, challenge string) (final pgproto3.FrontendMessage, signature string, err error) {
	parts := challengeFormat.FindStringSubmatch(challenge)
	if parts == nil {
		return nil, "", errors.New("it is malformed")
	}
	l.nonce, l.salt = parts[1], parts[2]
	iterations, _ := strconv.Atoi(parts[3]) // at most seven digits
	salt, err := base64.StdEncoding.DecodeString(l.salt)
	if err != nil {
		return nil, "", err
	}
	signed := "c=biws,r=client" + l.nonce
	switch l.flaw {
	case earlyQuery:
		return &pgproto3.Query{String: "SELECT 1"}, "", nil
	case otherNonce:
		signed += "x"
	case otherBinding:
		signed = "c=eSws,r=client" + l.nonce
	}
	client, stored, server := deriveKeys(l.password, salt, iterations)
	transcript := first + "," + challenge + "," + signed
	proof := sign(stored, transcript)
	subtle.XORBytes(proof, proof, client)
	switch l.flaw {
	case shortProof:
		proof = proof[:proof[0]%sha256.Size]
	case damagedProof:
		proof[proof[0]%sha256.Size] ^= 1
	}
	return &pgproto3.SASLResponse{Data: []byte(signed + ",p=" + encode(proof))}, "v=" + encode(sign(server, transcript)), nil
}

func deriveKeys(password string, salt []byte, iterations int) (client, stored, server []byte) {
	salted, _ := pbkdf2.Key(sha256.New, password, salt, iterations, sha256.Size) // the length is valid
	client = sign(salted, "Client Key")
	hash := sha256.Sum256(client)
	return client, hash[:], sign(salted, "Server Key")
}

// verifier returns a password in the form that psql's \password sends.
func verifier(password string, iterations int) string {
	salt := sign(nil, password)
	_, stored, server := deriveKeys(password, salt, iterations)
	return fmt.Sprintf("%s$%d:%s$%s:%s", mechanism, iterations, encode(salt), encode(stored), encode(server))
}

func sign(key []byte, message string) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(message))
	return mac.Sum(nil)
}

func encode(b []byte) string { return base64.StdEncoding.EncodeToString(b) }
