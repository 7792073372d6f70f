package crypt

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
)

// Key is an AES-256 key.
type Key [32]byte

// fingerprint identifies a store key without revealing it.
func (k Key) fingerprint() []byte {
	sum := sha256.Sum256(append([]byte("simulacrum store key "), k[:]...))
	return sum[:fingerprintSize]
}

func (k Key) block() cipher.Block {
	b, err := aes.NewCipher(k[:])
	if err != nil {
		panic(err) // the key has a valid length
	}
	return b
}

func (k Key) gcm() cipher.AEAD {
	g, err := cipher.NewGCM(k.block())
	if err != nil {
		panic(err) // AES has the block size that GCM needs
	}
	return g
}

// Errors of Open.
var (
	ErrWrongKey     = errors.New("wrong store key")
	ErrNotEncrypted = errors.New("the directory has files but no " + KeyringName + ": it is not encrypted, or its data keys are lost")
)

// CorruptionError reports that the keyring or the header of a file is damaged.
type CorruptionError struct {
	File   string
	Reason string
}

// Error has the same form as that of storage.CorruptionError.
func (e *CorruptionError) Error() string {
	return fmt.Sprintf("storage: %s is corrupt at offset 0: %s", e.File, e.Reason)
}

// KeyringName is the file that holds the data keys:
//
//	magic | fingerprint of the store key | nonce | sealed { u64 ID | key }+ | u32 checksum
//
// The checksum distinguishes corruption from a wrong store key, which GCM alone cannot.
const KeyringName = "KEYS"

const (
	keyringTemp     = KeyringName + ".tmp"
	keyringMagic    = "simkeys1"
	fingerprintSize = 8
	gcmNonceSize    = 12
	keyringHeader   = len(keyringMagic) + fingerprintSize + gcmNonceSize
	keyEntrySize    = 8 + len(Key{})
)

type dataKey struct {
	id    uint64
	key   Key
	block cipher.Block
}

// Keyring is the set of data keys of a directory.
type Keyring struct {
	keys []dataKey // by ascending ID; the last one encrypts new files
}

func (r *Keyring) active() dataKey { return r.keys[len(r.keys)-1] }

func fillRandom(b []byte, rng *rand.Rand) {
	for i := range b {
		b[i] = byte(rng.Uint32())
	}
}

func appendChecksum(b []byte) []byte {
	return binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

// cutChecksum returns b without the checksum at its end, and whether that was right.
func cutChecksum(b []byte) ([]byte, bool) {
	n := len(b) - 4
	if n < 0 {
		return nil, false
	}
	return b[:n], crc32.ChecksumIEEE(b[:n]) == binary.LittleEndian.Uint32(b[n:])
}

func (r *Keyring) encode(storeKey Key, rng *rand.Rand) []byte {
	var entries []byte
	for _, k := range r.keys {
		entries = append(binary.LittleEndian.AppendUint64(entries, k.id), k.key[:]...)
	}
	nonce := make([]byte, gcmNonceSize)
	fillRandom(nonce, rng)
	header := slices.Concat([]byte(keyringMagic), storeKey.fingerprint(), nonce)
	return appendChecksum(storeKey.gcm().Seal(slices.Clone(header), nonce, entries, header))
}

// ParseKeyring decodes the bytes of a keyring file with whichever of storeKeys sealed it. The
// name is for errors.
func ParseKeyring(name string, b []byte, storeKeys []Key) (*Keyring, error) {
	b, ok := cutChecksum(b)
	if !ok || len(b) < keyringHeader || !bytes.HasPrefix(b, []byte(keyringMagic)) {
		return nil, &CorruptionError{name, "checksum mismatch in the keyring"}
	}
	header, sealed := b[:keyringHeader], b[keyringHeader:]
	want, nonce := header[len(keyringMagic):][:fingerprintSize], header[keyringHeader-gcmNonceSize:]
	i := slices.IndexFunc(storeKeys, func(k Key) bool { return bytes.Equal(k.fingerprint(), want) })
	if i < 0 {
		return nil, fmt.Errorf("storage: %w: %s needs the key with fingerprint %x; give it as the store key or as an old one", ErrWrongKey, name, want)
	}
	entries, err := storeKeys[i].gcm().Open(nil, nonce, sealed, header)
	if err != nil || len(entries) == 0 || len(entries)%keyEntrySize != 0 {
		return nil, &CorruptionError{name, "the data keys fail authentication"}
	}
	r := &Keyring{}
	for entry := range slices.Chunk(entries, keyEntrySize) {
		key := Key(entry[8:])
		r.keys = append(r.keys, dataKey{binary.LittleEndian.Uint64(entry), key, key.block()})
	}
	return r, nil
}

// Decrypt returns the content of a file, given all its bytes as they are on the disk. It is for
// checks that inspect a disk from outside.
func (r *Keyring) Decrypt(name string, stored []byte) ([]byte, error) {
	h, ok, err := parseHeader(name, stored[:min(len(stored), headerSize)])
	if !ok {
		return nil, err
	}
	s, err := r.stream(name, h)
	if err != nil {
		return nil, err
	}
	content := make([]byte, len(stored)-headerSize)
	s.xor(content, stored[headerSize:], 0)
	return content, nil
}

// stream returns the key stream of the file that has the header h.
func (r *Keyring) stream(name string, h header) (*keyStream, error) {
	i := slices.IndexFunc(r.keys, func(k dataKey) bool { return k.id == h.keyID })
	if i < 0 {
		return nil, &CorruptionError{name, fmt.Sprintf("it is encrypted with data key %d, which is not in %s", h.keyID, KeyringName)}
	}
	return &keyStream{r.keys[i].block, h.nonce}, nil
}
