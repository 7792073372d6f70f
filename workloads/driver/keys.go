package driver

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"simulacrum/checker/history"
)

// The key space is cut into slots, one for each range, and each slot holds a few
// keys of every part, so that a fault of one range is felt by all parts:
//
//	s00/ctr/000           a counter
//	s00/reg/000, /012 ..  registers; register i lies in slot i mod slots
//	s00/set/00000007 ..   elements of this slot's set, one key each
//	s00/touch             asked for by workloads of transactions, in Setup and Final
//	s00/touch/00000009 .. written once each, together with s00/touch
//	s01/...               <- a split
//
// Workloads of transactions have further parts: list, acct, fork, g2, max, seq.

// SlotPrefix is what every key of a slot begins with.
func SlotPrefix(slot int) string { return fmt.Sprintf("s%02d/", slot) }

// Part is the slot of a key: the range that held it in the beginning.
func Part(key string) string {
	slot, _, _ := strings.Cut(key, "/")
	return slot
}

func RegisterKey(slots, i int) string { return fmt.Sprintf("%sreg/%03d", SlotPrefix(i%slots), i) }
func CounterKey(slots, i int) string  { return fmt.Sprintf("%sctr/%03d", SlotPrefix(i%slots), i) }
func SetName(slot int) string         { return SlotPrefix(slot) + "set" }

// touchKey is a key of each slot that is there to be asked for.
func touchKey(slot int) string { return SlotPrefix(slot) + "touch" }

// onceKey is the key of a slot that only the value n is written to.
func onceKey(slot int, n int64) string { return fmt.Sprintf("%s/%08d", touchKey(slot), n) }

// SplitsOf has each slot but the first begin a range.
func SplitsOf(slots int) [][]byte {
	var keys [][]byte
	for i := 1; i < slots; i++ {
		keys = append(keys, []byte(SlotPrefix(i)))
	}
	return keys
}

func ElementKey(slot int, n int64) string { return fmt.Sprintf("%s/%08d", SetName(slot), n) }

// SpanOf is the span of all keys below a name: name/ to name0, since '0' follows
// '/'.
func SpanOf(name string) (key, end []byte) { return []byte(name + "/"), []byte(name + "0") }

// EncodeInt is how registers and elements are stored: in decimal.
func EncodeInt(n int64) []byte { return strconv.AppendInt(nil, n, 10) }

// Decode reads a stored value back: a nil one is the absent value. Versions that
// were applied by the database are turned into a checker's with it. The database
// stores counters as eight bytes, the most significant first, and these cannot be
// taken for a decimal number, since the first one is 0 or 255.
func Decode(value []byte) (history.Value, error) {
	if value == nil {
		return history.NoKey(), nil
	}
	if len(value) == 0 {
		return history.Value{}, fmt.Errorf("an empty value: no workload writes one")
	}
	if len(value) == 8 && (value[0] == 0 || value[0] == 0xff) {
		return history.Int(int64(binary.BigEndian.Uint64(value))), nil
	}
	if value[0] == '[' {
		return decodeList(value)
	}
	n, err := strconv.ParseInt(string(value), 10, 64)
	if err != nil {
		return history.Value{}, fmt.Errorf("%q is not a value that a workload writes", value)
	}
	return history.Int(n), nil
}

// EncodeList returns the stored form of a list that is kept in one value: "[1 2 3]".
func EncodeList(list []int64) []byte { return fmt.Append(nil, list) }

func decodeList(value []byte) (history.Value, error) {
	inner, ok := strings.CutSuffix(string(value[1:]), "]")
	list := []int64{}
	for _, part := range strings.Fields(inner) {
		n, err := strconv.ParseInt(part, 10, 64)
		ok = ok && err == nil
		list = append(list, n)
	}
	if !ok {
		return history.Value{}, fmt.Errorf("%q is not a list that a workload writes", value)
	}
	return history.List(list...), nil
}

// ElementNumber is the number in the last part of an element's key.
func ElementNumber(key []byte) (int64, error) {
	s := string(key)
	n, err := strconv.ParseInt(s[strings.LastIndexByte(s, '/')+1:], 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not the key of a set element", s)
	}
	return n, nil
}

// Exponential draws a time with the given mean, by integers alone: the sum of a
// geometric number of halvings and the part of the last one.
func Exponential(r *rand.Rand, mean time.Duration) time.Duration {
	if mean <= 0 {
		return 0
	}
	halvings := int64(bits.TrailingZeros64(r.Uint64() | 1<<40))
	part := int64(r.Uint32() >> 12) // of 2^20
	// One and a half such units are drawn on average: two thirds of the mean each.
	return mean / 1000 * time.Duration(667*(halvings<<20+part)>>20)
}

// HotOr draws one of n, and with a chance of percent one of the first hot.
func HotOr(r *rand.Rand, n, hot, percent int) int {
	if hot > 0 && r.IntN(100) < percent {
		return r.IntN(min(hot, n))
	}
	return r.IntN(n)
}

// Domicile is the prefix of a marker in a column that no index has. The rest of the marker names the
// region that the row must not leave.
const Domicile = "lives-in-"
