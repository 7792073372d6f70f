//go:build linux && amd64

package native

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// context is what machine code and Go share of an instance. The fields that code uses most are last, where an offset of one byte reaches them.
type context struct {
	goSP       uint64 // of the goroutine, while machine code runs
	sp         uint64 // of the machine code, while Go runs
	why        uint64 // it has left
	leave      uint64 // addresses of routines of enter_linux_amd64.s
	args       [maxParams]uint64
	copy, fill uint64
	size       uint64 // of the linear memory, in bytes
	stackLimit uint64
	globals    [maxGlobals]uint64
}

const (
	contextSize     = int(unsafe.Sizeof(context{}))
	fieldLeave      = int(unsafe.Offsetof(context{}.leave))
	fieldArgs       = int(unsafe.Offsetof(context{}.args))
	fieldCopy       = int(unsafe.Offsetof(context{}.copy))
	fieldFill       = int(unsafe.Offsetof(context{}.fill))
	fieldSize       = int(unsafe.Offsetof(context{}.size))
	fieldStackLimit = int(unsafe.Offsetof(context{}.stackLimit))
	fieldGlobals    = int(unsafe.Offsetof(context{}.globals))
)

// field is the place at an offset from the beginning of the context.
func field(offset int) place { return at(r15, int32(offset-contextSize)) }
func argument(n int) place   { return field(fieldArgs + 8*n) }
func global(n int32) place   { return field(fieldGlobals + 8*int(n)) }

// An instance is one mapping:
//
//	| stack, growing down | table | context | linear memory: 4 GiB | what an offset reaches beyond it |
//	                                        ^ r15
const (
	lowerSize = 256 << 20
	upperSize = maxPages*pageSize + maxOffset + pageSize
	// stackSlack is more than the frames and pushes between two checks of the stack's limit take.
	stackSlack = 64 << 10
)

// Instance is one run of a program.
type Instance struct {
	mapping []byte
	memory  []byte
	context *context
}

// NewInstance reserves the address space of a run, some 8 GiB. Its memory is zero.
func (p *Program) NewInstance() (*Instance, error) {
	mapping, all, err := reserve(lowerSize + upperSize)
	if err != nil {
		return nil, fmt.Errorf("address space for a program: %w", err)
	}
	m, below := p.module, lowerSize-contextSize
	i := &Instance{mapping: mapping, memory: all[lowerSize:], context: (*context)(unsafe.Pointer(&all[below]))}
	_ = unix.Madvise(i.memory, unix.MADV_HUGEPAGE) // a hint
	address := func(symbol int32) uint64 { return addressOf(p.text) + uint64(p.symbols[symbol]) }
	words := unsafe.Slice((*uint64)(unsafe.Pointer(&all[0])), below/8)
	stack, table := words[:len(words)-len(m.table)], words[len(words)-len(m.table):]
	for n, f := range m.table {
		if f < 0 || m.functions[f] != m.types[0] {
			f = m.exitSymbol(int(trapTable))
		}
		table[n] = address(f)
	}
	// The first enter returns to _start, and _start to the exit.
	top := len(stack) - 2
	stack[top], stack[top+1] = address(int32(m.start)), address(m.exitSymbol(int(finished)))
	*i.context = context{sp: addressOf(all) + uint64(8*top), size: uint64(m.pages) * pageSize, stackLimit: addressOf(all) + stackSlack}
	copy(i.context.globals[:], m.globals)
	return i, nil
}

// Memory is the linear memory at its current size. It grows in place.
func (i *Instance) Memory() []byte { return i.memory[:i.context.size] }

// StackPointer returns the first global, in which Go keeps the stack pointer of the running goroutine.
func (i *Instance) StackPointer() uint64 { return i.context.globals[0] }

// enter runs machine code until it leaves.
//
//go:noescape
func enter(c *context)

// Run calls _start, once. For each call of an import it calls host, which finds the arguments in args, with anything in the
// upper half of those of 32 bits, and leaves the result in args[0]. Run ends when _start returns, when host returns false,
// or with an error when the program traps. Host may block or panic. Go's collector waits while machine code runs.
func (i *Instance) Run(host func(function int, args []uint64) bool) error {
	for c := i.context; ; {
		enter(c)
		switch why := c.why; {
		case why >= firstImport:
			if !host(int(why-firstImport), c.args[:]) {
				return nil
			}
		case why == uint64(finished):
			return nil
		case why > uint64(finished):
			return trap(why)
		case why == opMemoryGrow:
			pages, more := c.size/pageSize, uint64(uint32(c.args[0]))
			if c.args[0] = 1<<32 - 1; pages+more <= maxPages {
				c.args[0], c.size = pages, (pages+more)*pageSize
			}
		default:
			var ok bool
			if c.args[0], ok = interpret(byte(why), c.args[0], c.args[1]); !ok {
				return trapOverflow
			}
		}
	}
}

// Close frees the instance's memory.
func (i *Instance) Close() error { return unix.Munmap(i.mapping) }
