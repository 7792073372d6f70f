package tsearch

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/db/sql/sqlstate"
)

// PostgreSQL's limits. Larger positions become MaxPosition, and further positions are dropped.
const (
	MaxPosition  = 1<<14 - 1
	maxPositions = 256     // of one lexeme
	maxWord      = 2046    // bytes of one lexeme
	maxVector    = 1 << 20 // bytes of all lexemes
)

// Weight is the class of a position, from 0 for D, the default, to 3 for A.
type Weight uint8

// ParseWeight returns the weight of a letter from A to D, in either case.
func ParseWeight(c byte) (w Weight, ok bool) {
	c |= 0x20
	return Weight('d' - c), c >= 'a' && c <= 'd'
}

func (w Weight) letter() byte { return 'D' - byte(w) }

// Position is an occurrence of a lexeme. The first word of a document is at 1.
type Position struct {
	At     int
	Weight Weight
}

// Lexeme is a normalized word with its occurrences in ascending order. It may have none.
type Lexeme struct {
	Word      string
	Positions []Position
}

// Vector is a document: distinct lexemes in the order of their bytes.
type Vector []Lexeme

// NewVector sorts lexemes and merges equal ones. It takes ownership of the list.
func NewVector(list []Lexeme) (Vector, error) {
	slices.SortStableFunc(list, func(a, b Lexeme) int { return strings.Compare(a.Word, b.Word) })
	var v Vector
	size := 0
	for _, l := range list {
		if n := len(v); n > 0 && v[n-1].Word == l.Word {
			v[n-1].Positions = append(v[n-1].Positions, l.Positions...)
			continue
		}
		if err := checkWord(l.Word); err != nil {
			return nil, err
		}
		if size += len(l.Word); size >= maxVector {
			return nil, sqlstate.New(sqlstate.ProgramLimitExceeded, "string is too long for tsvector (max %d bytes)", maxVector-1)
		}
		v = append(v, Lexeme{l.Word, slices.Clip(l.Positions)})
	}
	for i := range v {
		p := v[i].Positions
		for j := range p {
			p[j].At = min(p[j].At, MaxPosition)
		}
		slices.SortFunc(p, func(a, b Position) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(b.Weight, a.Weight)) })
		p = slices.CompactFunc(p, func(a, b Position) bool { return a.At == b.At })
		v[i].Positions = p[:min(len(p), maxPositions)]
	}
	return v, nil
}

func checkWord(word string) error {
	if len(word) > maxWord {
		return sqlstate.New(sqlstate.ProgramLimitExceeded, "word is too long (%d bytes, max %d bytes)", len(word), maxWord)
	}
	return nil
}

// ParseVector parses the text of a tsvector, such as "cat:1A,3 'big dog'".
func ParseVector(text string) (Vector, error) {
	s := scanner{text: text, what: "tsvector"}
	var list []Lexeme
	for s.skipSpace(); !s.done(); s.skipSpace() {
		word, err := s.word("")
		if err != nil {
			return nil, err
		}
		l := Lexeme{Word: word}
		for more := s.accept(':'); more; more = s.accept(',') {
			at, ok := s.number()
			if !ok || at == 0 {
				return nil, s.syntaxError()
			}
			p := Position{At: at}
			if w, ok := ParseWeight(s.peek()); ok {
				p.Weight = w
				s.at++
			}
			if !s.done() && s.peek() != ',' && !isSpace(s.peek()) {
				return nil, s.syntaxError()
			}
			l.Positions = append(l.Positions, p)
		}
		list = append(list, l)
	}
	return NewVector(list)
}

// String returns the canonical text of the vector.
func (v Vector) String() string {
	var b []byte
	for i, l := range v {
		if i > 0 {
			b = append(b, ' ')
		}
		b = appendQuoted(b, l.Word)
		separator := byte(':')
		for _, p := range l.Positions {
			b, separator = strconv.AppendInt(append(b, separator), int64(p.At), 10), ','
			if p.Weight != 0 {
				b = append(b, p.Weight.letter())
			}
		}
	}
	return string(b)
}

// Concat returns the document in which w follows v.
func (v Vector) Concat(w Vector) (Vector, error) {
	last := 0
	for _, l := range v {
		if n := len(l.Positions); n > 0 {
			last = max(last, l.Positions[n-1].At)
		}
	}
	all := slices.Concat(v, w)
	for i := range all {
		all[i].Positions = slices.Clone(all[i].Positions)
		if i >= len(v) {
			all[i].Positions = shifted(all[i].Positions, last, v.Find(&Query{Word: all[i].Word}))
		}
	}
	return NewVector(all)
}

// shifted moves positions behind those of the same word in an earlier document. As in PostgreSQL,
// the first occurrence at MaxPosition is the last that is kept.
func shifted(positions []Position, by int, earlier Vector) []Position {
	atLimit := func(p Position) bool { return p.At >= MaxPosition }
	if len(earlier) > 0 && slices.ContainsFunc(earlier[0].Positions, atLimit) {
		return nil
	}
	for i := range positions {
		positions[i].At += by
		if atLimit(positions[i]) {
			return positions[:i+1]
		}
	}
	return positions
}

// Find returns the lexemes that an operand of a query names, whatever their weights.
func (v Vector) Find(operand *Query) Vector {
	from, found := slices.BinarySearchFunc(v, operand.Word, func(l Lexeme, word string) int { return strings.Compare(l.Word, word) })
	to := from
	if found {
		to++
	}
	for operand.Prefix && to < len(v) && strings.HasPrefix(v[to].Word, operand.Word) {
		to++
	}
	return v[from:to]
}
