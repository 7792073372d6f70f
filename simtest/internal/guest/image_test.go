package guest

import (
	"bytes"
	"testing"
)

// The data of a module is laid out where its segments say, and all else stays. One of another form is left whole.
func TestSplit(t *testing.T) {
	const header = "\x00asm\x01\x00\x00\x00"
	code, image, err := split([]byte(header + "\x01\x01\x00" + "\x0c\x01\x02" + "\x0b\x0f\x02" + "\x00\x41\x02\x0b\x03abc" + "\x00\x41\x07\x0b\x01d" + "\x00\x02\x00x"))
	if err != nil || string(code) != header+"\x01\x01\x00"+"\x00\x02\x00x" || !bytes.Equal(image, []byte("\x00\x00abc\x00\x00d")) {
		t.Errorf("%q %q %v", code, image, err)
	}
	for _, other := range []string{
		"", header, // no data
		header + "\x0b\x05\x01\x01\x02ab",            // a passive segment
		header + "\x0b\x07\x01\x00\x23\x00\x0b\x01a", // its place is a variable
		header + "\x0b\x07\x01\x00\x41\x7f\x0b\x01a", // a negative place
		header + "\x0b\x07\x01\x00\x41\x00\x0b\x09a", // shorter than it says
		header + "\x0b\x70\x01\x00\x41\x00\x0b\x01a", // so is the section
		header + "\x0b\x04\x01\x00\x41\x80",          // cut off
	} {
		if _, _, err := split([]byte(other)); err == nil {
			t.Errorf("%q is split", other)
		}
	}
}
