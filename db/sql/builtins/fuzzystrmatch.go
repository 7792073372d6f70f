package builtins

import (
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// maxLevenshteinLength is PostgreSQL's limit on the characters of each argument.
const maxLevenshteinLength = 255

// addFuzzyMatching adds fuzzystrmatch, except for levenshtein, which needs no extension here.
func addFuzzyMatching(b *tables) {
	code := pure(func(a []types.Datum) types.Datum { return types.String(soundex(text(a[0]))) })
	b.register(scalar.Immutable, []def{
		// Above the bound in the last argument, any greater result is valid, and so is the exact one.
		{"levenshtein_less_equal(text, text, int) int4", levenshtein}, {"levenshtein_less_equal(text, text, int, int, int, int) int4", levenshtein},
		{"soundex(text) text", code}, {"text_soundex(text) text", code}, {"difference(text, text) int4", pure(soundexDifference)},
	})
}

// levenshtein returns the edit distance of two texts. Three further arguments are the costs of an
// insertion, a deletion and a substitution.
func levenshtein(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	from, to := []rune(firstRunes(text(a[0]), maxLevenshteinLength+1)), []rune(firstRunes(text(a[1]), maxLevenshteinLength+1))
	costs := [3]int64{1, 1, 1}
	if max(len(from), len(to)) > maxLevenshteinLength {
		return nil, sqlstate.New(sqlstate.InvalidParameterValue, "levenshtein argument exceeds maximum length of %d characters", maxLevenshteinLength)
	}
	for i := 0; len(a) >= 5 && i < len(costs); i++ {
		if _, err := types.Fit(a[2+i], types.Int4Type, types.Assignment); err != nil {
			return nil, err
		}
		costs[i] = integer(a[2+i])
	}
	insertion, deletion, substitution := costs[0], costs[1], costs[2]
	row := make([]int64, len(to)+1)
	for j := range row {
		row[j] = int64(j) * insertion
	}
	for _, x := range from {
		diagonal := row[0]
		row[0] += deletion
		for j, y := range to {
			if x != y {
				diagonal += substitution
			}
			row[j+1], diagonal = min(diagonal, row[j]+insertion, row[j+1]+deletion), row[j+1]
		}
	}
	return types.Fit(types.Int(row[len(to)]), types.Int4Type, types.Assignment)
}

// soundex returns the first ASCII letter of s and three digits for the consonants after it, or "" if
// s has no such letter.
func soundex(s string) string {
	const digits = "01230120022455012623010202" // for A to Z
	var code []byte
	var previous byte
	for i := 0; i < len(s) && len(code) < 4; i++ {
		digit := s[i]
		if letter := s[i] &^ ' '; 'A' <= letter && letter <= 'Z' {
			if digit = digits[letter-'A']; code == nil {
				code = append(code, letter)
			} else if digit != '0' && digit != previous {
				code = append(code, digit)
			}
		}
		previous = digit
	}
	if code == nil {
		return ""
	}
	return string(append(code, "000"...)[:4])
}

// soundexDifference counts the positions at which the codes of two texts agree.
func soundexDifference(a []types.Datum) types.Datum {
	x, y, same := soundex(text(a[0]))+"    ", soundex(text(a[1]))+"    ", types.Int(0)
	for i := range 4 {
		if x[i] == y[i] {
			same++
		}
	}
	return same
}
