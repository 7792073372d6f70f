package kv

import (
	"slices"

	"simulacrum/db/codec"
)

// Settled is a transaction's promise about its sequence numbers: below Below, it will neither read
// at a number nor roll back to it, except for those in Except. Without that promise, an intent has
// to keep every value that the transaction wrote to its key, and each write copies them all.
type Settled struct {
	Below int32
	// Except lists the sequence numbers of open savepoints, cursors and enclosing statements. Unused entries are 0.
	Except [4]int32
}

// Hides reports whether the value of the write earlier can be dropped, if later is the next write of
// the same key that is not rolled back.
func (s *Settled) Hides(earlier, later int32) bool {
	seesEarlier := func(seq int32) bool { return earlier <= seq && seq < later }
	return later <= s.Below && !slices.ContainsFunc(s.Except[:], seesEarlier)
}

func (s *Settled) size() int {
	n := codec.SizeVarint(int64(s.Below))
	for _, seq := range s.Except {
		n += codec.SizeVarint(int64(seq))
	}
	return n
}

func (s *Settled) encode(b []byte) []byte {
	b = codec.AppendVarint(b, int64(s.Below))
	for _, seq := range s.Except {
		b = codec.AppendVarint(b, int64(seq))
	}
	return b
}

func decodeSettled(r *codec.Reader) (s Settled) {
	s.Below = r.Int32()
	for i := range s.Except {
		s.Except[i] = r.Int32()
	}
	return s
}
