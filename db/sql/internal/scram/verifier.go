package scram

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// Mechanism is the SASL name of the exchange, and the prefix of a stored verifier.
const Mechanism = "SCRAM-SHA-256"

// PostgreSQL's parameters.
const (
	defaultIterations = 4096
	saltBytes         = 16
	nonceBytes        = 18
)

// Verifier is the stored form of a password.
type Verifier struct {
	Iterations           int
	salt                 []byte
	storedKey, serverKey [sha256.Size]byte
}

// NewVerifier returns a verifier for a password, with a new salt.
func NewVerifier(password string, secrets *rand.Rand) (Verifier, error) {
	return derive(password, RandomBytes(secrets, saltBytes), defaultIterations)
}

func derive(password string, salt []byte, iterations int) (Verifier, error) {
	salted, err := pbkdf2.Key(sha256.New, saslPrep(password), salt, iterations, sha256.Size)
	if err != nil {
		return Verifier{}, err
	}
	clientKey := sign(salted, "Client Key")
	return Verifier{iterations, salt, sha256.Sum256(clientKey[:]), sign(salted, "Server Key")}, nil
}

// MockVerifier returns a verifier that accepts no password, for a user who has none. Its salt is
// the same in every attempt, like a real one, so it does not reveal whether the user exists.
func MockVerifier(user string, clusterSecret []byte) Verifier {
	salt := sign(clusterSecret, user)
	return Verifier{Iterations: defaultIterations, salt: salt[:saltBytes]}
}

// Matches reports whether v was derived from the password.
func (v Verifier) Matches(password string) bool {
	other, err := derive(password, v.salt, v.Iterations)
	return err == nil && hmac.Equal(other.storedKey[:], v.storedKey[:])
}

// String returns v in the format of pg_authid.rolpassword.
func (v Verifier) String() string {
	return fmt.Sprintf("%s$%d:%s$%s:%s", Mechanism, v.Iterations, encode(v.salt), encode(v.storedKey[:]), encode(v.serverKey[:]))
}

// ParseVerifier is the inverse of Verifier.String. It reports whether text has that format.
func ParseVerifier(text string) (Verifier, bool) {
	rest, ok := strings.CutPrefix(text, Mechanism+"$")
	count, rest, _ := strings.Cut(rest, ":")
	saltText, rest, _ := strings.Cut(rest, "$")
	storedText, serverText, _ := strings.Cut(rest, ":")
	iterations, err := strconv.Atoi(count)
	salt, stored, server := decode(saltText), decode(storedText), decode(serverText)
	if !ok || err != nil || len(salt) == 0 || len(stored) != sha256.Size || len(server) != sha256.Size {
		return Verifier{}, false
	}
	return Verifier{iterations, salt, [sha256.Size]byte(stored), [sha256.Size]byte(server)}, true
}

// RandomBytes returns n bytes from a generator of env.Secrets.
func RandomBytes(secrets *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(secrets.Uint64())
	}
	return b
}

func sign(key []byte, message string) [sha256.Size]byte {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(message))
	return [sha256.Size]byte(mac.Sum(nil))
}

func encode(b []byte) string { return base64.StdEncoding.EncodeToString(b) }

// decode returns nil if text is not base64.
func decode(text string) []byte {
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil || strings.ContainsAny(text, "\r\n") {
		return nil
	}
	return b
}
