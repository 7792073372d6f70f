package scram

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/xdg-go/stringprep"
	"golang.org/x/text/unicode/norm"
)

// saslPrep normalizes a password (RFC 4013), or returns it unchanged if the profile prohibits it.
// The result must equal libpq's, which looks for prohibited characters before normalization.
// stringprep.SASLprep does that afterwards, so only its tables are used.
func saslPrep(password string) string {
	mapped := strings.Map(mapRune, password)
	if !utf8.ValidString(password) || mapped == "" || strings.ContainsFunc(mapped, prohibited) || mixesDirections(mapped) {
		return password
	}
	return norm.NFKC.String(mapped)
}

// mapRune replaces non-ASCII spaces with a space, and removes the characters of table B.1.
func mapRune(r rune) rune {
	const mongolianSoftHyphen = '\u1806' // in the RFC's table, but not in the library's
	if stringprep.TableC1_2.Contains(r) {
		return ' '
	}
	if _, removed := stringprep.TableB1.Map(r); removed || r == mongolianSoftHyphen {
		return -1
	}
	return r
}

func prohibited(r rune) bool {
	return slices.ContainsFunc(stringprep.SASLprep.Prohibits, func(s stringprep.Set) bool { return s.Contains(r) })
}

// mixesDirections reports whether s breaks the rule for bidirectional text (RFC 3454, section 6).
func mixesDirections(s string) bool {
	rightToLeft, leftToRight := stringprep.TableD1.Contains, stringprep.TableD2.Contains
	first, _ := utf8.DecodeRuneInString(s)
	last, _ := utf8.DecodeLastRuneInString(s)
	return strings.ContainsFunc(s, rightToLeft) && (strings.ContainsFunc(s, leftToRight) || !rightToLeft(first) || !rightToLeft(last))
}
