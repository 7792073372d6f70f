package guest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/tetratelabs/wazero/api"
)

// Sections and instructions of WebAssembly.
const (
	sectionImport, sectionCode = 2, 10

	opCall, opDrop, opLocalGet, opI32Const, opI32Add = 0x10, 0x1a, 0x20, 0x41, 0x6a
)

// firstFunctionPC is the upper part of the program counter of a module's first function.
const firstFunctionPC = 0x1000

// maxBreakpoints is the largest number of functions in a module with breakpoints.
const maxBreakpoints = 1 << 20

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

// muter is an engine's instance that can skip breakpoints.
type muter interface {
	Mute(breakpoint int)
	UnmuteAll()
}

// MuteBreakpoint allows the running program to skip a breakpoint, which saves a host call each time. Not
// all engines do, so Config.Entering must ignore the breakpoint from now on.
func (c *Control) MuteBreakpoint(breakpoint int) {
	if g := c.guest; g != nil && g.muter != nil {
		g.muter.Mute(breakpoint)
	}
}

// UnmuteAll restores all breakpoints.
func (c *Control) UnmuteAll() {
	if g := c.guest; g != nil && g.muter != nil {
		g.muter.UnmuteAll()
	}
}

// UnmuteWhen restores all breakpoints once due returns true. It is called after each host call, since
// time passes only there.
func (c *Control) UnmuteWhen(due func() bool) {
	if c.guest != nil {
		c.guest.unmuteWhen = due
	}
}

func (g *guest) unmuteIfDue() {
	if g.unmuteWhen != nil && g.unmuteWhen() {
		g.unmuteWhen = nil
		g.muter.UnmuteAll()
	}
}

// Functions returns the names of a module's functions, in the order of their bodies. A name is as in
// a stack trace, such as "example.com/kv.(*Log).Append". The instances of a generic function have
// the same name.
func Functions(module []byte) ([]string, error) {
	_, data, err := splitSections(module)
	if err != nil {
		return nil, err
	}
	header := bytes.Index(data, []byte(lineTableMagic))
	if header < 0 {
		return nil, errors.New("the module has no table of Go functions")
	}
	t := lineTable{memory: data, header: uint64(header)}
	funcs := t.section(headerFuncs)
	var names []string
	for i := range min(t.uint32(t.header+headerFuncCount), maxBreakpoints) {
		name := t.funcName(t.uint32(funcs + t.uint32(funcs+8*i+4) + funcName))
		body := t.uint32(funcs+8*i) - firstFunctionPC
		if body >= maxBreakpoints {
			return nil, fmt.Errorf("the module has more than %d functions", maxBreakpoints)
		}
		for uint64(len(names)) <= body {
			names = append(names, "")
		}
		names[body] = name
	}
	return names, nil
}

// WithBreakpoints compiles a copy of p's module that calls Config.Entering with i whenever the i-th of
// its Functions is called, if selected[i] is set. Calls that the compiler has inlined are not reported.
// Both programs share their initial data, so p must be closed last.
func (p *Program) WithBreakpoints(module []byte, selected []bool) (*Program, error) {
	code, err := patchModule(module, selected, p.image == nil)
	if err != nil {
		return nil, err
	}
	e, err := p.translate(code, p.image)
	if err != nil {
		return nil, err
	}
	return &Program{engine: e, image: p.image, frames: p.frames, sharesImage: true, translate: p.translate}, nil
}

// patchModule returns a copy of a module with breakpoints, and with or without its data sections.
func patchModule(module []byte, selected []bool, withData bool) ([]byte, error) {
	if len(module) < moduleHeader {
		return nil, errNoImage
	}
	parts := [][]byte{module[:moduleHeader]}
	enter := -1
	for in := module[moduleHeader:]; len(in) > 0; {
		id := in[0]
		var section []byte
		section, in = cutSized(in[1:])
		content := [][]byte{section}
		switch {
		case !withData && (id == sectionData || id == sectionDataCount):
			continue
		case id == sectionImport:
			enter = importIndex(section, ownModule, enterCall)
		case id == sectionCode && enter < 0:
			return nil, missingCallError(enterCall)
		case id == sectionCode:
			content = patchCode(section, selected, enter)
		}
		parts = appendSized(append(parts, []byte{id}), content...)
	}
	return bytes.Join(parts, nil), nil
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

// patchCode returns the parts of a code section with breakpoints.
func patchCode(section []byte, selected []bool, enter int) [][]byte {
	count, in := cutNumber(section)
	const partsPerBody = 4 // the size, and the results of patchBody
	parts := make([][]byte, 0, 1+partsPerBody*len(selected))
	parts = append(parts, binary.AppendUvarint(nil, count))
	for i := 0; uint64(i) < count && len(in) > 0; i++ {
		var body []byte
		body, in = cutSized(in)
		if i < min(len(selected), maxBreakpoints) && selected[i] {
			before, call, after := patchBody(body, i, enter)
			parts = appendSized(parts, before, call, after)
		} else {
			parts = appendSized(parts, body)
		}
	}
	return parts
}

// patchBody returns the call of the host, and the parts of a function's body around it.
//
// Go enters a function again after it has grown the stack or switched goroutines at the stack check.
// The call therefore follows that check, or else the branch table with which the function resumes.
// Package native can mute it there. A function with neither passes its parameter, which is 0 for a call.
func patchBody(body []byte, breakpoint, enter int) (before, call, after []byte) {
	// Three bytes of signed LEB128 hold any index below maxBreakpoints.
	call = binary.AppendUvarint([]byte{opI32Const, byte(breakpoint) | 0x80, byte(breakpoint>>7) | 0x80, byte(breakpoint >> 14), opCall}, uint64(enter))
	groups, code := cutNumber(body)
	for ; groups > 0 && len(code) > 0; groups-- { // of local variables: a count and a type
		_, code = cutNumber(code)
		_, code = cutNumber(code)
	}
	skip := []byte{opLocalGet, 0}
	if rest, ok := cutPrologue(code); ok {
		skip, code = []byte{opI32Const, 0}, rest
	}
	return body[:len(body)-len(code)], slices.Concat(skip, call, []byte{opDrop}), code
}

// cutPrologue returns the code after a function's stack check or branch table, and reports whether it has one.
func cutPrologue(code []byte) (rest []byte, ok bool) {
	const copyStackPointer, branchIf, branchOnParameter, end = "\x23\x00\x21\x01", "\x0d", "\x20\x00\x0e", "\x0b"
	const blockStarts = "\x02\x03\x40" // block, loop, and their empty type
	if at := stackCheckBranch(code); at >= 0 {
		_, rest, _ = bytes.Cut(code[at:], []byte(copyStackPointer+branchIf)) // after the call of morestack
		_, rest = cutNumber(rest)
		return bytes.CutPrefix(rest, []byte(end))
	}
	rest = bytes.TrimLeft(bytes.TrimPrefix(code, []byte(copyStackPointer)), blockStarts)
	if rest, ok = bytes.CutPrefix(rest, []byte(branchOnParameter)); !ok {
		return nil, false
	}
	targets, rest := cutNumber(rest)
	for range min(targets+1, uint64(len(rest))) { // and the default
		_, rest = cutNumber(rest)
	}
	return bytes.CutPrefix(rest, []byte(end))
}

// stackCheckBranch returns the offset of the branch to morestack with which a Go function begins, or
// -1. The test is SP <= g.stackguard0, with a constant added for a large frame.
func stackCheckBranch(body []byte) int {
	const operands, compare, branch = "\x20\x01\x23\x02\xa7\x28\x02\x10", "\x4d", "\x04\x40"
	_, rest, _ := bytes.Cut(body, []byte(operands))
	if constant, ok := bytes.CutPrefix(rest, []byte{opI32Const}); ok {
		_, rest = cutNumber(constant)
		rest = bytes.TrimPrefix(rest, []byte{opI32Add})
	}
	if !bytes.HasPrefix(rest, []byte(compare+branch)) {
		return -1
	}
	return len(body) - len(rest) + len(compare)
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

// appendSized appends the total size of some parts, and then these parts.
func appendSized(out [][]byte, content ...[]byte) [][]byte {
	size := 0
	for _, part := range content {
		size += len(part)
	}
	return append(append(out, binary.AppendUvarint(nil, uint64(size))), content...)
}
