//go:build linux && amd64

package native

import "encoding/binary"

// stackPointer is the local that stands for global 0, Go's stack pointer, which all functions keep in one register.
const stackPointer = maxLocals

// instruction is one of a flat list. Every constant is an opI64Const with the bits of its value.
type instruction struct {
	op  byte
	n   int32 // a local, global, function or label; of opBrTable, how many targets it has
	imm int64 // a constant or an offset; of opBrTable, where its targets begin; of a call, the locals that are live after it
}

func (i *instruction) isConditionalJump() bool { return i.op == opJumpIf || i.op == opJumpUnless }

func (i *instruction) skipsColdCode() bool { return i.isConditionalJump() && i.imm == cold }

// label is a place to which code jumps.
type label struct {
	height   int32  // of the operand stack
	at       int32  // index of its instruction
	used     bool   // an instruction jumps to it
	read     bool   // the current pass of liveness has read live
	live     uint64 // locals that are read after it before they are set
	offset   int32  // in the machine code, before branches are shortened
	branches int32  // how many come before it
	bias     int32  // see frameBase
	hasBias  bool
}

// block is a block, loop or if that has not ended yet.
type block struct {
	op        byte
	target    int32 // the label of branches to it
	otherwise int32 // of an if without an else so far, the label where the else begins; -1: none
	height    int32 // of the operand stack at its beginning
	results   int32
	first     int  // index of its first instruction
	calls     int  // in the function before it
	dead      bool // no path reaches it
}

// function is a body on its way to machine code. One value serves many bodies in turn, to spare allocations.
type function struct {
	module    *module
	signature signature
	locals    []byte // their types, parameters first
	code      []instruction
	spare     []instruction // the buffer into which simplify writes
	labels    []label
	targets   []int32 // labels of all branch tables
	calls     int
	maxHeight int32

	liveAtEntry uint64 // locals that are read before they are set

	blocks []block
	height int32
	dead   bool // no path reaches the instruction being decoded
}

// decode reads a body, and checks that each instruction finds its operands.
func (f *function) decode(s signature, body []byte) {
	*f = function{module: f.module, signature: s, locals: append(f.locals[:0], s.params...),
		code: f.code[:0], spare: f.spare, labels: f.labels[:0], targets: f.targets[:0], blocks: f.blocks[:0]}
	r := &reader{in: body}
	for range r.length() {
		n, t := r.index(maxLocals+1-len(f.locals)), valueType(r.byte())
		for range n {
			f.locals = append(f.locals, t)
		}
	}
	f.begin(opBlock, int32(len(s.results)))
	for len(f.blocks) > 0 {
		if op := r.byte(); op <= opCallIndirect {
			f.control(op, r)
		} else {
			f.plain(op, r)
		}
	}
	if !r.done() {
		refuse("a function goes on after its end")
	}
	f.code = append(f.code, instruction{op: opReturn})
}

// add appends an instruction that takes and leaves so many operands.
func (f *function) add(i instruction, takes, leaves int) {
	if f.dead {
		return
	}
	if f.height -= int32(takes); f.height < f.blocks[len(f.blocks)-1].height {
		refuse("instruction %#x lacks an operand", i.op)
	}
	if f.height += int32(leaves); f.height > f.maxHeight {
		f.reach(f.height)
	}
	f.code = append(f.code, i)
}

// reach notes a height of the operand stack, for which the frame needs room.
func (f *function) reach(height int32) {
	if f.maxHeight = max(f.maxHeight, height); height > maxHeight {
		refuse("a function has more than %d operands at a time", maxHeight)
	}
}

func (f *function) newLabel(height int32) int32 {
	f.labels = append(f.labels, label{height: height})
	f.reach(height)
	return int32(len(f.labels) - 1)
}

func (f *function) place(l int32) {
	f.labels[l].at = int32(len(f.code))
	f.code = append(f.code, instruction{op: opLabel, n: l})
	f.height, f.dead = f.labels[l].height, false
}

func (f *function) begin(op byte, results int32) {
	b := block{op: op, otherwise: -1, results: results, first: len(f.code), calls: f.calls, dead: f.dead}
	if op == opIf && !f.dead {
		b.otherwise = f.newLabel(f.height - 1)
		f.add(instruction{op: opJumpUnless, n: b.otherwise}, 1, 0)
	}
	b.height = f.height
	if op != opLoop {
		b.target = f.newLabel(f.height + results)
	} else if b.target = f.newLabel(f.height); !f.dead {
		f.place(b.target)
	}
	f.blocks = append(f.blocks, b)
}

// end ends a block, or with opElse the first arm of an if.
func (f *function) end(op byte) {
	b := &f.blocks[len(f.blocks)-1]
	switch {
	case b.dead:
	case !f.dead && f.height != b.height+b.results, op == opElse && b.otherwise < 0, op == opEnd && b.otherwise >= 0 && b.results > 0:
		refuse("a block ends with the wrong operands")
	case op == opElse:
		f.add(instruction{op: opJump, n: b.target}, 0, 0)
		f.place(b.otherwise)
		b.otherwise = -1
	case b.op == opLoop:
		f.place(f.newLabel(b.height + b.results))
	default:
		if b.otherwise >= 0 {
			if f.calls > b.calls { // Go calls inside an if only to panic, or to grow the stack
				f.code[b.first].imm = cold
			}
			f.place(b.otherwise)
		}
		f.place(b.target)
	}
	if op == opEnd {
		f.blocks = f.blocks[:len(f.blocks)-1]
	}
}

// target reads which block a branch leaves. It returns the label, and how many operands the branch carries there.
func (f *function) target(r *reader) (l int32, carried int) {
	b := &f.blocks[len(f.blocks)-1-r.index(len(f.blocks))]
	if b.op == opLoop {
		return b.target, 0
	}
	return b.target, int(b.results)
}

// conditional reads the target of a branch that takes an operand, and leaves the others as they are.
func (f *function) conditional(r *reader) int32 {
	l, carried := f.target(r)
	if height := f.labels[l].height; !f.dead && (height > f.height-1 || carried > 0 && height != f.height-1) {
		refuse("a conditional branch has the wrong operands")
	}
	return l
}

func (f *function) control(op byte, r *reader) {
	switch op {
	case opNop:
	case opUnreachable:
		f.add(instruction{op: op}, 0, 0)
		f.dead = true
	case opBlock, opLoop, opIf:
		results := int32(0)
		if t := r.byte(); t != 0x40 {
			valueType(t)
			results = 1
		}
		f.begin(op, results)
	case opElse, opEnd:
		f.end(op)
	case opBr:
		l, carried := f.target(r)
		if height := f.labels[l].height; carried > 0 && height != f.height {
			f.add(instruction{op: opKeep, n: height}, 1, 1)
		}
		f.add(instruction{op: opJump, n: l}, carried, 0)
		f.dead = true
	case opBrIf:
		f.add(instruction{op: opJumpIf, n: f.conditional(r)}, 1, 0)
	case opBrTable:
		i := instruction{op: op, n: int32(r.length() + 1), imm: int64(len(f.targets))}
		for range i.n {
			f.targets = append(f.targets, f.conditional(r))
		}
		f.add(i, 1, 0)
		f.dead = true
	case opReturn:
		f.add(instruction{op: op}, len(f.signature.results), 0)
		f.dead = true
	case opCall:
		n := r.index(len(f.module.functions))
		s := &f.module.functions[n]
		f.add(instruction{op: op, n: int32(n)}, len(s.params), len(s.results))
		f.calls++
	case opCallIndirect:
		r.expect("an indirect call", 0, 0) // of type 0, which all Go functions have, through table 0
		s := &f.module.types[0]
		f.add(instruction{op: op}, len(s.params)+1, len(s.results))
		f.calls++
	default:
		refuse("instruction %#x is unknown", op)
	}
}

// variable reads an access to a local or global.
func (f *function) variable(op byte, r *reader) {
	i := instruction{op: op}
	if op < opGlobalGet {
		i.n = int32(r.index(len(f.locals)))
	} else if i.n = int32(r.index(len(f.module.globals))); i.n == 0 {
		i.op, i.n = op-opGlobalGet+opLocalGet, stackPointer
	}
	switch op {
	case opLocalGet, opGlobalGet:
		f.add(i, 0, 1)
	case opLocalTee:
		f.add(i, 1, 1)
	default:
		f.add(i, 1, 0)
	}
}

func (f *function) plain(op byte, r *reader) {
	switch {
	case op >= opLocalGet && op <= opGlobalSet:
		f.variable(op, r)
	case op == opI32Const:
		f.add(instruction{op: opI64Const, imm: int64(uint32(r.signed()))}, 0, 1)
	case op == opI64Const:
		f.add(instruction{op: opI64Const, imm: r.signed()}, 0, 1)
	case op == opF32Const:
		f.add(instruction{op: opI64Const, imm: int64(binary.LittleEndian.Uint32(r.bytes(4)))}, 0, 1)
	case op == opF64Const:
		f.add(instruction{op: opI64Const, imm: int64(binary.LittleEndian.Uint64(r.bytes(8)))}, 0, 1)
	case op >= opI32Load && op <= opI64Store32:
		r.index(4) // the alignment is a hint
		if i := (instruction{op: op, imm: int64(r.index(maxOffset))}); op < opI32Store {
			f.add(i, 1, 1)
		} else {
			f.add(i, 2, 0)
		}
	case op == opDrop:
		f.add(instruction{op: op}, 1, 0)
	case op == opSelect:
		f.add(instruction{op: op}, 3, 1)
	case op == opMemorySize, op == opMemoryGrow:
		r.expect("an access to the memory's size", 0)
		f.add(instruction{op: op}, int(op-opMemorySize), 1)
	case op == opPrefix:
		f.prefixed(byte(opTruncSat+r.index(opMemoryFill+1-opTruncSat)), r)
	case op < opTruncSat && operands(op) > 0:
		f.add(instruction{op: op}, operands(op), 1)
	default:
		refuse("instruction %#x is unknown", op)
	}
}

func (f *function) prefixed(op byte, r *reader) {
	switch {
	case operands(op) > 0:
		f.add(instruction{op: op}, 1, 1)
		return
	case op == opMemoryCopy:
		r.expect("a copy", 0, 0)
	case op == opMemoryFill:
		r.expect("a fill", 0)
	default:
		refuse("instruction %#x %d is unknown", opPrefix, op-opTruncSat)
	}
	if !f.dead && f.height != 3 {
		refuse("a copy or fill has other operands below its own")
	}
	f.add(instruction{op: op}, 3, 0)
}
