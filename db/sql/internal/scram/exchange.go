package scram

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// ErrWrongProof is returned by Exchange.Verify if the client does not know the password.
var ErrWrongProof = errors.New("wrong SCRAM proof")

// Exchange is one attempt to authenticate: a call of Challenge, and then one of Verify.
type Exchange struct {
	verifier    Verifier
	serverNonce string

	wantPrefix string // of the client's final message: the channel binding and both nonces
	transcript string // the first two messages, which the proof signs
}

// NewExchange returns an exchange with a new nonce.
func NewExchange(v Verifier, secrets *rand.Rand) *Exchange {
	return &Exchange{verifier: v, serverNonce: encode(RandomBytes(secrets, nonceBytes))}
}

// Challenge returns the server-first-message for a client-first-message. Like PostgreSQL, it
// ignores the user name in the message, since the startup packet has selected the verifier.
func (x *Exchange) Challenge(clientFirst string) (string, error) {
	binding, rest, _ := strings.Cut(clientFirst, ",")
	identity, bare, _ := strings.Cut(rest, ",")
	user, rest, _ := strings.Cut(bare, ",")
	nonce, _, _ := strings.Cut(rest, ",")
	switch {
	case binding != "n" && binding != "y": // "y": the client could bind, but the server has not offered it
		return "", malformed(`The channel binding flag must be "n" or "y".`)
	case strings.HasPrefix(identity, "a="):
		return "", sqlstate.New(sqlstate.FeatureNotSupported, "SCRAM authorization identities are not supported")
	case strings.HasPrefix(user, "m="):
		return "", sqlstate.New(sqlstate.FeatureNotSupported, "mandatory SCRAM extensions are not supported")
	case identity != "" || !strings.HasPrefix(user, "n=") || !strings.HasPrefix(nonce, "r=") || !validAttributes(bare):
		return "", malformed(`The first message must have the attributes "n" and "r".`)
	case strings.ContainsFunc(nonce, func(r rune) bool { return r <= ' ' || r > '~' }):
		return "", malformed("The nonce must be printable ASCII.")
	}
	nonce += x.serverNonce
	challenge := fmt.Sprintf("%s,s=%s,i=%d", nonce, encode(x.verifier.salt), x.verifier.Iterations)
	x.wantPrefix, x.transcript = "c="+encode([]byte(binding+",,"))+","+nonce+",", bare+","+challenge
	return challenge, nil
}

// Verify checks a client-final-message and returns the server-final-message.
func (x *Exchange) Verify(clientFinal string) (string, error) {
	signed, proofText, _ := strings.Cut(clientFinal, ",p=")
	proof := decode(proofText)
	switch {
	case x.wantPrefix == "" || !strings.HasPrefix(clientFinal, x.wantPrefix):
		return "", malformed("The channel binding or the nonce differs from the earlier messages.")
	case len(proof) != sha256.Size || !validAttributes(signed):
		return "", malformed("The final message must end with a proof of 32 bytes.")
	}
	transcript := x.transcript + "," + signed
	clientKey := sign(x.verifier.storedKey[:], transcript)
	subtle.XORBytes(clientKey[:], clientKey[:], proof)
	if hash := sha256.Sum256(clientKey[:]); !hmac.Equal(hash[:], x.verifier.storedKey[:]) {
		return "", ErrWrongProof
	}
	signature := sign(x.verifier.serverKey[:], transcript)
	return "v=" + encode(signature[:]), nil
}

// validAttributes reports whether a list has the form "a=value,b=value".
func validAttributes(list string) bool {
	for a := range strings.SplitSeq(list, ",") {
		if len(a) < 2 || a[0]|0x20 < 'a' || a[0]|0x20 > 'z' || a[1] != '=' || strings.Contains(a, "\x00") {
			return false
		}
	}
	return true
}

func malformed(detail string) error {
	err := sqlstate.New(sqlstate.ProtocolViolation, "malformed SCRAM message")
	err.Detail = detail
	return err
}
