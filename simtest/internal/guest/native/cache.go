//go:build linux && amd64

package native

import (
	"crypto/sha256"
	"embed"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash/crc32"

	"github.com/cespare/xxhash/v2"
)

// Cache keeps machine code between processes. Get returns nil for a missing entry.
type Cache interface {
	Get(name string) []byte
	Put(name string, data []byte)
}

// sources identify the translator, so that no version runs the code of another.
//
//go:embed *.go *.s
var sources embed.FS

// cacheKey returns the name of a module's machine code.
func cacheKey(module []byte) string {
	h := sha256.New()
	files, _ := sources.ReadDir(".") // embedded files are always readable
	for _, f := range files {
		text, _ := sources.ReadFile(f.Name())
		h.Write(text)
	}
	// SHA-256 of a large module takes longer than loading its code. Two unrelated checksums
	// rule out an accidental collision.
	fmt.Fprint(h, len(module), xxhash.Sum64(module), crc32.ChecksumIEEE(module))
	return hex.EncodeToString(h.Sum(nil))
}

// translateCached is like translate, and uses the cache if it is not nil. An entry holds the code,
// the symbols and a checksum.
func (p *Program) translateCached(module []byte, cache Cache) []byte {
	if cache == nil {
		return p.translate(len(module))
	}
	key, order := cacheKey(module), binary.LittleEndian
	entry := cache.Get(key)
	sumAt := len(entry) - crc32.Size
	symbolsAt := sumAt - 4*p.module.symbolCount()
	if symbolsAt > 0 && order.Uint32(entry[sumAt:]) == crc32.ChecksumIEEE(entry[:sumAt]) {
		for at := symbolsAt; at < sumAt; at += 4 {
			p.symbols = append(p.symbols, int32(order.Uint32(entry[at:])))
		}
		return entry[:symbolsAt]
	}
	text := p.translate(len(module))
	entry = text
	for _, symbol := range p.symbols {
		entry = order.AppendUint32(entry, uint32(symbol))
	}
	cache.Put(key, order.AppendUint32(entry, crc32.ChecksumIEEE(entry)))
	return text
}
