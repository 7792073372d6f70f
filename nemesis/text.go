package nemesis

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
)

// maxText is how long a scenario or a plan may be. Those of long runs have some hundred
// kilobytes.
const maxText = 8 << 20

// ReadText reads a scenario or a plan that a person saved: in UTF-8, with a byte-order
// mark or without, or in UTF-16, with the line ends of any system.
func ReadText(file string) (string, error) {
	f, err := os.Open(file)
	if err != nil {
		return "", err
	}
	defer f.Close()
	raw, err := io.ReadAll(io.LimitReader(f, maxText+1))
	switch {
	case err != nil:
		return "", err
	case len(raw) > maxText:
		return "", fmt.Errorf("%s is larger than the limit of %d MB for a scenario or plan", file, maxText>>20)
	}
	text, err := decode(raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	return text, nil
}

func decode(raw []byte) (string, error) {
	order, wide := unicode.LittleEndian, false
	switch {
	case bytes.HasPrefix(raw, []byte{0xff, 0xfe}), len(raw) > 3 && raw[0] != 0 && raw[1] == 0 && raw[3] == 0:
		wide = true
	case bytes.HasPrefix(raw, []byte{0xfe, 0xff}), len(raw) > 3 && raw[0] == 0 && raw[1] != 0 && raw[2] == 0:
		order, wide = unicode.BigEndian, true
	}
	if wide {
		var err error
		if raw, err = unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(raw); err != nil {
			return "", err
		}
	}
	text := strings.ReplaceAll(strings.TrimPrefix(string(raw), "\ufeff"), "\r\n", "\n")
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n") // an old Mac's
	}
	for i, line := range strings.Split(text, "\n") {
		if !utf8.ValidString(line) {
			return "", fmt.Errorf("line %d: the text is neither UTF-8 nor UTF-16: save the file as UTF-8", i+1)
		}
	}
	return text, nil
}
