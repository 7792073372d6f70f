package tsearch

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The kinds of tokens of PostgreSQL's default parser, other than plain words.
const (
	hostPattern = `[a-zA-Z0-9]+(?:[._-][a-zA-Z0-9]+)*\.[a-zA-Z]{2,}`
	filePart    = `\w[\w-]*`
	partPattern = `\d*\pL[\pL\pM\d]*` // of a hyphenated word
)

var (
	markupToken     = regexp.MustCompile(`^(?:<(?:/?[a-zA-Z_:][\w:.-]*(?:\s[^<>]*)?/?|[!?][^<>]*)>|&(?:[a-zA-Z_:][\w:.-]*|#\d+|#[xX][[:xdigit:]]+);|[a-zA-Z]+://)`)
	emailToken      = regexp.MustCompile(`^[a-zA-Z0-9]+(?:[._-][a-zA-Z0-9]+)*@` + hostPattern + `(?::\d+)?`)
	urlToken        = regexp.MustCompile(`^(` + hostPattern + `(?::\d+)?)(?:(/[!#-;=?-\[\]_a-z~]+)|[^a-zA-Z0-9]|$)`)
	numberToken     = regexp.MustCompile(`^(?:\d+(?:\.\d+){2,}|[-+]?\d+(?:\.\d+)?[eE][-+]?\d+|[-+]?\d+\.\d+|[-+]\d+)`)
	fileToken       = regexp.MustCompile(`^(?:(?:\d*[a-zA-Z][a-zA-Z0-9]*(?:\.|/\.?)|\d+/|(?:/\.\.?)*/\.?|~/?)` + filePart + `(?:(?:\.|(?:/\.\.?)*/\.?)` + filePart + `)*)`)
	hyphenatedToken = regexp.MustCompile(`^` + partPattern + `(?:-` + partPattern + `)+`)
)

func isDigit(r rune) bool { return r >= '0' && r <= '9' }

// wordLength returns the length of the letters and digits at the start of a text.
func wordLength(text string) int {
	for i, r := range text {
		if !unicode.IsLetter(r) && !isDigit(r) && (i == 0 || !unicode.IsMark(r)) {
			return i
		}
	}
	return len(text)
}

// tokenize calls emit for each token of a text. Only alphabetic tokens are stemmed. A URL and a
// hyphenated word are followed by their parts.
func tokenize(text string, emit func(token string, alphabetic bool)) {
	for text != "" {
		n := wordLength(text)
		plain := n > 0 && !isDigit(rune(text[0])) && (n == len(text) || isSpace(text[n]))
		if !plain && !isSpace(text[0]) {
			// No lexeme is longer than the window, which keeps the time linear.
			if length := compound(text[:min(len(text), maxWord+1)], emit); length > 0 {
				text = text[length:]
				continue
			}
		}
		if n > 0 {
			emitWord(text[:n], emit)
		} else {
			_, n = utf8.DecodeRuneInString(text)
		}
		text = text[n:]
	}
}

func emitWord(word string, emit func(string, bool)) { emit(word, !strings.ContainsFunc(word, isDigit)) }

// compound emits the token at the start of a text if it is not a plain word, and returns its length.
func compound(text string, emit func(string, bool)) int {
	if markup := markupToken.FindString(text); markup != "" {
		return len(markup)
	}
	token := emailToken.FindString(text)
	if m := urlToken.FindStringSubmatch(text); token == "" && m != nil {
		if host, path := m[1], m[2]; path != "" {
			emit(host+path, false)
			emit(host, false)
			emit(path, false)
			return len(host) + len(path)
		}
		token = m[1]
	}
	if token == "" {
		token = numberToken.FindString(text)
	}
	if token == "" {
		token = fileToken.FindString(text)
	}
	if token != "" {
		emit(token, false)
		return len(token)
	}
	if token = hyphenatedToken.FindString(text); token == "" {
		return 0
	}
	emitWord(token, emit)
	for part := range strings.SplitSeq(token, "-") {
		emitWord(part, emit)
	}
	if rest := text[len(token):]; len(rest) > 1 && rest[0] == '-' && isDigit(rune(rest[1])) {
		return len(token) + 1 // the hyphen is not a sign
	}
	return len(token)
}
