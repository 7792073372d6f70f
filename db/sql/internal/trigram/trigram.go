// Package trigram computes the similarity of texts as PostgreSQL's extension pg_trgm does.
package trigram

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// trigram holds three ASCII characters, or a hash of other ones.
type trigram [3]byte

func newTrigram(s string) trigram {
	if len(s) == 3 {
		return trigram{s[0], s[1], s[2]}
	}
	// pg_trgm uses the reflected table with the unreflected algorithm, so hash/crc32 cannot compute this.
	sum := ^uint32(0)
	for _, b := range []byte(s) {
		sum = crc32.IEEETable[byte(sum>>24)^b] ^ sum<<8
	}
	return trigram{^byte(sum), ^byte(sum >> 8), ^byte(sum >> 16)}
}

type occurrence struct {
	trigram
	startsWord, endsWord bool
}

func isSeparator(r rune) bool {
	return !unicode.In(r, unicode.Letter, unicode.Digit, unicode.Nl, unicode.Other_Alphabetic)
}

// split returns the trigrams of each word, which is padded with two spaces before it and one after it.
func split(s string) (list []occurrence) {
	for word := range strings.FieldsFuncSeq(strings.ToLower(s), isSeparator) {
		padded := []rune("  " + word + " ")
		for i := range len(padded) - 2 {
			list = append(list, occurrence{newTrigram(string(padded[i : i+3])), i == 0, i+3 == len(padded)})
		}
	}
	return list
}

// Show returns the distinct trigrams of s, as show_trgm prints and orders them on x86.
func Show(s string) (list []string) {
	signed := func(a, b trigram) int {
		return slices.CompareFunc(a[:], b[:], func(x, y byte) int { return cmp.Compare(int8(x), int8(y)) })
	}
	for _, t := range slices.SortedFunc(maps.Keys(newWindow(s).wanted), signed) {
		text := string(t[:])
		if strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII || r != ' ' && isSeparator(r) }) {
			text = fmt.Sprintf("0x%x", text)
		}
		list = append(list, text)
	}
	return list
}

// window is a multiset of trigrams that is compared with a fixed set.
type window struct {
	wanted        map[trigram]bool
	counts        map[trigram]int
	shared, extra int // distinct trigrams that are in wanted, and that are not
}

func newWindow(s string) *window {
	w := &window{wanted: map[trigram]bool{}, counts: map[trigram]int{}}
	for _, o := range split(s) {
		w.wanted[o.trigram] = true
	}
	return w
}

// change adds the trigrams if delta is 1, and removes them if it is -1.
func (w *window) change(delta int, list ...occurrence) {
	for _, o := range list {
		before := w.counts[o.trigram]
		switch w.counts[o.trigram] += delta; {
		case before != 0 && before+delta != 0:
		case w.wanted[o.trigram]:
			w.shared += delta
		default:
			w.extra += delta
		}
	}
}

func (w *window) similarity() float32 {
	return float32(w.shared) / float32(max(len(w.wanted)+w.extra, 1))
}

// Similarity returns the share of the trigrams of a and b that both have.
func Similarity(a, b string) float32 {
	w := newWindow(a)
	w.change(1, split(b)...)
	return w.similarity()
}

// WordSimilarity returns the similarity of a to the best contiguous extent of b, which consists of
// whole words if strict is set. Like pg_trgm it is greedy: the start of the extent never moves back.
// It reports its work to spend, and stops if that returns an error.
func WordSimilarity(a, b string, strict bool, spend func(work int64) error) (best float32, _ error) {
	w, list, start := newWindow(a), split(b), 0
	for end, o := range list {
		if w.change(1, o); strict && !o.endsWord || !strict && !w.wanted[o.trigram] {
			continue
		}
		score, i := w.similarity(), start
		// A later start can only win while it keeps enough of the shared trigrams.
		for ; i <= end && float32(w.shared)/float32(max(len(w.wanted), 1)) > score; i++ {
			if s := w.similarity(); s > score && (!strict || list[i].startsWord) {
				score, start = s, i
			}
			w.change(-1, list[i])
		}
		w.change(1, list[start:i]...)
		best = max(best, score)
		const changeWork = 64
		if err := spend(changeWork * int64(i-start)); err != nil {
			return 0, err
		}
	}
	return best, nil
}
