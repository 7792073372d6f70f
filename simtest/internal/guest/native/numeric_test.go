//go:build linux && amd64

package native

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"
)

const typeF32 = 0x7d

// numeric is an instruction on numbers, with the types of its operands and of its result.
type numeric struct {
	op          byte
	from, to    byte
	traps, free bool // for some operands; the specification leaves the bits of a NaN that it computes open
}

func (n numeric) code() code {
	if n.op >= opTruncSat {
		return code{opPrefix, n.op - opTruncSat}
	}
	return code{n.op}
}

func numerics() (all []numeric) {
	// Operand and result of the conversions from opI32WrapI64 on, and of those from opTruncSat on.
	conversions := strings.Fields("Ii fi fi Fi Fi iI iI fI fI FI FI if if If If Ff iF iF IF IF fF fi FI if IF ii ii II II II   fi fi Fi Fi fI fI FI FI")
	for op := byte(opI32Eqz); op < opTruncSat+8; op++ {
		if operands(op) == 0 {
			continue
		}
		types := ""
		for _, family := range []struct {
			first byte
			types string
		}{{opI32Eqz, "ii"}, {opI64Eqz, "Ii"}, {opF32Eq, "fi"}, {opF64Eq, "Fi"}, {opI32Clz, "ii"}, {opI64Clz, "II"}, {opF32Abs, "ff"}, {opF64Abs, "FF"}} {
			if op >= family.first {
				types = family.types
			}
		}
		if op >= opI32WrapI64 {
			types, conversions = conversions[0], conversions[1:]
		}
		n := numeric{op: op, from: typeF64 + byte(strings.IndexByte("FfIi", types[0])), to: typeF64 + byte(strings.IndexByte("FfIi", types[1]))}
		divides := op >= opI32Clz+intDivS && op <= opI32Clz+intRemU || op >= opI64Clz+intDivS && op <= opI64Clz+intRemU
		n.traps = divides || op >= opI32TruncF32S && op < opF32ConvertI32S && n.from <= typeF32
		n.free = n.from <= typeF32 && n.to <= typeF32
		all = append(all, n)
	}
	return all
}

// edges are constants of a type.
func edges(t byte) (all []code) {
	if t >= typeI64 {
		for _, v := range []int64{0, 1, -1, 7, 32, 65, 128, -129, 0x8000, math.MaxInt32, math.MinInt32, 1 << 32, 0x1234_5678_9abc_def1, math.MaxInt64, math.MinInt64, math.MinInt64 + 1<<39 + 1} {
			if t == typeI64 {
				all = append(all, i64(v))
			} else {
				all = append(all, i32(int(v)))
			}
		}
		return all
	}
	for _, v := range []float64{0, math.Copysign(0, -1), 0.5, -0.9, -1, 1.5, 2.5, 1e-40, 1 << 31, -(1 << 31), -(1<<31 + 1), 1 << 32, 1 << 63, -(1 << 63), 1 << 64, math.Inf(-1), math.NaN()} {
		if t == typeF64 {
			all = append(all, binary.LittleEndian.AppendUint64(code{opF64Const}, math.Float64bits(v)))
		} else {
			all = append(all, binary.LittleEndian.AppendUint32(code{opF32Const}, math.Float32bits(float32(v))))
		}
	}
	return all
}

// widen turns a value into the i64 with its bits.
func widen(t byte) code {
	return map[byte]code{typeI32: {opI64ExtendI32U}, typeF32: {opI32ReinterpretF32, opI64ExtendI32U}, typeF64: {opI32ReinterpretF32 + 1}}[t]
}

// use computes an instruction on constants and on locals 0 and 1, and tells both results. Local 2 has the type of the result.
func (n numeric) use(x, y code) (c code) {
	local := join(x, with(opLocalSet, 0), y, with(opLocalSet, 1), with(opLocalGet, 0), with(opLocalGet, 1))
	if operands(n.op) == 1 {
		y, local = nil, join(x, with(opLocalTee, 0))
	}
	for _, operands := range []code{join(x, y), local} {
		c = join(c, operands, n.code(), widen(n.to))
		if n.free { // 0 for a NaN
			c = join(c, i64(0), operands, n.code(), with(opLocalTee, 2), with(opLocalGet, 2), map[byte]code{typeF32: {opF32Eq}, typeF64: {opF64Eq}}[n.to], code{opSelect})
		}
		c = join(c, out())
	}
	return c
}

// Each instruction on numbers gives what the oracle gives at the edges of its types, or traps as it does.
func TestNumeric(t *testing.T) {
	for _, n := range numerics() {
		check := func(c code) bool {
			return agree(t, fmt.Sprintf("instruction %#x", n.op), assemble(body{typeStart, []byte{n.from, n.from, n.to}, c})).trap == nil
		}
		var uses []code
		for _, x := range edges(n.from) {
			for _, y := range edges(n.from)[:1+(operands(n.op)-1)*(len(edges(n.from))-1)] {
				uses = append(uses, n.use(x, y))
			}
		}
		if !n.traps {
			check(join(uses...))
			continue
		}
		var quiet code // the uses that do not trap share a module
		for _, c := range uses {
			if oracle(t, assemble(body{typeStart, []byte{n.from, n.from, n.to}, c})).trap == nil {
				quiet = join(quiet, c)
			} else {
				check(c)
			}
		}
		if !check(quiet) {
			t.Errorf("instruction %#x traps", n.op)
		}
	}
}
