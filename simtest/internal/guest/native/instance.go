//go:build linux && amd64

package native

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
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
	table      uint64 // the address of Program.table
	handler    uint64 // see goSignature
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
	fieldTable      = int(unsafe.Offsetof(context{}.table))
	fieldHandler    = int(unsafe.Offsetof(context{}.handler))
	fieldMuted      = -maxNotifications / 8 // a bit for each, below the context
	fieldStackLimit = int(unsafe.Offsetof(context{}.stackLimit))
	fieldGlobals    = int(unsafe.Offsetof(context{}.globals))
)

// field is the place at an offset from the beginning of the context.
func field(offset int) place { return at(r15, int32(offset-contextSize)) }
func argument(n int) place   { return field(fieldArgs + 8*n) }
func global(n int32) place   { return field(fieldGlobals + 8*int(n)) }

// An instance is one mapping:
//
//	| stack, growing down | muted | context | linear memory: 4 GiB | what an offset reaches beyond it |
//	                                        ^ r15
const (
	lowerSize = 256 << 20
	upperSize = maxPages*pageSize + maxOffset + pageSize
	// Between two checks of the stack's limit, there is one frame of any size, which fits into stackSlack.
	// Each other function can add maxUncheckedFrame bytes, and maxCallSize for a call.
	stackSlack        = 64 << 10
	maxUncheckedFrame = 64
	maxCallSize       = 128
	// maxNotifications allows one for each function.
	maxNotifications = maxFunctions
)

// Instance is one run of a program.
type Instance struct {
	program  *Program
	mapping  []byte
	stack    []uint64
	memory   []byte
	context  *context
	muted    []byte
	anyMuted bool
	reused   bool
}

// NewInstance reserves the address space of a run, some 12 GiB. Its memory is zero.
func (p *Program) NewInstance() (*Instance, error) {
	mapping, all, err := reserve(lowerSize+upperSize, lowerSize, maxPages*pageSize)
	if err != nil {
		return nil, fmt.Errorf("address space for a program: %w", err)
	}
	below := lowerSize - contextSize
	stack := unsafe.Slice((*uint64)(unsafe.Pointer(&all[0])), (below+fieldMuted)/8)
	i := &Instance{program: p, mapping: mapping, stack: stack, memory: all[lowerSize:], context: (*context)(unsafe.Pointer(&all[below]))}
	i.muted = all[below+fieldMuted : below]
	_ = unix.Madvise(i.memory, unix.MADV_HUGEPAGE) // a hint
	i.prepareStart()
	return i, nil
}

func (p *Program) address(symbol int32) uint64 { return addressOf(p.text) + uint64(p.symbols[symbol]) }

// prepareStart sets the stack and the context so that the next enter returns to _start, and _start
// to the exit.
func (i *Instance) prepareStart() {
	m, top := i.program.module, len(i.stack)-2
	bottom := uint64(uintptr(unsafe.Pointer(&i.stack[0])))
	i.stack[top] = i.program.address(int32(m.start))
	i.stack[top+1] = i.program.address(m.exitSymbol(int(finished)))
	*i.context = context{sp: bottom + uint64(8*top), size: uint64(m.pages) * pageSize, table: addressOf(i.program.table)}
	i.context.stackLimit = bottom + stackSlack + uint64(len(m.functions))*(maxUncheckedFrame+maxCallSize)
	i.UnmuteAll()
	copy(i.context.globals[:], m.globals)
}

// maxKept limits the memory that Reset clears itself. It returns the rest to the system.
const maxKept = 32 << 20

var zeroPage [4096]byte

// Reset makes the instance equal to a new one of p, except for the first bytes of its memory, which
// the caller is about to replace. For a short run, that costs much less than the page faults of a new
// mapping.
func (i *Instance) Reset(p *Program, replaced int) error {
	if p != i.program {
		return errors.New("the instance belongs to another program")
	}
	start := (replaced + pageSize - 1) / pageSize * pageSize
	end := start
	if i.reused {
		end = max(start, min(int(i.context.size), start+maxKept))
	} else {
		// Among small pages, all that no run writes are one shared page, which is quick to compare.
		_ = unix.Madvise(i.memory[start:][:maxKept], unix.MADV_NOHUGEPAGE)
		i.reused = true
	}
	clear(i.memory[replaced:start])
	for page := range slices.Chunk(i.memory[start:end], len(zeroPage)) {
		if !bytes.Equal(page, zeroPage[:]) {
			clear(page)
		}
	}
	i.prepareStart()
	// A store beyond the memory's size does not trap, so any page may have been written.
	return unix.Madvise(i.memory[end:], unix.MADV_DONTNEED)
}

// Memory is the linear memory at its current size. It grows in place.
func (i *Instance) Memory() []byte { return i.memory[:i.context.size] }

// StackPointer returns the first global, in which Go keeps the stack pointer of the running goroutine.
func (i *Instance) StackPointer() uint64 { return i.context.globals[0] }

// Mute allows the program to skip the notifications with a number, until Reset. A notification is a call of
// an import with the constant arguments 0 and that number, whose result is dropped.
func (i *Instance) Mute(number int) {
	if number >= 0 && number < maxNotifications {
		i.muted[number/8] |= 1 << (number % 8)
		i.anyMuted = true
	}
}

// UnmuteAll undoes all calls of Mute.
func (i *Instance) UnmuteAll() {
	if i.anyMuted {
		clear(i.muted)
		i.anyMuted = false
	}
}

// enter runs machine code until it leaves.
//
//go:noescape
func enter(c *context)

// Run calls _start, once until Reset. For each call of an import it calls host, which finds the arguments in args, with anything in the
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
