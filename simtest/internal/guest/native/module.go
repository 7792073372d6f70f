//go:build linux && amd64

package native

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// Limits of a module, well above what Go's linker writes.
const (
	maxGlobals   = 8
	maxParams    = 16
	maxLocals    = 63 // a set of locals is one word, whose last bit is stackPointer
	maxHeight    = 1024
	maxFunctions = 1 << 19
	maxTable     = 1 << 22
	maxPages     = 1 << 16
	pageSize     = 1 << 16
)

// Types of values.
const (
	typeF64 = 0x7c
	typeI64 = 0x7e
	typeI32 = 0x7f
)

// refusal is what the translator panics with, and Compile returns, when a module is damaged or is not one of Go's.
type refusal string

func (r refusal) Error() string { return string(r) }

func refuse(format string, args ...any) { panic(refusal(fmt.Sprintf(format, args...))) }

// reader reads the binary format, https://webassembly.github.io/spec/core/binary/index.html.
type reader struct {
	in []byte
	at int
}

func (r *reader) done() bool { return r.at == len(r.in) }

func (r *reader) byte() byte {
	if r.at >= len(r.in) {
		panic(refusal("the module is cut off"))
	}
	r.at++
	return r.in[r.at-1]
}

func (r *reader) bytes(n int) []byte {
	if n > len(r.in)-r.at {
		refuse("the module is cut off")
	}
	r.at += n
	return r.in[r.at-n : r.at]
}

// index reads an unsigned number, which must be less than limit.
func (r *reader) index(limit int) int {
	v, n := binary.Uvarint(r.in[r.at:])
	if n <= 0 || v >= uint64(limit) {
		refuse("a number is not below its limit of %d", limit)
	}
	r.at += n
	return int(v)
}

// length reads the length of a vector, each of whose elements takes at least a byte.
func (r *reader) length() int { return r.index(len(r.in) - r.at) }

func (r *reader) vector() []byte { return r.bytes(r.length()) }

func (r *reader) signed() int64 {
	v := int64(0)
	for shift := 0; shift < 70; shift += 7 {
		b := r.byte()
		v |= int64(b&0x7f) << shift
		if b&0x80 == 0 {
			if b&0x40 != 0 {
				v |= -1 << (shift + 7)
			}
			return v
		}
	}
	panic(refusal("a number is too long"))
}

func (r *reader) expect(what string, bytes ...byte) {
	if string(r.bytes(len(bytes))) != string(bytes) {
		refuse("%s has another form than Go's linker gives it", what)
	}
}

// constant reads an expression that is one integer.
func (r *reader) constant() uint64 {
	op, v := r.byte(), uint64(r.signed())
	r.expect("a constant", opEnd)
	switch op {
	case opI32Const:
		return uint64(uint32(v))
	case opI64Const:
		return v
	}
	panic(refusal("a constant is no integer"))
}

// signature is the type of a function: a byte for each parameter and result.
type signature struct{ params, results string }

// Import is a function that the host provides.
type Import struct {
	Module, Name string
	// Params and Results have a letter for each value: i and I for integers of 32 and 64 bits, f and F for floating point.
	Params, Results string
}

func letters(types string) string {
	return strings.Map(func(t rune) rune { return rune("FfIi"[t-typeF64]) }, types)
}

// module is what the sections say.
type module struct {
	types     []signature
	imports   []Import
	functions []signature // imports first
	bodies    [][]byte
	globals   []uint64 // initial values
	narrow    []bool   // the global has 32 bits
	table     []int32  // functions; -1: none
	pages     int      // of memory, at the start
	start     int      // the function _start; -1: none

	barrierFlag int64 // the address of runtime.writeBarrier; 0: no function has shown it yet
}

func parse(binary []byte) *module {
	m, r := &module{start: -1, pages: -1}, &reader{in: binary}
	r.expect("the header", 0, 'a', 's', 'm', 1, 0, 0, 0)
	sections := [...]func(*reader){1: m.readType, 2: m.readImport, 3: m.readFunction, 4: m.readTable, 5: m.readMemory,
		6: m.readGlobal, 7: m.readExport, 9: m.readElements, 10: m.readBody}
	for last := 0; !r.done(); {
		id, section := int(r.byte()), &reader{in: r.vector()}
		if id == 0 { // names, and other remarks
			continue
		}
		if id <= last || id >= len(sections) || sections[id] == nil {
			refuse("section %d is unknown or out of order", id)
		}
		last = id
		for range section.length() {
			sections[id](section)
		}
	}
	switch {
	case len(m.imports)+len(m.bodies) != len(m.functions):
		refuse("there are %d bodies for %d functions", len(m.bodies), len(m.functions)-len(m.imports))
	case m.start < 0 || m.functions[m.start] != signature{}:
		refuse("there is no function _start")
	case m.types[0] != goSignature:
		refuse("the first type is not that of Go's functions")
	case len(m.functions) > maxFunctions:
		refuse("there are more than %d functions", maxFunctions)
	case slices.ContainsFunc(m.table, func(f int32) bool { return f >= 0 && !m.hasBody(f) }):
		refuse("the table holds an import")
	case m.pages < 0 || len(m.globals) == 0 || !m.narrow[0]:
		refuse("there is no memory, or no stack pointer")
	}
	return m
}

func valueType(t byte) byte {
	if t < typeF64 || t > typeI32 {
		refuse("the type %#x is no number", t)
	}
	return t
}

func (m *module) readType(r *reader) {
	r.expect("a type", 0x60)
	s := signature{string(r.vector()), string(r.vector())}
	for _, t := range []byte(s.params + s.results) {
		valueType(t)
	}
	if len(s.params) > maxParams || len(s.results) > 1 {
		refuse("a function has %d parameters and %d results", len(s.params), len(s.results))
	}
	m.types = append(m.types, s)
}

func (m *module) readImport(r *reader) {
	i := Import{Module: string(r.vector()), Name: string(r.vector())}
	r.expect("an import", 0)
	m.readFunction(r)
	s := m.functions[len(m.functions)-1]
	i.Params, i.Results = letters(s.params), letters(s.results)
	m.imports = append(m.imports, i)
}

func (m *module) readFunction(r *reader) {
	m.functions = append(m.functions, m.types[r.index(len(m.types))])
}

func (m *module) readTable(r *reader) {
	if m.table != nil {
		refuse("there are two tables")
	}
	r.expect("the table", 0x70, 0)
	m.table = make([]int32, r.index(maxTable))
	for i := range m.table {
		m.table[i] = -1
	}
}

func (m *module) readMemory(r *reader) {
	if m.pages >= 0 {
		refuse("there are two memories")
	}
	r.expect("the memory", 0)
	m.pages = r.index(maxPages)
}

func (m *module) readGlobal(r *reader) {
	if len(m.globals) == maxGlobals {
		refuse("there are more than %d globals", maxGlobals)
	}
	narrow := valueType(r.byte()) == typeI32
	r.expect("a global", 1)
	v := r.constant()
	if narrow {
		v = uint64(uint32(v))
	}
	m.globals, m.narrow = append(m.globals, v), append(m.narrow, narrow)
}

func (m *module) readExport(r *reader) {
	if name, kind := r.vector(), r.byte(); string(name) == "_start" && kind == 0 {
		m.start = r.index(len(m.functions))
	} else {
		r.index(1 << 32)
	}
}

func (m *module) readElements(r *reader) {
	r.expect("a segment of the table", 0)
	at, n := r.constant(), r.length()
	if at > uint64(len(m.table)) || n > len(m.table)-int(at) {
		refuse("a segment lies outside of the table")
	}
	for i := range n {
		m.table[int(at)+i] = int32(r.index(len(m.functions)))
	}
}

func (m *module) readBody(r *reader) { m.bodies = append(m.bodies, r.vector()) }
