// Package pattern reduces a message or a log line to the words that its occurrences have in common.
// Two messages with one pattern differ only in times, numbers, keys and the names of nodes.
package pattern

import (
	"regexp"
	"strings"
	"time"
	"unicode"
)

const (
	// maxWords is the length of a pattern. Later words are mostly the data of one occurrence.
	maxWords = 16
	// maxInput limits the bytes that are examined, since a message can quote megabytes.
	maxInput = 2000
)

var (
	// place matches the start of a message that says where it arose, as in `T+1.5s event 7 on n1 in "task": `.
	place = regexp.MustCompile(`^T\+([0-9.]+s)(?: event (\d+))?(?: (?:on )?([\w-]+)(?: in "[^"]*")?)?: `)
	// quotation matches a string of Go or of SQL. An apostrophe within a word starts none.
	quotation = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\B'[^']*'\B`)
	// innermost matches brackets that contain no others, including those of a half-open span.
	innermost = regexp.MustCompile(`[(\[][^()\[\]]*[)\]]|\{[^{}]*\}`)
	// statement matches SQL that a sentence quotes, up to where the sentence continues.
	statement = regexp.MustCompile(`\b(?:SELECT|INSERT|UPSERT|UPDATE|DELETE|WITH|CREATE|ALTER|DROP|TRUNCATE|LOCK) .*?(, (?:although|but|and|which) |: |$)`)
	// assertion matches a failed assertion of a program, which its name identifies.
	assertion = regexp.MustCompile(`^\w+\("((?:[^"\\]|\\.)*)"\) failed`)
	// keyValue matches a key with its value.
	keyValue = regexp.MustCompile(`\S+ = \S+`)
	prose    = regexp.MustCompile(`^"[\pL-]+(?:,? [\pL-]+){2,}`)
	name     = regexp.MustCompile(`\b[a-z][0-9]+\b`)
	severe   = regexp.MustCompile(`(?i)\b(?:err|error|errors|wrn|warn|warning|ftl|fatal|panic|failed|failure|cannot|unable|refused|denied|corrupt\w*|timed out)\b`)
)

// Place is where a message arose, as far as the message says.
type Place struct {
	At      time.Duration
	Event   string
	Machine string
}

// CutPlace returns the place with which a message begins, if any, and the rest of the message.
func CutPlace(message string) (p Place, rest string) {
	m := place.FindStringSubmatch(message)
	if m == nil {
		return Place{}, message
	}
	at, _ := time.ParseDuration(m[1]) // a malformed time counts as none
	return Place{At: at, Event: m[2], Machine: m[3]}, message[len(m[0]):]
}

// OfMessage returns the pattern of the first line of a check's message. It omits SQL, and text in
// brackets or quotes, except for quoted sentences. That of an assertion is its name.
func OfMessage(message string) string {
	_, message = CutPlace(firstLine(message))
	if m := assertion.FindStringSubmatch(message); m != nil {
		return m[1]
	}
	var sentences []string
	message = quotation.ReplaceAllStringFunc(message, func(quoted string) string {
		if prose.MatchString(quoted) {
			sentences = append(sentences, quoted)
		}
		return " "
	})
	for innermost.MatchString(message) {
		message = innermost.ReplaceAllString(message, " ")
	}
	message = statement.ReplaceAllString(message, "SQL$1")
	message = keyValue.ReplaceAllString(message, " ")
	// What follows a semicolon is an example.
	message, _, _ = strings.Cut(message, "; ")
	// The sentences come first, because they are the most specific part.
	return words(strings.Join(append(sentences, message), " "))
}

// OfLog returns the pattern of a log line. It keeps quoted text, since structured logs quote their messages.
func OfLog(line string) string {
	return words(strings.NewReplacer(`"`, " ", "{", " ", "}", " ", "[", " ", "]", " ", ",", " ").Replace(firstLine(line)))
}

// IsError reports whether a log line has the words of an error or a warning.
func IsError(line string) bool { return severe.MatchString(firstLine(line)) }

// Names returns the names of nodes, ranges and clients in a text, such as n1 and r12.
func Names(text string) []string { return name.FindAllString(text, -1) }

func firstLine(text string) string {
	text, _, _ = strings.Cut(text[:min(len(text), maxInput)], "\n")
	return strings.ToValidUTF8(text, "?")
}

// words returns the first words of a text that have no digit. A noun after a number loses its plural
// ending, so that "1 key" and "2 keys" are equal.
func words(text string) string {
	var kept []string
	afterNumber := false
	for word := range strings.FieldsSeq(text) {
		hasDigit := strings.ContainsFunc(word, unicode.IsDigit)
		word = strings.TrimFunc(word, func(r rune) bool { return !unicode.IsLetter(r) })
		if afterNumber && len(word) > len("has") {
			word = strings.TrimSuffix(word, "s")
		}
		afterNumber = hasDigit && word == ""
		if !hasDigit && word != "" && len(kept) < maxWords {
			kept = append(kept, word)
		}
	}
	return strings.Join(kept, " ")
}
