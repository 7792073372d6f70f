package guest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/tetratelabs/wazero/api"
)

// Sections and instructions of WebAssembly.
const (
	sectionImport, sectionCode = 2, 10

	opCall, opDrop, opLocalGet, opI32Const = 0x10, 0x1a, 0x20, 0x41
)

// firstFunctionPC is the upper part of the program counter of a module's first function.
const firstFunctionPC = 0x1000

// maxBreakpoints is the largest number of names that WithBreakpoints takes.
const maxBreakpoints = 1 << 13

// enterCall is the host call that breakpoints make.
const enterCall = "enter"

// enter(skip, breakpoint) reports a call of a function unless skip is set, and returns skip.
func enter(g *guest, _ api.Memory, a []uint64) errno {
	if a[0] != 0 {
		return 1
	}
	if g.cfg.Entering != nil {
		g.cfg.Entering(int(a[1]))
	}
	return 0
}

// stackCheck matches the test with which a Go function begins, up to its branch to morestack:
// SP <= g.stackguard0, with a constant added for a large frame. The bytes are read as Latin-1.
var stackCheck = regexp.MustCompile(`\x20\x01\x23\x02\xa7\x28\x02\x10(?:\x41[\x80-\xff]*[\x00-\x7f]\x6a)?\x4d\x04\x40`)

// WithBreakpoints returns a copy of a module that calls Config.Entering with the index of a name
// whenever the function of that name is called. found reports which functions the module has.
//
// A name is as in a stack trace, such as "example.com/kv.(*Log).Append", and may omit the import path
// up to its last slash. Calls that the compiler has inlined are not reported.
func WithBreakpoints(module []byte, names []string) (patched []byte, found []bool, err error) {
	if len(names) > maxBreakpoints {
		return nil, nil, fmt.Errorf("%d functions: name at most %d", len(names), maxBreakpoints)
	}
	_, data, err := split(module)
	if err != nil {
		return nil, nil, err
	}
	breakpoints, found := findFunctions(data, names)
	if len(breakpoints) == 0 {
		return module, found, nil
	}
	patched = slices.Clone(module[:moduleHeader])
	enter := -1
	for in := module[moduleHeader:]; len(in) > 0; { // split has checked the sizes
		id := in[0]
		var section []byte
		section, in = cutSized(in[1:])
		switch {
		case id == sectionImport:
			enter = importIndex(section, ownModule, enterCall)
		case id == sectionCode && enter < 0:
			return nil, nil, errors.New("an earlier release has built the module: build it again")
		case id == sectionCode:
			section = patchCode(section, breakpoints, enter)
		}
		patched = appendSized(append(patched, id), section)
	}
	return patched, found, nil
}

// findFunctions returns the indexes of the matching names by the number of each function's body.
func findFunctions(data []byte, names []string) (breakpoints map[uint64][]int, found []bool) {
	breakpoints, found = map[uint64][]int{}, make([]bool, len(names))
	header := bytes.Index(data, []byte(lineTableMagic))
	if header < 0 {
		return nil, found
	}
	t := lineTable{data, uint64(header)}
	funcs := t.section(headerFuncs)
	for i := range t.uint32(t.header + headerFuncCount) {
		full := t.text(t.section(headerNames) + t.uint32(funcs+t.uint32(funcs+8*i+4)+funcName))
		if open, end := strings.IndexByte(full, '['), strings.LastIndexByte(full, ']'); 0 <= open && open < end {
			full = full[:open] + "[...]" + full[end+1:]
		}
		for n, name := range names {
			if full == name || full[strings.LastIndexByte(full, '/')+1:] == name {
				body := t.uint32(funcs+8*i) - firstFunctionPC
				breakpoints[body], found[n] = append(breakpoints[body], n), true
			}
		}
	}
	return breakpoints, found
}

// importIndex returns the index of an imported function, or -1. Go imports nothing but functions.
func importIndex(section []byte, module, name string) int {
	count, in := cutNumber(section)
	for i := 0; uint64(i) < count && len(in) > 0; i++ {
		var from, field []byte
		from, in = cutSized(in)
		field, in = cutSized(in)
		if string(from) == module && string(field) == name {
			return i
		}
		_, in = cutNumber(in) // the kind
		_, in = cutNumber(in) // the type
	}
	return -1
}

func patchCode(section []byte, breakpoints map[uint64][]int, enter int) []byte {
	count, in := cutNumber(section)
	out := binary.AppendUvarint(make([]byte, 0, len(section)), count)
	for i := uint64(0); i < count && len(in) > 0; i++ {
		var body []byte
		if body, in = cutSized(in); len(breakpoints[i]) > 0 {
			body = patchBody(body, breakpoints[i], enter)
		}
		out = appendSized(out, body)
	}
	return out
}

// patchBody inserts the calls of the host into a function.
//
// Go enters a function again after it has grown the stack or switched goroutines at the stack check.
// The calls therefore take the result of that check, and only the entry that passes it is reported.
// A function without a check passes its parameter, which is not 0 when a goroutine resumes in it.
func patchBody(body []byte, breakpoints []int, enter int) []byte {
	var calls []byte
	for _, n := range breakpoints {
		// Two bytes of signed LEB128 hold any index below maxBreakpoints.
		calls = binary.AppendUvarint(append(calls, opI32Const, byte(n)|0x80, byte(n>>7), opCall), uint64(enter))
	}
	if at := stackCheck.FindReaderIndex(&latin1Reader{body}); at != nil {
		const branch = 2 // the size of the instruction "if"
		return slices.Concat(body[:at[1]-branch], calls, body[at[1]-branch:])
	}
	groups, code := cutNumber(body)
	for ; groups > 0 && len(code) > 0; groups-- { // of local variables: a count and a type
		_, code = cutNumber(code)
		_, code = cutNumber(code)
	}
	return slices.Concat(body[:len(body)-len(code)], []byte{opLocalGet, 0}, calls, []byte{opDrop}, code)
}

// latin1Reader implements io.RuneReader with one rune for each byte.
type latin1Reader struct{ rest []byte }

func (r *latin1Reader) ReadRune() (c rune, size int, err error) {
	if len(r.rest) == 0 {
		return 0, 0, io.EOF
	}
	c, r.rest = rune(r.rest[0]), r.rest[1:]
	return c, 1, nil
}

// cutNumber returns the unsigned LEB128 number at the start of in, and the rest. Damaged input ends
// the rest early, and the compiler of the module then reports it.
func cutNumber(in []byte) (uint64, []byte) {
	v, n := binary.Uvarint(in)
	if n <= 0 {
		return 0, nil
	}
	return v, in[n:]
}

// cutSized returns the bytes whose length is at the start of in, and the rest.
func cutSized(in []byte) (content, rest []byte) {
	size, in := cutNumber(in)
	size = min(size, uint64(len(in)))
	return in[:size], in[size:]
}

func appendSized(out, content []byte) []byte {
	return append(binary.AppendUvarint(out, uint64(len(content))), content...)
}
