// Package pattern reduces a message or a log line to the words that its occurrences have in common.
// Two messages with one pattern differ only in times, numbers, keys and the names of nodes.
package pattern

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"
)

const (
	// maxWords is the length of a pattern. Later words are mostly the data of one occurrence.
	maxWords = 16
	// subjectWords is the number of words that say only what a message is about.
	subjectWords = 4
	// maxInput limits the bytes that are examined, since a message can quote megabytes.
	maxInput = 2000
)

var (
	// place matches the start of a message that says where it arose, as in `T+1.5s event 7 on n1 in "task": `.
	place = regexp.MustCompile(`^T\+([0-9.]+s)(?: event (\d+))?(?: (?:on )?([\w-]+)(?: in "[^"]*")?)?: `)
	// quotation matches a string of Go or of SQL. A quote or an apostrophe within a word starts none.
	quotation = regexp.MustCompile(`\B"(?:[^"\\]|\\.)*"|\B'[^']*'\B`)
	// innermost matches brackets that contain no others, including those of a half-open span.
	innermost = regexp.MustCompile(`[(\[][^()\[\]]*[)\]]|\{[^{}]*\}`)
	// statement matches SQL that a sentence quotes, up to where the sentence continues.
	statement = regexp.MustCompile(`\b(?:SELECT|INSERT|UPSERT|UPDATE|DELETE|WITH|CREATE|ALTER|DROP|TRUNCATE|LOCK) .*?(, (?:although|but|and|which) |: |$)`)
	// assertion matches a failed assertion of a program, which its name identifies.
	assertion = regexp.MustCompile(`^\w+\("((?:[^"\\]|\\.)*)"\) failed`)
	// request matches the name of a request that is printed with its arguments, as in Put("k").
	request = regexp.MustCompile(`(^|\s)[A-Z]\w*\(`)
	// comparison matches a value and the one that was expected, after the words that say what was compared.
	comparison = regexp.MustCompile(`^(.+?) (?:is|has) .*, want\b.*`)
	// internalError matches an internal error of SQL, from its SQLSTATE on.
	internalError = regexp.MustCompile(`: (XX\d{3} .+)`)
	// diskError matches the error of a disk at the end of a chain of errors.
	diskError = regexp.MustCompile(`: (no space left on device|input/output error)$`)
	// absentValue matches the words that checks print instead of the value of an absent key.
	absentValue = regexp.MustCompile(`\b(as|read|written) (?:nothing|no value)\b`)
	// sqlState matches the SQLSTATE with which a statement fails.
	sqlState = regexp.MustCompile(`\bfail(?:s|ed) with (\d[0-9A-Z]{4}|[A-Z][0-9A-Z]\d{3})\b`)
	// frame matches a line of a stack, and captures the function without the folders of its package.
	frame = regexp.MustCompile(`(?m)^  (?:\S*/)?(\S+) \S+:\d+$`)
	// receiver matches the type in the name of a method.
	receiver = regexp.MustCompile(`\.\(\*?[^()]+\)`)
	// logField matches the message or the error of a log line in JSON, which may be cut short.
	logField = regexp.MustCompile(`"(?:msg|message|error|err)": ?"((?:[^"\\]|\\.)*)`)
	// keyValue matches a key or a field with its value.
	keyValue = regexp.MustCompile(`\S+ = \S+|\S+=\S*`)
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

// OfMessage returns the pattern of the first line of a check's message. It omits what varies between
// the occurrences of one bug: SQL, requests, values, and text in brackets or quotes, except for quoted
// sentences. The pattern of an assertion is its name.
func OfMessage(message string) string {
	_, message = CutPlace(firstLine(message))
	if m := assertion.FindStringSubmatch(message); m != nil {
		return m[1]
	}
	// Whichever check has met an internal error, the error says what is wrong.
	if m := internalError.FindStringSubmatch(message); m != nil {
		message = m[1]
	}
	// A disk fails whichever call comes next, so the start of the chain is a matter of chance.
	if m := diskError.FindStringSubmatch(message); m != nil {
		message = m[1]
	}
	if start := strings.Index(message, `{"`); start >= 0 && logField.MatchString(message[start:]) {
		message = message[:start] + logFields(message[start:])
	}
	if m := sqlState.FindStringSubmatchIndex(message); m != nil {
		return strings.TrimSpace(ofSentence(message[:m[2]]) + " " + message[m[2]:m[3]] + " " + ofSentence(message[m[3]:]))
	}
	return ofSentence(message)
}

// ofSentence returns the pattern of a sentence that may quote data.
func ofSentence(text string) string {
	var quotes []string
	text = quotation.ReplaceAllStringFunc(text, func(quoted string) string {
		if prose.MatchString(quoted) {
			quotes = append(quotes, quoted)
		}
		return " "
	})
	// One broken rule shows in many requests. But a short message says little more than its request.
	if general := withoutBrackets(request.ReplaceAllString(text, "$1(")); len(words(general)) > subjectWords {
		text = general
	} else {
		text = withoutBrackets(text)
	}
	text = statement.ReplaceAllString(text, "SQL$1")
	text = comparison.ReplaceAllString(text, "$1 is wrong")
	text = keyValue.ReplaceAllString(text, " ")
	text = absentValue.ReplaceAllString(text, "$1")
	// What follows a semicolon is an example.
	text, _, _ = strings.Cut(text, "; ")
	// The quoted sentences come first, because they are the most specific part.
	text = strings.Join(append(quotes, text), " ")
	all := words(text)
	// The second clause has the rule that is broken, so a long first one must not displace it.
	if occurrence, rule, found := strings.Cut(text, ", although "); found && len(all) > maxWords {
		subject := words(occurrence)
		all = slices.Concat(subject[:min(len(subject), subjectWords)], []string{"...", "although"}, words(rule))
	}
	return join(all)
}

func withoutBrackets(text string) string {
	for innermost.MatchString(text) {
		text = innermost.ReplaceAllString(text, " ")
	}
	return text
}

// logFields returns the message and the error of a log line in JSON.
func logFields(line string) string {
	var fields []string
	for _, m := range logField.FindAllStringSubmatch(line, -1) {
		fields = append(fields, strings.ReplaceAll(m[1], `\"`, `"`))
	}
	return strings.Join(fields, ": ")
}

// OfError returns the pattern of a log line for the name of a finding. Unlike OfLog, it keeps only the
// message and the error of a line in JSON, whose other fields describe one request.
func OfError(line string) string {
	return OfLog(cmp.Or(logFields(firstLine(line)), line))
}

// InnermostFunction returns the first function of the stack that follows a message, or "". It omits the
// receiver of a method, since one bad call of an interface panics in each of its implementations.
func InnermostFunction(text string) string {
	m := frame.FindStringSubmatch(text)
	if m == nil {
		return ""
	}
	return receiver.ReplaceAllString(m[1], "")
}

// OfLog returns the pattern of a log line. It keeps quoted text, since structured logs quote their messages.
func OfLog(line string) string {
	return join(words(strings.NewReplacer(`"`, " ", "{", " ", "}", " ", "[", " ", "]", " ", ",", " ").Replace(firstLine(line))))
}

// IsError reports whether a log line has the words of an error or a warning.
func IsError(line string) bool { return severe.MatchString(firstLine(line)) }

// Names returns the names of nodes, ranges and clients in a text, such as n1 and r12.
func Names(text string) []string { return name.FindAllString(text, -1) }

func firstLine(text string) string {
	text, _, _ = strings.Cut(text[:min(len(text), maxInput)], "\n")
	return strings.ToValidUTF8(text, "?")
}

// words returns the words of a text that have no digit. A noun after a number loses its plural
// ending, so that "1 key" and "2 keys" are equal.
func words(text string) (kept []string) {
	afterNumber := false
	for word := range strings.FieldsSeq(text) {
		hasDigit := strings.ContainsFunc(word, unicode.IsDigit)
		word = strings.TrimFunc(word, func(r rune) bool { return !unicode.IsLetter(r) })
		if afterNumber && len(word) > len("has") {
			word = strings.TrimSuffix(word, "s")
		}
		afterNumber = hasDigit && word == ""
		if !hasDigit && word != "" {
			kept = append(kept, word)
		}
	}
	return kept
}

// join returns the pattern that begins with the words. A list of numbers or names leaves one of its
// words for each element, so a word that repeats counts once.
func join(words []string) string {
	words = slices.Compact(words)
	return strings.Join(words[:min(len(words), maxWords)], " ")
}
