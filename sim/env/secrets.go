package env

import "math/rand/v2"

// SecretSource is implemented by a Process that runs on a real machine.
type SecretSource interface {
	// Secrets returns a generator that reads from crypto/rand.
	Secrets() *rand.Rand
}

// Secrets returns the generator for keys, nonces, salts and other values that must be unpredictable. In
// the simulator it is the stream p.Rand(name), so that runs repeat. Package realenv ignores the name
// and the seed, and reads from crypto/rand.
func Secrets(p Process, name string) *rand.Rand {
	switch q := p.(type) {
	case SecretSource:
		return q.Secrets()
	case interface{ Unwrap() Env }:
		return Secrets(q.Unwrap(), name)
	}
	return p.Rand(name)
}
