//go:build linux && amd64

package native

// simplify drops unused labels, and replaces short sequences of instructions by cheaper ones. A large
// server runs through more code than the processor's caches hold, so each byte saved counts.
func (f *function) simplify() {
	f.markUsedLabels()
	original := f.code
	f.code, f.spare = f.spare[:0], original
	code := f.code
	for _, i := range original {
		switch {
		case i.op == opNop, i.op == opLabel && !f.labels[i.n].used:
		case i.op == opLocalGet && i.n == stackPointer:
			code = append(code, instruction{op: opStackAddress})
		case !endsPattern(i):
			code = append(code, i)
		default:
			f.code = code
			f.appendSimplified(i)
			code = f.code
		}
	}
	f.code = code
	for at, i := range f.code {
		if i.op == opLabel {
			f.labels[i.n].at = int32(at)
		}
	}
}

// endsPattern reports whether appendSimplified may do more than append. Most instructions skip that call.
func endsPattern(i instruction) bool {
	switch i.op {
	case opLocalGet, opLocalSet:
		return i.imm == deadAfter
	case opI32Clz + intAdd, opI32Clz + intSub, opI64Clz + intAnd, opI64Eqz, opI64Extend32S, opI32WrapI64, opDrop, opLabel:
		return true
	}
	return false
}

// back returns the nth instruction from the end, counting from 1, or an opNop.
func (f *function) back(n int) instruction {
	if n > len(f.code) {
		return instruction{op: opNop}
	}
	return f.code[len(f.code)-n]
}

// replace replaces the last n instructions.
func (f *function) replace(n int, with ...instruction) {
	f.code = f.code[:len(f.code)-n]
	for _, i := range with {
		f.appendSimplified(i)
	}
}

// appendSimplified appends an instruction, or merges it with those before it.
func (f *function) appendSimplified(i instruction) {
	last := f.back(1)
	afterConstant := last.op == opI64Const
	switch i.op {
	case opLocalGet:
		if i.imm == deadAfter && last.op == opLocalSet && last.n == i.n {
			f.replace(1) // the value stays on the operand stack
			return
		}
	case opLocalSet:
		if i.imm == deadAfter && i.n != stackPointer && afterConstant {
			f.replace(1)
			return
		}
	case opI32Clz + intAdd, opI32Clz + intSub:
		offset := int64(int32(last.imm))
		if i.op == opI32Clz+intSub {
			offset = -offset
		}
		if afterConstant && f.offsetStackAddress(2, offset) {
			return
		}
	case opI64Clz + intAnd:
		if afterConstant && last.imm == 1<<32-1 {
			f.replace(1, instruction{op: opI32WrapI64}, instruction{op: opI64ExtendI32U})
			return
		}
	case opI64Eqz:
		if last.op == opI64ExtendI32U {
			f.replace(1, instruction{op: opI32Eqz})
			return
		}
	case opI64Extend32S:
		if afterConstant {
			f.replace(1, instruction{op: opI64Const, imm: int64(int32(last.imm))})
			return
		}
	case opI32WrapI64:
		if f.mergeWrap(last) {
			return
		}
	case opDrop:
		if f.guardNotification() {
			return
		}
	case opLabel:
		f.removeJumpTo(i.n)
	}
	f.code = append(f.code, i)
}

// offsetStackAddress replaces the last n instructions by their first plus an offset, if that is an
// opStackAddress. It reports whether it has.
func (f *function) offsetStackAddress(n int, offset int64) bool {
	first := f.back(n)
	first.imm += offset
	if first.op != opStackAddress || first.imm < -maxBias || first.imm > maxBias {
		return false
	}
	f.replace(n, first)
	return true
}

// mergeWrap makes the last instructions compute only the lower half of their result, and reports whether
// it could. Go computes addresses with 64 bits.
func (f *function) mergeWrap(last instruction) bool {
	switch last.op {
	case opI64ExtendI32U:
		f.replace(1)
		return true
	case opI64Load, opI64Load32S, opI64Load32U:
		f.replace(1, instruction{op: opI32Load, imm: last.imm})
		return true
	case opI64Clz + intAdd:
		addsConstant := f.back(2).op == opI64Const && f.back(3).op == opI64ExtendI32U
		return addsConstant && f.offsetStackAddress(4, int64(int32(f.back(2).imm)))
	}
	return false
}

// removeJumpTo removes a conditional jump that only skips another jump to reach the next label.
// The other jump takes the opposite condition.
func (f *function) removeJumpTo(l int32) {
	jump, before := f.back(1), f.back(2)
	switch {
	case jump.op != opJump || before.n != l:
	case before.op == opJumpUnless:
		f.replace(2, instruction{op: opJumpIf, n: jump.n})
	case before.op == opJumpIf:
		f.replace(2, instruction{op: opJumpUnless, n: jump.n})
	}
}

// guardNotification takes the place of an opDrop. If that ends a notification, it makes the call
// conditional and reports true: see Instance.Mute.
func (f *function) guardNotification() bool {
	zero, number, call := f.back(3), f.back(2), f.back(1)
	callsImport := call.op == opCall && int(call.n) < len(f.module.imports) && f.module.imports[call.n].Params == "ii"
	hasNumber := number.op == opI64Const && uint64(number.imm) < maxNotifications
	if !callsImport || !hasNumber || zero != (instruction{op: opI64Const}) {
		return false
	}
	// A label shows the height of the operand stack. A guarded call has none before it.
	if f.back(4).op != opLabel || f.module.imports[call.n].Results == "" {
		return false
	}
	end := f.newLabel(f.labels[f.back(4).n].height)
	f.code = append(f.code[:len(f.code)-3], instruction{op: opIsMuted, imm: number.imm}, instruction{op: opJumpIf, n: end, imm: cold},
		zero, number, call, instruction{op: opDrop}, instruction{op: opLabel, n: end})
	return true
}
