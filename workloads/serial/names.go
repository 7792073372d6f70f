package serial

import (
	"iter"
	"slices"
	"strings"
)

// Aliases records renames, so that a table or column is recognized under any of its names. It
// assumes that a name is never used for two objects. The zero value is ready to use.
type Aliases struct {
	original map[string]string // looked up only
}

// Rename records that an object may also be called newName.
func (a *Aliases) Rename(oldName, newName string) {
	if a.original == nil {
		a.original = map[string]string{}
	}
	a.original[newName] = a.resolve(oldName)
}

func (a *Aliases) resolve(name string) string {
	if original, ok := a.original[name]; ok {
		return original
	}
	return name
}

// Mentions reports whether text contains one of the names as a word.
func (a *Aliases) Mentions(text string, names []string) bool {
	if len(names) == 0 {
		return false
	}
	originals := make([]string, len(names))
	for i, name := range names {
		originals[i] = a.resolve(name)
	}
	for _, word := range words(text) {
		if slices.Contains(originals, a.resolve(word)) {
			return true
		}
	}
	return false
}

// Invalidates reports whether the statement may have no defined result once the change applies.
func (a *Aliases) Invalidates(c *Change, s *Statement) bool {
	switch {
	case s.Change != nil || s.Physical:
		return false
	case !s.Writes:
		return a.Mentions(s.SQL, c.Reads)
	}
	return a.Mentions(s.SQL, c.AllWrites) || !s.Robust && a.Mentions(s.SQL, c.Writes)
}

// words yields the identifiers, keywords and numbers of a text with their offsets.
func words(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		start := 0
		for i := 0; i <= len(text); i++ {
			if i < len(text) && isWordByte(text[i]) {
				continue
			}
			if start < i && !yield(start, text[start:i]) {
				return
			}
			start = i + 1
		}
	}
}

func isWordByte(b byte) bool {
	return b == '_' || b >= 0x80 || '0' <= b && b <= '9' || 'a' <= b|0x20 && b|0x20 <= 'z'
}

// ReplaceWord replaces every occurrence of a whole word.
func ReplaceWord(text, oldWord, newWord string) string {
	var b strings.Builder
	copied := 0
	for at, word := range words(text) {
		if word == oldWord {
			b.WriteString(text[copied:at] + newWord)
			copied = at + len(word)
		}
	}
	return b.String() + text[copied:]
}
