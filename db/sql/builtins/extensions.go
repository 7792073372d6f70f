package builtins

import (
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/binary"
	"hash"
	"slices"
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// addExtensions registers the common functions of uuid-ossp and pgcrypto. They exist whether or not
// CREATE EXTENSION was run.
func addExtensions(b *tables) {
	constant := func(u types.UUID) evalFunc {
		return func(*scalar.Context, []types.Datum) (types.Datum, error) { return u, nil }
	}
	namespace := func(n byte) evalFunc { // RFC 4122, appendix C
		return constant(types.UUID{0x6b, 0xa7, 0xb8, n, 0x9d, 0xad, 0x11, 0xd1, 0x80, 0xb4, 0x00, 0xc0, 0x4f, 0xd4, 0x30, 0xc8})
	}
	b.register(scalar.Immutable, []def{
		{"uuid_nil() uuid", constant(types.UUID{})},
		{"uuid_ns_dns() uuid", namespace(0x10)}, {"uuid_ns_url() uuid", namespace(0x11)},
		{"uuid_ns_oid() uuid", namespace(0x12)}, {"uuid_ns_x500() uuid", namespace(0x14)},
		{"uuid_generate_v3(uuid, text) uuid", nameBasedUUID(md5.New, 3)}, {"uuid_generate_v5(uuid, text) uuid", nameBasedUUID(sha1.New, 5)},
		{"digest(text, text) bytea", namedDigest}, {"digest(bytea, text) bytea", namedDigest},
		{"hmac(text, text, text) bytea", namedDigest}, {"hmac(bytea, bytea, text) bytea", namedDigest},
	})
}

// addRandomExtensions registers the functions of the extensions that need the session.
func addRandomExtensions(b *tables) {
	addRandomPGP(b)
	b.register(scalar.Volatile, []def{
		{"uuid_generate_v1() uuid", timeBasedUUID}, {"uuid_generate_v1mc() uuid", timeBasedUUID},
		{"gen_random_bytes(int) bytea", randomBytes},
		{"gen_salt(text) text", generateSalt}, {"gen_salt(text, int) text", generateSalt},
	})
}

func nameBasedUUID(newHash func() hash.Hash, version byte) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		u, h := a[0].(types.UUID), newHash()
		h.Write(u[:])
		h.Write([]byte(text(a[1])))
		copy(u[:], h.Sum(nil))
		u[6], u[8] = u[6]&0x0f|version<<4, u[8]&0x3f|0x80
		return u, nil
	}
}

// timeBasedUUID returns a UUID of version 1. Nodes have no MAC address, so it has a random
// multicast address.
func timeBasedUUID(c *scalar.Context, _ []types.Datum) (types.Datum, error) {
	const unixEpoch = 122192928000000000 // in units of 100 ns since 1582-10-15
	s, err := session(c)
	if err != nil {
		return nil, err
	}
	var u types.UUID
	ticks := uint64(s.ClockMicros())*10 + unixEpoch
	binary.BigEndian.PutUint32(u[:], uint32(ticks))
	binary.BigEndian.PutUint16(u[4:], uint16(ticks>>32))
	binary.BigEndian.PutUint16(u[6:], uint16(ticks>>48)&0x0fff|0x1000)
	binary.BigEndian.PutUint64(u[8:], s.Random())
	u[8], u[10] = u[8]&0x3f|0x80, u[10]|1
	return u, nil
}

func randomBytes(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	n := integer(a[0])
	if n < 1 || n > 1024 {
		return nil, sqlstate.New(errExternalRoutine, "Length not in range").WithHint("The length must be between 1 and 1024.")
	}
	s, err := session(c)
	if err != nil {
		return nil, err
	}
	var out []byte
	for int64(len(out)) < n {
		out = binary.BigEndian.AppendUint64(out, s.Random())
	}
	return types.Bytes(out[:n]), nil
}

// namedDigest implements digest(data, algorithm) and hmac(data, key, algorithm).
func namedDigest(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	algorithm := text(a[len(a)-1])
	newHash := map[string]func() hash.Hash{"md5": md5.New, "sha1": sha1.New, "sha224": sha256.New224, "sha256": sha256.New,
		"sha384": sha512.New384, "sha512": sha512.New}[strings.ToLower(algorithm)]
	if newHash == nil {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "Cannot use %q: No such hash algorithm", algorithm).
			WithHint("Use md5, sha1, sha224, sha256, sha384 or sha512.")
	}
	bytesOf := func(d types.Datum) []byte {
		if b, ok := d.(types.Bytes); ok {
			return []byte(b)
		}
		return []byte(text(d))
	}
	h := newHash()
	if len(a) == 3 {
		h = hmac.New(newHash, bytesOf(a[1]))
	}
	h.Write(bytesOf(a[0]))
	return types.Bytes(h.Sum(nil)), nil
}

// ExtensionOf returns the extension that has a built-in function in PostgreSQL, or "".
func ExtensionOf(function string) string {
	switch {
	case len(all.functions[function]) == 0:
	case strings.HasPrefix(function, "uuid_generate_"), strings.HasPrefix(function, "uuid_ns_"), function == "uuid_nil":
		return "uuid-ossp"
	case strings.HasPrefix(function, "pgp_"), slices.Contains(pgcryptoFunctions, function):
		return "pgcrypto"
	}
	return ""
}

var pgcryptoFunctions = strings.Fields("armor crypt dearmor decrypt decrypt_iv digest encrypt encrypt_iv gen_random_bytes gen_salt hmac")
