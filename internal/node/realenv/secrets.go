package realenv

import (
	cryptorand "crypto/rand"
	"encoding/binary"
	"math/rand/v2"
)

// Secrets implements env.SecretSource.
func (p *Proc) Secrets() *rand.Rand { return rand.New(hostEntropy{}) }

// hostEntropy is a rand.Source that reads from crypto/rand.
type hostEntropy struct{}

func (hostEntropy) Uint64() uint64 {
	var b [8]byte
	cryptorand.Read(b[:]) // never returns an error
	return binary.LittleEndian.Uint64(b[:])
}
