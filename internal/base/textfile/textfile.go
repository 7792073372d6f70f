// Package textfile turns the bytes of a user's file into text.
package textfile

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// NewReader returns r without its byte-order mark, and converted to UTF-8 if the mark is that of
// UTF-16. Without a mark, the bytes are unchanged.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// Decode returns the text of a whole file, with LF for each CR LF. It fails as CheckStart does.
func Decode(raw []byte) (string, error) {
	decoded, err := io.ReadAll(NewReader(bytes.NewReader(raw)))
	if err != nil {
		return "", err
	}
	return strings.ReplaceAll(string(decoded), "\r\n", "\n"), CheckStart(decoded)
}

// DecodeValid is like Decode, but also returns an *Error for the first line that is not UTF-8 or has
// a zero byte.
func DecodeValid(raw []byte) (string, error) {
	text, err := Decode(raw)
	if err != nil {
		return "", err
	}
	for i, line := range strings.Split(text, "\n") {
		if !utf8.ValidString(line) || strings.ContainsRune(line, 0) {
			return "", notText(i + 1)
		}
	}
	return text, nil
}

// CheckStart returns an *Error if the beginning of a decoded file cannot be read as lines. Read as one
// line, such a file could pass for a comment, or for a history of one operation.
func CheckStart(text []byte) error {
	first, rest, _ := bytes.Cut(text, []byte("\n"))
	switch {
	case bytes.IndexByte(text[:min(2, len(text))], 0) >= 0: // as in UTF-16; later ones may be part of a string
		return notText(1)
	case len(rest) == 0 && bytes.IndexByte(bytes.TrimRight(first, "\r"), '\r') >= 0:
		return &Error{1, "the lines end with CR alone", "save the file with LF or CR LF"}
	}
	return nil
}

// Error describes a line that is not text.
type Error struct {
	Line         int
	What, Remedy string
}

func (e *Error) Error() string { return fmt.Sprintf("line %d: %s: %s", e.Line, e.What, e.Remedy) }

func notText(line int) *Error {
	return &Error{line, "the text is neither UTF-8 nor UTF-16 with a byte-order mark", "save the file as UTF-8"}
}
