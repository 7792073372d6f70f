//go:build linux && amd64

package native

import (
	"encoding/binary"
	"errors"
	"fmt"
	"unsafe"

	"golang.org/x/sys/cpu"
	"golang.org/x/sys/unix"
)

// Machine code leaves for Go with a number that says why: an interpreted instruction's opcode, a trap, or firstImport plus
// the index of an import.
const firstImport = 0x100

// trap is why a program cannot go on.
type trap byte

const (
	finished trap = 0xf0 + iota // no trap: _start has returned
	trapUnreachable
	trapStack
	trapTable
	trapMemory
	trapDivision
	trapOverflow
)

func (t trap) Error() string {
	return "the program traps: " + [...]string{"it has reached an unreachable instruction", "its calls are nested too deeply",
		"it calls through an invalid function value", "it copies or fills beyond its memory", "it divides by zero",
		"a result does not fit into an integer"}[t-trapUnreachable]
}

// exitSymbol is the symbol of the code that leaves for Go with a number below firstImport. The symbols before these are the functions.
func (m *module) exitSymbol(why int) int32 { return int32(len(m.functions) + why) }

// unwindSymbol returns the symbol of the routine of emitUnwind.
func (m *module) unwindSymbol() int32 { return m.exitSymbol(firstImport) }

// resumeSymbol returns the symbol of the second entry of a function with a body.
func (m *module) resumeSymbol(f int32) int32 { return m.unwindSymbol() + 1 + f - int32(len(m.imports)) }

func (m *module) symbolCount() int { return int(m.resumeSymbol(int32(len(m.functions)))) }

// Program is a module in machine code. Any number of instances may run it at the same time.
type Program struct {
	module  *module
	mapping []byte
	text    []byte  // the part of the mapping that has the code
	table   []byte  // the part with the addresses for indirect calls: all first entries, then all second ones
	symbols []int32 // offsets in text
}

const (
	hugePage  = 2 << 20
	cacheLine = 64
	// maxText keeps all distances within 32 bits.
	maxText = 1 << 30
)

// Compile translates a module that has no data section: the caller puts the data into each instance's memory. An error says
// that this processor, or this module, needs a general engine.
func Compile(binary []byte) (p *Program, err error) { return CompileCached(binary, nil) }

// CompileCached is like Compile, and reuses the machine code in a cache, which may be nil.
func CompileCached(binary []byte, cache Cache) (p *Program, err error) {
	if !cpu.X86.HasBMI1 || !cpu.X86.HasBMI2 || !cpu.X86.HasPOPCNT { // a processor with BMI2 has LZCNT as well
		return nil, errors.New("the processor lacks instructions that count bits")
	}
	defer func() {
		//determinism:ok the compiler runs in no task, and other panics are raised again
		switch r := recover().(type) {
		case nil:
		case refusal:
			p, err = nil, r
		default:
			panic(r)
		}
	}()
	p = &Program{module: parse(binary)}
	text := p.translateCached(binary, cache)
	p.module.bodies = nil
	// A large program runs through more code than the TLB covers with small pages.
	tableSize := (2*8*len(p.module.table) + cacheLine - 1) &^ (cacheLine - 1)
	if p.mapping, p.text, err = reserve(tableSize+len(text), 0, hugePage); err != nil {
		return nil, fmt.Errorf("memory for machine code: %w", err)
	}
	_ = unix.Madvise(p.mapping, unix.MADV_HUGEPAGE) // a hint
	p.table, p.text = p.text[:tableSize], p.text[tableSize:]
	copy(p.text, text)
	p.fillTable()
	if err := unix.Mprotect(p.mapping, unix.PROT_READ|unix.PROT_EXEC); err != nil {
		return nil, errors.Join(fmt.Errorf("memory for machine code: %w", err), p.Close())
	}
	return p, nil
}

// fillTable writes the table, which all instances share so that it stays in the processor's caches.
func (p *Program) fillTable() {
	m := p.module
	for n, f := range m.table {
		first, second := f, m.resumeSymbol(f)
		if f < 0 || !m.isGo(f) {
			first = m.exitSymbol(int(trapTable))
			second = first
		}
		binary.LittleEndian.PutUint64(p.table[8*n:], p.address(first))
		binary.LittleEndian.PutUint64(p.table[8*(len(m.table)+n):], p.address(second))
	}
}

// reserve maps zeroed memory whose pages take room once they are used. In the part of the size
// asked for, the address at an offset is a multiple of alignment.
func reserve(size, offset, alignment int) (mapping, part []byte, err error) {
	mapping, err = unix.Mmap(-1, 0, size+alignment+hugePage, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE|unix.MAP_NORESERVE)
	if err != nil {
		return nil, nil, err
	}
	return mapping, mapping[-(addressOf(mapping)+uint64(offset))%uint64(alignment):][:size], nil
}

func addressOf(b []byte) uint64 { return uint64(uintptr(unsafe.Pointer(unsafe.SliceData(b)))) }

// translate returns the machine code of all symbols; size is the module's.
func (p *Program) translate(size int) []byte {
	m := p.module
	e := &emitter{function: function{module: m}, assembler: assembler{out: make([]byte, 0, size+size/4)}}
	exit := func(why int) {
		p.symbols = append(p.symbols, e.here())
		e.constant(rcx, int64(why))
		e.op(groupJump, digitJump, field(fieldLeave))
	}
	for n := range m.imports {
		exit(firstImport + n)
	}
	var secondEntries []int32
	for n, body := range m.bodies {
		for e.here()%cacheLine != 0 { // the previous function ends with cold code
			e.bytes(0xcc)
		}
		p.symbols = append(p.symbols, e.here())
		secondEntries = append(secondEntries, e.emit(int32(len(m.imports)+n), body))
		if len(e.out) > maxText {
			refuse("the machine code takes more than %d bytes", maxText)
		}
	}
	for why := range firstImport {
		exit(why)
	}
	p.symbols = append(append(p.symbols, e.here()), secondEntries...)
	e.emitUnwind()
	for _, r := range e.references {
		e.patch(r.offset, p.symbols[r.target])
	}
	return e.out
}

// Imports are the functions that Run asks its host for, by their index.
func (p *Program) Imports() []Import { return p.module.imports }

// Close frees the machine code. No instance may run.
func (p *Program) Close() error { return unix.Munmap(p.mapping) }
