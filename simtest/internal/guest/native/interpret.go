//go:build linux && amd64

package native

import "math"

// interpreted reports whether machine code leaves an instruction to Go: those that are rare in servers, and have special cases.
func interpreted(op byte) bool {
	if op < opF32Abs {
		return op == opMemoryGrow
	}
	if op < opI32WrapI64 {
		operation := (op - opF32Abs) % (opF64Abs - opF32Abs)
		return operation >= floatCeil && operation <= floatNearest || operation >= floatMin
	}
	switch op {
	case opI32WrapI64, opI64ExtendI32S, opI64ExtendI32U, opF32ConvertI64S, opF32DemoteF64, opF64ConvertI64S, opF64PromoteF32:
		return false
	}
	return op < opI32ReinterpretF32 || op >= opTruncSat && op < opTruncSat+8
}

// interpret computes such an instruction, other than memory.grow, on the bits of its operands; ok is false if it traps.
func interpret(op byte, x, y uint64) (result uint64, ok bool) {
	switch {
	case op < opF64Abs:
		if op-opF32Abs == floatCopysign { // by way of 64 bits a signalling NaN would change
			return x&(1<<31-1) | y&(1<<31), true
		}
		return bits32(float32(round(op-opF32Abs, float(false, x), float(false, y)))), true
	case op < opI32WrapI64:
		return math.Float64bits(round(op-opF64Abs, float(true, x), float(true, y))), true
	case op < opI64ExtendI32S:
		return truncate(op-opI32TruncF32S, x)
	case op < opF32ConvertI32S:
		return truncate(op-opI64TruncF32S+4, x)
	case op >= opTruncSat:
		result, _ = truncate(op-opTruncSat, x)
		return result, true
	case op < opF64ConvertI32S:
		return bits32([...]float32{float32(int32(x)), float32(uint32(x)), 3: float32(x)}[op-opF32ConvertI32S]), true
	}
	return math.Float64bits([...]float64{float64(int32(x)), float64(uint32(x)), 3: float64(x)}[op-opF64ConvertI32S]), true
}

func bits32(f float32) uint64 { return uint64(math.Float32bits(f)) }

func float(double bool, bits uint64) float64 {
	if double {
		return math.Float64frombits(bits)
	}
	return float64(math.Float32frombits(uint32(bits)))
}

// round computes the operations whose results are exact, whichever the width.
func round(operation byte, x, y float64) float64 {
	switch operation {
	case floatCeil:
		return math.Ceil(x)
	case floatFloor:
		return math.Floor(x)
	case floatTrunc:
		return math.Trunc(x)
	case floatNearest:
		return math.RoundToEven(x)
	case floatMin:
		return min(x, y)
	case floatMax:
		return max(x, y)
	}
	return math.Copysign(x, y)
}

// truncate converts a number to an integer, or to the nearest that there is: then fits is false. The bits of form say, from
// the lowest: the integer is unsigned, the number has 64 bits, the integer has 64 bits.
func truncate(form byte, bits uint64) (n uint64, fits bool) {
	x, size := math.Trunc(float(form&2 != 0, bits)), 32<<(form>>2)
	least, most, end := int64(0), uint64(math.MaxUint64)>>(64-size), math.Ldexp(1, size)
	if form&1 == 0 {
		least, most, end = -1<<(size-1), most>>1, end/2
	}
	switch {
	case math.IsNaN(x):
		return 0, false
	case x < float64(least):
		return uint64(least), false
	case x >= end:
		return most, false
	case x < 0:
		return uint64(int64(x)), true
	}
	return uint64(x), true
}
