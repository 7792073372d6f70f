package nemesis

import (
	"fmt"
	"io"
	"os"

	"simulacrum/internal/base/textfile"
)

// maxText is how long a scenario or a plan may be. Those of long runs have some hundred
// kilobytes.
const maxText = 8 << 20

// ReadText returns the text of a scenario or a plan, with LF at the ends of lines. The file is in
// UTF-8, or in UTF-16 with a byte-order mark.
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
	text, err := textfile.DecodeValid(raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	return text, nil
}
