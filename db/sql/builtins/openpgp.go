package builtins

import (
	"bytes"
	"compress/flate"
	"compress/zlib"
	"crypto/aes"
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"encoding/binary"
	"hash"
	"hash/adler32"
	"io"
	"slices"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// This file has the part of OpenPGP (RFC 4880) that encrypts a message with a password and AES.

// Packet tags.
const (
	pgpSessionKeyTag = 3
	pgpCompressedTag = 8
	pgpPlainCFBTag   = 9 // encrypted without integrity protection
	pgpLiteralTag    = 11
	pgpEncryptedTag  = 18
	pgpChecksumTag   = 19
)

// Algorithm IDs.
const (
	pgpAES128, pgpAES192, pgpAES256       = 7, 8, 9
	pgpMD5, pgpSHA1, pgpSHA256, pgpSHA512 = 1, 2, 8, 10
	pgpZIP, pgpZLIB                       = 1, 2
	pgpSimple, pgpSalted, pgpIterated     = 0, 1, 3
)

func errPGPCorrupt() error { return sqlstate.New(errExternalRoutine, "Wrong key or corrupt data") }

// pgpKeySpec describes how a key is derived from a password.
type pgpKeySpec struct {
	cipher, mode, digest byte
	salt                 []byte // 8 bytes, unless mode is pgpSimple
	count                byte   // see pgpIterations
}

// pgpIterations returns the number of bytes that an encoded count stands for.
func pgpIterations(count byte) int { return (16 + int(count&15)) << (count>>4 + 6) }

func pgpKeySize(algorithm byte) (int, error) {
	if algorithm < pgpAES128 || algorithm > pgpAES256 {
		return 0, sqlstate.New(sqlstate.FeatureNotSupported, "OpenPGP ciphers other than AES are not supported")
	}
	return 16 + 8*int(algorithm-pgpAES128), nil
}

func (s *pgpKeySpec) key(password []byte) ([]byte, error) {
	size, err := pgpKeySize(s.cipher)
	if err != nil {
		return nil, err
	}
	newHash := map[byte]func() hash.Hash{pgpMD5: md5.New, pgpSHA1: sha1.New, pgpSHA256: sha256.New, pgpSHA512: sha512.New}[s.digest]
	if newHash == nil || len(password) == 0 {
		return nil, errPGPCorrupt()
	}
	input := slices.Concat(s.salt, password)
	total := len(input)
	if s.mode == pgpIterated {
		total = max(total, pgpIterations(s.count))
		input = bytes.Repeat(input, 1+4096/len(input))
	}
	var key []byte
	for zeros := 0; len(key) < size; zeros++ {
		h := newHash()
		h.Write(make([]byte, zeros))
		for left := total; left > 0; left -= len(input) {
			h.Write(input[:min(left, len(input))])
		}
		key = h.Sum(key)
	}
	return key[:size], nil
}

// cfb encrypts or decrypts in cipher feedback mode with an IV of zeros.
func cfb(key, in []byte, encrypt bool) []byte {
	block, _ := aes.NewCipher(key) // callers have checked the size
	out, feedback := make([]byte, len(in)), make([]byte, aes.BlockSize)
	for i := 0; i < len(in); i += aes.BlockSize {
		block.Encrypt(feedback, feedback)
		subtle.XORBytes(out[i:], in[i:], feedback)
		if copy(feedback, in[i:]); encrypt {
			copy(feedback, out[i:])
		}
	}
	return out
}

func appendPGPPacket(b []byte, tag byte, body []byte) []byte {
	switch b = append(b, 0xc0|tag); {
	case len(body) < 192:
		b = append(b, byte(len(body)))
	default:
		b = binary.BigEndian.AppendUint32(append(b, 255), uint32(len(body)))
	}
	return append(b, body...)
}

// cutPGPPacket returns the first packet of b and the bytes after it.
func cutPGPPacket(b []byte) (tag byte, body, rest []byte, err error) {
	if len(b) < 2 || b[0]&0x80 == 0 {
		return 0, nil, nil, errPGPCorrupt()
	}
	take := func(n uint64) (part []byte) {
		if n > uint64(len(b)) {
			n, err = uint64(len(b)), errPGPCorrupt()
		}
		part, b = b[:n], b[n:]
		return part
	}
	number := func(size uint64) (n uint64) {
		for _, digit := range take(size) {
			n = n<<8 | uint64(digit)
		}
		return n
	}
	first := byte(number(1))
	if first&0x40 == 0 { // the old format, in which a packet may extend to the end
		if first&3 == 3 {
			return first >> 2 & 15, b, nil, nil
		}
		body = take(number(1 << (first & 3)))
		return first >> 2 & 15, body, b, err
	}
	for partial := true; partial && err == nil; {
		n := number(1)
		switch partial = n >= 224 && n < 255; {
		case partial:
			n = 1 << (n & 31)
		case n == 255:
			n = number(4)
		case n >= 192:
			n = (n-192)<<8 + number(1) + 192
		}
		body = append(body, take(n)...)
	}
	return first & 63, body, b, err
}

// pgpMessage is the content of an encrypted message.
type pgpMessage struct {
	format byte // 'b' for bytes, 't' or 'u' for text
	data   []byte
}

// pgpRandomSize is how many random bytes encrypt needs: a salt, a session key and a prefix.
const pgpRandomSize = 8 + 32 + aes.BlockSize

func (m pgpMessage) encrypt(password []byte, o pgpOptions, random []byte) ([]byte, error) {
	s := o.key
	header := []byte{4, s.cipher, s.mode, s.digest}
	if s.mode != pgpSimple {
		s.salt = random[:8]
		header = append(header, s.salt...)
	}
	if s.mode == pgpIterated {
		header = append(header, s.count)
	}
	key, err := s.key(password)
	if err != nil {
		return nil, err
	}
	if o.sessionKey {
		size, _ := pgpKeySize(o.cipher) // the options name only AES
		header = append(header, cfb(key, append([]byte{o.cipher}, random[8:8+size]...), true)...)
		key = random[8 : 8+size]
	}
	// The literal packet has no file name, and the time 0.
	content := appendPGPPacket(nil, pgpLiteralTag, append([]byte{m.format, 0, 0, 0, 0, 0}, m.data...))
	if o.compression != 0 && o.level != 0 {
		content = appendPGPPacket(nil, pgpCompressedTag, pgpCompress(content, o.compression, o.level))
	}
	prefix := random[pgpRandomSize-aes.BlockSize:]
	plain := slices.Concat(prefix, prefix[aes.BlockSize-2:], content, []byte{0xc0 | pgpChecksumTag, sha1.Size})
	sum := sha1.Sum(plain)
	encrypted := append([]byte{1}, cfb(key, append(plain, sum[:]...), true)...)
	return appendPGPPacket(appendPGPPacket(nil, pgpSessionKeyTag, header), pgpEncryptedTag, encrypted), nil
}

// pgpCompress returns the body of a compressed packet.
func pgpCompress(content []byte, algorithm byte, level int) []byte {
	if algorithm == pgpZIP {
		return appendDeflated([]byte{algorithm}, content, level)
	}
	// ZLIB (RFC 1950) adds a header, here for a window of 32 KiB, and a checksum.
	out := appendDeflated([]byte{algorithm, 0x78, 0x01}, content, level)
	return binary.BigEndian.AppendUint32(out, adler32.Checksum(content))
}

func pgpDecompress(body []byte) ([]byte, error) {
	if len(body) == 0 {
		return nil, errPGPCorrupt()
	}
	var r io.Reader = bytes.NewReader(body[1:])
	var err error
	switch body[0] {
	case 0:
	case pgpZIP:
		r = flate.NewReader(r)
	case pgpZLIB:
		r, err = zlib.NewReader(r)
	default:
		return nil, sqlstate.New(errExternalRoutine, "Unsupported compression algorithm")
	}
	var content []byte
	if err == nil {
		content, err = io.ReadAll(io.LimitReader(r, types.MaxValueSize+1))
	}
	if err != nil {
		return nil, errPGPCorrupt()
	}
	if len(content) > types.MaxValueSize {
		return nil, sqlstate.New(sqlstate.ProgramLimitExceeded, "the decrypted message is larger than %d bytes", types.MaxValueSize)
	}
	return content, nil
}

// pgpSessionKey returns the key that the body of a session key packet yields for a password.
func pgpSessionKey(body, password []byte) ([]byte, error) {
	if len(body) < 4 || body[0] != 4 {
		return nil, errPGPCorrupt()
	}
	s, rest := pgpKeySpec{cipher: body[1], mode: body[2], digest: body[3]}, body[4:]
	switch {
	case s.mode == pgpSalted && len(rest) >= 8:
		s.salt, rest = rest[:8], rest[8:]
	case s.mode == pgpIterated && len(rest) >= 9:
		s.salt, s.count, rest = rest[:8], rest[8], rest[9:]
	case s.mode != pgpSimple:
		return nil, errPGPCorrupt()
	}
	key, err := s.key(password)
	if err != nil || len(rest) == 0 {
		return key, err
	}
	rest = cfb(key, rest, false)
	if size, err := pgpKeySize(rest[0]); err != nil || size != len(rest)-1 {
		return nil, errPGPCorrupt()
	}
	return rest[1:], nil
}

func decryptPGP(b, password []byte) (m pgpMessage, err error) {
	tag, body, b, err := cutPGPPacket(b)
	if err != nil || tag != pgpSessionKeyTag {
		return m, errPGPCorrupt()
	}
	key, err := pgpSessionKey(body, password)
	if err != nil {
		return m, err
	}
	const prefix, trailer = aes.BlockSize + 2, 2 + sha1.Size
	if tag, body, _, err = cutPGPPacket(b); err == nil && tag == pgpPlainCFBTag {
		return m, errNoIntegrity()
	}
	if err != nil || tag != pgpEncryptedTag || len(body) < 1+prefix+trailer || body[0] != 1 {
		return m, errPGPCorrupt()
	}
	plain := cfb(key, body[1:], false)
	if end := len(plain) - sha1.Size; sha1.Sum(plain[:end]) != [sha1.Size]byte(plain[end:]) {
		return m, errPGPCorrupt()
	}
	if tag, body, _, err = cutPGPPacket(plain[prefix : len(plain)-trailer]); err == nil && tag == pgpCompressedTag {
		if body, err = pgpDecompress(body); err != nil {
			return m, err
		}
		tag, body, _, err = cutPGPPacket(body)
	}
	// The data follows its format, the length of a file name, that name and a time.
	if err != nil || tag != pgpLiteralTag || len(body) < 6 || len(body) < 6+int(body[1]) {
		return m, errPGPCorrupt()
	}
	return pgpMessage{format: body[0], data: body[6+int(body[1]):]}, nil
}

func errNoIntegrity() error {
	return sqlstate.New(sqlstate.FeatureNotSupported, "OpenPGP messages without integrity protection (disable-mdc) are not supported")
}
