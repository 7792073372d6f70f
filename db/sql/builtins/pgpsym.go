package builtins

import (
	"bytes"
	"encoding/base64"
	"strconv"
	"strings"
	"unicode/utf8"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// addPGP registers the functions of pgcrypto that decrypt with a password, and ASCII armor.
func addPGP(b *tables) {
	for _, options := range []string{"", ", text"} {
		b.register(scalar.Immutable, []def{
			{"pgp_sym_decrypt(bytea, text" + options + ") text", pgpDecrypt(true)},
			{"pgp_sym_decrypt_bytea(bytea, text" + options + ") bytea", pgpDecrypt(false)},
		})
	}
	b.register(scalar.Immutable, []def{{"armor(bytea) text", armor}, {"dearmor(text) bytea", dearmor}})
}

// addRandomPGP registers the functions that encrypt, which need the session's random numbers.
func addRandomPGP(b *tables) {
	for _, options := range []string{"", ", text"} {
		b.register(scalar.Volatile, []def{
			{"pgp_sym_encrypt(text, text" + options + ") bytea", pgpEncrypt},
			{"pgp_sym_encrypt_bytea(bytea, text" + options + ") bytea", pgpEncrypt},
		})
	}
}

// pgpOptions is the optional third argument: name=value, ...
type pgpOptions struct {
	key                 pgpKeySpec
	cipher, compression byte
	level               int
	// The flags sess-key, convert-crlf and unicode-mode.
	sessionKey, crlf, unicode bool
}

func errPGPArgument() error { return sqlstate.New(errExternalRoutine, "Illegal argument to function") }

func parsePGPOptions(args []types.Datum) (pgpOptions, error) {
	const leastDefaultCount = 96 // 65,536 bytes
	o := pgpOptions{key: pgpKeySpec{mode: pgpIterated, digest: pgpSHA1, count: leastDefaultCount}, cipher: pgpAES128, level: 6}
	if len(args) == 3 && strings.TrimSpace(text(args[2])) != "" {
		for option := range strings.SplitSeq(strings.ToLower(text(args[2])), ",") {
			name, value, _ := strings.Cut(option, "=")
			if err := o.set(strings.TrimSpace(name), strings.TrimSpace(value)); err != nil {
				return o, err
			}
		}
	}
	if o.key.cipher == 0 || !o.sessionKey {
		o.key.cipher = o.cipher
	}
	return o, nil
}

func (o *pgpOptions) set(name, value string) (err error) {
	n, notNumber := strconv.Atoi(value)
	switch {
	case name == "cipher-algo":
		o.cipher, err = pgpCipher(value)
	case name == "s2k-cipher-algo":
		o.key.cipher, err = pgpCipher(value)
	case name == "s2k-digest-algo":
		if o.key.digest = map[string]byte{"md5": pgpMD5, "sha1": pgpSHA1, "sha256": pgpSHA256, "sha512": pgpSHA512}[value]; o.key.digest == 0 {
			err = sqlstate.New(errExternalRoutine, "Unsupported digest algorithm")
		}
	case notNumber != nil:
		err = errPGPArgument()
	case name == "compress-algo" && n >= 0 && n <= pgpZLIB:
		o.compression = byte(n)
	case name == "compress-level" && n >= 0 && n <= 9:
		o.level = n
	case name == "s2k-mode" && (n == pgpSimple || n == pgpSalted || n == pgpIterated):
		o.key.mode = byte(n)
	case name == "s2k-count" && n >= pgpIterations(0) && n <= pgpIterations(255):
		for o.key.count = 0; pgpIterations(o.key.count) < n; {
			o.key.count++
		}
	case name == "sess-key":
		o.sessionKey = n != 0
	case name == "convert-crlf":
		o.crlf = n != 0
	case name == "unicode-mode":
		o.unicode = n != 0
	case name == "disable-mdc" && n != 0:
		err = errNoIntegrity()
	case name != "disable-mdc":
		err = errPGPArgument()
	}
	return err
}

func pgpCipher(name string) (byte, error) {
	switch name {
	case "aes", "aes128":
		return pgpAES128, nil
	case "aes192":
		return pgpAES192, nil
	case "aes256":
		return pgpAES256, nil
	case "bf", "blowfish", "3des", "cast5", "twofish":
		return 0, sqlstate.New(sqlstate.FeatureNotSupported, "cipher %q is not supported", name).WithHint("Use aes128, aes192 or aes256.")
	}
	return 0, sqlstate.New(errExternalRoutine, "Unsupported cipher algorithm")
}

// pgpEncrypt implements pgp_sym_encrypt and pgp_sym_encrypt_bytea.
func pgpEncrypt(c *scalar.Context, a []types.Datum) (types.Datum, error) {
	o, err := parsePGPOptions(a)
	if err != nil {
		return nil, err
	}
	if text(a[1]) == "" {
		return nil, errPGPArgument()
	}
	var m pgpMessage
	if b, ok := a[0].(types.Bytes); ok {
		m = pgpMessage{format: 'b', data: []byte(b)}
	} else {
		if m = (pgpMessage{format: 't', data: []byte(text(a[0]))}); o.unicode {
			m.format = 'u'
		}
		if o.crlf {
			m.data = bytes.ReplaceAll(m.data, []byte("\n"), []byte("\r\n"))
		}
	}
	random, err := randomBytes(c, []types.Datum{types.Int(pgpRandomSize)})
	if err != nil {
		return nil, err
	}
	out, err := m.encrypt([]byte(text(a[1])), o, []byte(random.(types.Bytes)))
	return types.Bytes(out), err
}

// pgpDecrypt returns pgp_sym_decrypt or pgp_sym_decrypt_bytea.
func pgpDecrypt(asText bool) evalFunc {
	return func(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
		o, err := parsePGPOptions(a)
		if err != nil {
			return nil, err
		}
		m, err := decryptPGP([]byte(a[0].(types.Bytes)), []byte(text(a[1])))
		switch {
		case err != nil:
			return nil, err
		case !asText:
			return types.Bytes(m.data), nil
		case m.format != 't' && m.format != 'u':
			return nil, sqlstate.New(errExternalRoutine, "Not text data")
		case !utf8.Valid(m.data):
			return nil, sqlstate.New(sqlstate.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8"`)
		case o.crlf:
			m.data = bytes.ReplaceAll(m.data, []byte("\r\n"), []byte("\n"))
		}
		return types.String(m.data), nil
	}
}

const armorBegin, armorEnd = "-----BEGIN PGP ", "-----END PGP "

// armorChecksum returns the CRC-24 of RFC 4880, section 6.1, as the line that follows the data.
func armorChecksum(data []byte) string {
	crc := uint32(0xb704ce)
	for _, b := range data {
		crc ^= uint32(b) << 16
		for range 8 {
			if crc <<= 1; crc&(1<<24) != 0 {
				crc ^= 0x1864cfb
			}
		}
	}
	return "=" + base64.StdEncoding.EncodeToString([]byte{byte(crc >> 16), byte(crc >> 8), byte(crc)})
}

func armor(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	const lineLength = 76
	data := []byte(a[0].(types.Bytes))
	var b strings.Builder
	b.WriteString(armorBegin + "MESSAGE-----\n\n")
	for s := base64.StdEncoding.EncodeToString(data); s != ""; s = s[min(lineLength, len(s)):] {
		b.WriteString(s[:min(lineLength, len(s))] + "\n")
	}
	b.WriteString(armorChecksum(data) + "\n" + armorEnd + "MESSAGE-----\n")
	return types.String(b.String()), nil
}

func dearmor(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	_, s, _ := strings.Cut(strings.ReplaceAll(text(a[0]), "\r\n", "\n"), armorBegin)
	_, s, _ = strings.Cut(s, "\n\n") // skips the headers
	s, _, ended := strings.Cut(s, "\n"+armorEnd)
	last := strings.LastIndexByte(s, '\n') + 1
	data, err := base64.StdEncoding.DecodeString(s[:last])
	if !ended || err != nil || strings.TrimSpace(s[last:]) != armorChecksum(data) {
		return nil, sqlstate.New(errExternalRoutine, "Corrupt ascii-armor")
	}
	return types.Bytes(data), nil
}
