//go:build linux && amd64

package native

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"simulacrum/internal/host/soak"
)

var programs = flag.Uint64("programs", soak.Size[uint64](100, 300), "how many random programs TestRandomPrograms runs")

// generator writes a random valid function that ends, and does not trap.
type generator struct {
	*rand.Rand
	numerics []numeric
	callees  []body // the functions before this one
	locals   []byte // types, parameters first; local 0 is an i32 that no random code sets
	goLike   bool   // local 1 is Go's copy of the stack pointer
}

func pick[T any](g *generator, of ...T) T { return of[g.IntN(len(of))] }

func (g *generator) local(t byte) int {
	for {
		if n := 2 + g.IntN(len(g.locals)-2); g.locals[n] == t {
			return n
		}
	}
}

// address is one in the first quarter of the page.
func (g *generator) address(depth int) code {
	switch g.IntN(4) {
	case 0:
		return i32(g.IntN(300))
	case 1: // the upper half is not zero
		return join(g.value(typeI64, depth), i64(-1<<32|0xff), code{opI64Clz + intAnd}, with(opLocalTee, g.local(typeI64)), code{opI32WrapI64})
	}
	return join(g.value(typeI32, depth), i32(pick(g, 0xff, 0x3fff)), code{opI32Clz + intAnd})
}

// refresh is what Go writes after a call. Now and then it is missing, and the copy goes stale.
func (g *generator) refresh() code {
	if !g.goLike || g.IntN(40) == 0 {
		return nil
	}
	return join(with(opGlobalGet, 0), with(opLocalSet, 1))
}

func (g *generator) call(t byte, depth int) code {
	n := g.IntN(len(g.callees) + 1)
	switch {
	case n == len(g.callees) || g.IntN(3) > 0:
	case t == typeI32 && g.callees[n].signature == typeGo:
		return join(g.value(typeI32, depth), i32(3), code{opI32Clz + intAnd}, pick(g, with(opCall, n+1), join(i32(n+1), with(opCallIndirect, 0, 0))), g.refresh())
	case t == typeI64 && g.callees[n].signature == typeThree:
		return join(g.value(typeI64, depth), g.value(typeI32, depth), g.value(typeI64, depth), with(opCall, n+1), g.refresh())
	}
	return g.value(t, depth)
}

// value is an expression of integers of type t.
func (g *generator) value(t byte, depth int) code {
	if depth--; depth < 0 {
		global := map[byte]int{typeI32: 2 * g.IntN(2), typeI64: 1}[t]
		own := map[byte]int{typeI32: g.IntN(2), typeI64: g.local(t)}[t]
		if g.locals[own] != t {
			own = g.local(t)
		}
		return pick(g, pick(g, edges(t)...), with(opLocalGet, g.local(t)), with(opLocalGet, own), with(opGlobalGet, global))
	}
	switch g.IntN(17) {
	case 14:
		return join(g.value(typeI64, depth), i64(pick[int64](g, 0xff, 0xffff, 1<<32-1)), code{opI64Clz + intAnd}, map[byte]code{typeI32: {opI32WrapI64}}[t])
	case 15:
		return join(g.stackAddress(g.IntN(64)-32), map[byte]code{typeI64: {opI64ExtendI32U}}[t])
	case 0:
		return join(g.value(t, depth), with(opLocalTee, g.local(t)))
	case 1:
		return join(g.value(t, depth), g.value(t, depth), g.value(typeI32, depth), code{opSelect})
	case 2:
		op := map[byte]byte{typeI32: pick[byte](g, 0, 4, 5, 6, 7), typeI64: pick[byte](g, 1, 8, 9, 10, 11, 12, 13)}[t]
		return join(g.address(depth), with(opI32Load+op, 0, g.IntN(200)))
	case 3:
		return join(g.value(typeI32, depth), code{opIf, t}, g.value(t, depth), code{opElse}, g.value(t, depth), code{opEnd})
	case 4: // branches that carry a value, the last over another
		return join(code{opBlock, t}, g.value(t, depth), g.value(typeI32, depth), with(opBrIf, 0), g.value(t, 0), with(opBr, 0), code{opEnd})
	case 5: // variables change, or are saved, while their values wait on the stack
		return join(g.value(t, depth), g.statement(depth, false))
	case 6:
		return g.call(t, depth)
	case 7:
		return g.value(t, 0)
	}
	for {
		n := pick(g, g.numerics...)
		switch {
		case n.to != t || n.traps && n.from <= typeF32 || n.op == opI32ReinterpretF32 || n.op == opI32ReinterpretF32+1:
		case n.traps:
			return join(g.value(t, depth), g.value(t, 0), map[byte]code{typeI32: join(i32(1<<20-1), code{opI32Clz + intAnd}, i32(1), code{opI32Clz + intOr}), typeI64: i64(3)}[t],
				map[byte]code{typeI64: join(code{opI64Clz + intShrU}, i64(1), code{opI64Clz + intOr})}[t], n.code())
		case operands(n.op) == 1:
			return join(g.operand(n.from, depth), n.code())
		default:
			return join(g.operand(n.from, depth/2), g.operand(n.from, depth), n.code())
		}
	}
}

// operand is an expression of any type. Floating-point numbers come from integers, and end in them.
func (g *generator) operand(t byte, depth int) code {
	if t >= typeI64 {
		return g.value(t, depth)
	}
	convert, first := byte(opF64ConvertI64S), byte(opF64Abs)
	if t == typeF32 {
		convert, first = opF32ConvertI64S, opF32Abs
	}
	return join(g.value(typeI64, depth), code{convert}, g.value(typeI64, 0), code{convert + 1, first + pick[byte](g, floatAdd, floatMul, floatDiv), first + byte(g.IntN(floatAdd))})
}

// statement leaves the stack as it is; empty says that nothing is on it.
func (g *generator) statement(depth int, empty bool) code {
	t := pick[byte](g, typeI32, typeI64)
	switch g.IntN(14) {
	case 10:
		return g.frameAccesses()
	case 11:
		return g.fieldAccesses()
	case 12:
		return g.knownTest(depth)
	case 0:
		op := map[byte]byte{typeI32: pick[byte](g, 0, 4, 5), typeI64: pick[byte](g, 1, 6, 7, 8)}[t]
		return join(g.address(depth), g.value(t, depth), with(opI32Store+op, 0, g.IntN(200)))
	case 1:
		return join(g.value(t, depth), widen(t), out(), g.refresh())
	case 2:
		return join(g.value(t, depth), with(opGlobalSet, map[byte]int{typeI32: 2, typeI64: 1}[t]))
	case 3:
		if g.goLike && g.IntN(20) > 0 {
			return join(g.value(typeI32, depth), with(opLocalTee, 1), with(opGlobalSet, 0))
		}
		return join(g.value(typeI32, depth), pick(g, with(opGlobalSet, 0), with(opLocalSet, 1), join(with(opLocalTee, 1), code{opDrop})))
	case 4:
		return join(g.value(typeI32, depth), code{opIf, 0x40}, g.statement(depth-1, empty), code{opEnd})
	case 5:
		if size := pick(g, i32(g.IntN(150)), g.address(0)); empty {
			return pick(g, join(g.address(depth), g.address(depth), size, code{opPrefix, 10, 0, 0}),
				join(g.address(depth), pick(g, i32(0), g.value(typeI32, depth)), size, code{opPrefix, 11, 0}))
		}
	}
	return join(g.value(t, depth), with(opLocalSet, g.local(t)))
}

// stackAddress adds an offset to the stack pointer in one of Go's ways.
func (g *generator) stackAddress(offset int) code {
	return join(with(opGlobalGet, 0), pick(g, join(i32(offset), code{opI32Clz + intAdd}), join(i32(-offset), code{opI32Clz + intSub}),
		join(code{opI64ExtendI32U}, i64(int64(offset)), code{opI64Clz + intAdd, opI32WrapI64})))
}

// frameAccesses moves the stack pointer within the memory, on some paths only, and copies words near it.
func (g *generator) frameAccesses() code {
	near := func() code { return g.stackAddress(8 * (g.IntN(7) - 3)) }
	c := join(i32(256), with(opGlobalSet, 0))
	for range 3 {
		move := join(near(), with(opGlobalSet, 0))
		move = pick(g, nil, move, join(g.value(typeI32, 0), code{opIf, 0x40}, move, code{opEnd}))
		c = join(c, near(), move, near(), with(opI64Load, 0, g.IntN(9)), with(opI32Store+1, 0, 0))
	}
	return join(c, g.refresh())
}

// fieldAccesses uses a local as a pointer several times, and may change it in between.
func (g *generator) fieldAccesses() (c code) {
	local := g.local(typeI64)
	pointer := join(with(opLocalGet, local), code{opI32WrapI64})
	for n := range 4 {
		if n == 0 || g.IntN(3) == 0 {
			c = join(c, i64(1<<40|g.Int64N(300)), with(opLocalSet, local))
		}
		load := join(pointer, with(opI64Load, 0, g.IntN(99)))
		compared := join(g.value(typeI64, 0), load, code{opI64Eq + byte(g.IntN(10)), opI64ExtendI32U})
		c = join(c, pointer, pick(g, load, compared, g.value(typeI64, 0), join(load, out(), g.refresh(), load)), with(opI32Store+1, 0, g.IntN(99)))
	}
	return c
}

// knownTest sets a local to a constant on one path, and then tests it.
func (g *generator) knownTest(depth int) code {
	local := g.local(typeI64)
	return join(g.value(typeI32, depth), code{opIf, 0x40}, i64(pick[int64](g, 0, 1, 1<<32)), with(opLocalSet, local), code{opElse, opEnd},
		with(opLocalGet, local), pick(g, code{opI32WrapI64}, code{opI64Eqz}), code{opIf, 0x40}, g.statement(0, false), code{opEnd})
}

// function has basic blocks as Go writes them: each jump sets local 0 and passes through a branch table. The last local
// counts the jumps, so that they end.
func (g *generator) function(signature byte) body {
	params := map[byte][]byte{typeGo: {typeI32}, typeThree: {typeI64, typeI32, typeI64}}[signature]
	g.locals = append(slices.Clone(params), typeI32, typeI32, typeI32, typeI64)
	for range g.IntN(14) {
		g.locals = append(g.locals, pick[byte](g, typeI32, typeI64, typeI64))
	}
	g.goLike = signature == typeGo
	c, blocks, fuel := g.refresh(), 1+g.IntN(5), len(g.locals)
	var table []int
	if g.goLike {
		c = join(c, code{opLoop, 0x40})
		for n := range blocks {
			c, table = join(c, code{opBlock, 0x40}), append(table, n)
		}
		c = join(c, with(opLocalGet, 0), with(opBrTable, append([]int{blocks - 1}, table...)...))
	}
	for n := range blocks {
		if g.goLike {
			c = join(c, code{opEnd})
		}
		for range g.IntN(4) {
			c = join(c, g.statement(g.IntN(5), true))
		}
		if g.goLike {
			c = join(c, with(opLocalGet, fuel), i32(1), code{opI32Clz + intAdd}, with(opLocalTee, fuel), i32(4), code{opI32Eq + 2},
				code{opIf, 0x40}, i32(g.IntN(blocks+1)), with(opLocalSet, 0), with(opBr, blocks-n), code{opEnd})
		}
	}
	if g.goLike {
		c = join(c, code{opEnd})
	}
	switch signature {
	case typeGo:
		// Go returns 1 if a callee has returned anything but 0, and has tail calls.
		c = join(c, code{opBlock, 0x40}, pick(g, i32(0), g.call(typeI32, 0)), with(opBrIf, 0),
			pick(g, i32(0), g.value(typeI32, 3), g.call(typeI32, 0)), code{opReturn, opEnd}, i32(pick(g, 1, 1, 2)))
	case typeThree:
		c = join(c, g.value(typeI64, 3), pick(g, nil, code{opReturn}))
	}
	return body{signature, append(slices.Clone(g.locals[len(params):]), typeI32), c}
}

func randomProgram(seed uint64) []byte {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), numerics: numerics()}
	var start code
	for n := range 4 {
		f := g.function(pick[byte](g, typeGo, typeGo, typeThree))
		if g.callees = append(g.callees, f); f.signature == typeGo {
			start = join(start, i32(0), with(opCall, n+1), widen(typeI32), out(), i32(g.IntN(4)), with(opCall, n+1), widen(typeI32), out())
		} else {
			start = join(start, i64(g.Int64()), i32(g.Int()), i64(-7), with(opCall, n+1), out())
		}
	}
	var bytes code // for loads and copies to find
	for at := 0; at < 512; at += 8 {
		bytes = join(bytes, i32(at), i64(int64(g.Uint64())), with(opI32Store+1, 0, 0))
	}
	return assemble(append(g.callees, body{typeStart, nil, join(bytes, start, with(opGlobalGet, 0), widen(typeI32), out())})...)
}

// Random programs do what they do in the oracle. For more: go test ./simtest/internal/guest/native -run Random -programs 100000
func TestRandomPrograms(t *testing.T) {
	soak.Slow(t)
	for seed := range *programs {
		if o := agree(t, fmt.Sprint("seed ", seed), randomProgram(seed)); o.trap != nil {
			t.Fatalf("seed %d: %v", seed, o.trap)
		}
	}
}
