package guest

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// Sections of a module, by https://webassembly.github.io/spec/core/binary/modules.html.
const (
	sectionData      = 11
	sectionDataCount = 12
	moduleHeader     = 8
)

var errNoImage = errors.New("guest: the module's data has another form than Go's linker gives it")

// split takes the data out of a module: what its memory holds before it starts. It is most of a large program, and most programs read
// little of it, so that guests share one copy of it instead of each filling its memory.
func split(module []byte) (code, image []byte, err error) {
	sections, image, err := splitSections(module)
	if err != nil {
		return nil, nil, err
	}
	return bytes.Join(sections, nil), image, nil
}

// splitSections is like split, but returns the code as parts of the module.
func splitSections(module []byte) (code [][]byte, image []byte, err error) {
	if len(module) < moduleHeader {
		return nil, nil, errNoImage
	}
	code = [][]byte{module[:moduleHeader]}
	for in := module[moduleHeader:]; len(in) > 0; {
		size, n := binary.Uvarint(in[1:])
		if n <= 0 || size > uint64(len(in)-1-n) {
			return nil, nil, errNoImage
		}
		end := 1 + n + int(size)
		switch in[0] {
		case sectionDataCount:
		case sectionData:
			if image, err = layOut(in[1+n : end]); err != nil {
				return nil, nil, err
			}
		default:
			code = append(code, in[:end])
		}
		in = in[end:]
	}
	if len(image) == 0 {
		return nil, nil, errNoImage
	}
	return code, image, nil
}

// layOut puts the segments of a data section where they belong. Each is a 0, the constant of its place, and its bytes.
func layOut(in []byte) ([]byte, error) {
	const constant, end = 0x41, 0x0b
	image := make([]byte, 0, len(in)+len(in)/4) // the linker omits runs of zeros
	count, n := binary.Uvarint(in)
	if n <= 0 {
		return nil, errNoImage
	}
	for in = in[n:]; count > 0; count-- {
		if len(in) < 2 || in[0] != 0 || in[1] != constant {
			return nil, errNoImage
		}
		in = in[2:]
		at, n := signed(in)
		if n <= 0 || at < 0 || len(in) == n || in[n] != end {
			return nil, errNoImage
		}
		in = in[n+1:]
		size, n := binary.Uvarint(in)
		if n <= 0 || size > uint64(len(in)-n) {
			return nil, errNoImage
		}
		if need := int(at) + int(size); need > len(image) {
			image = append(image, make([]byte, need-len(image))...)
		}
		copy(image[at:], in[n:n+int(size)])
		in = in[n+int(size):]
	}
	return image, nil
}

// signed reads a 32-bit number in signed LEB128, and says how long it is; 0: there is none.
func signed(in []byte) (int32, int) {
	v := int64(0)
	for i := 0; i < len(in) && i < 5; i++ {
		v |= int64(in[i]&0x7f) << (7 * i)
		if in[i]&0x80 == 0 {
			if shift := 64 - 7*(i+1); in[i]&0x40 != 0 {
				v = v << shift >> shift
			}
			return int32(v), i + 1
		}
	}
	return 0, 0
}
