//go:build linux && amd64

package native

import (
	"fmt"
	"slices"
	"testing"
)

// propagating calls a function as Go does: it returns 1 unless the result is 0.
func propagating(callee int) body {
	return body{typeGo, nil, join(code{opBlock, 0x40}, i32(0), with(opCall, callee), with(opBrIf, 0), i64(7), out(), i32(0), code{opReturn, opEnd}, i32(1))}
}

func tailCalling(callee int) body { return body{typeGo, nil, join(i32(0), with(opCall, callee))} }

func TestUnwinding(t *testing.T) {
	for _, result := range []int{0, 1, 5} {
		var calls code
		for callee := 1; callee <= 4; callee++ {
			calls = join(calls, i32(0), with(opCall, callee), widen(typeI32), out())
		}
		agree(t, fmt.Sprint("result ", result), assemble(body{typeGo, nil, i32(result)}, tailCalling(1), propagating(2), propagating(3), body{typeStart, nil, calls}))
	}
}

// The only call of a later function in this cycle does not itself grow the stack.
func TestRecursionThroughTailCallTraps(t *testing.T) {
	module := assemble(tailCalling(2), propagating(1), body{typeStart, nil, join(i32(0), with(opCall, 1), code{opDrop})})
	if got := run(t, module).trap; got != trapStack {
		t.Error(got)
	}
}

// The distances pass the limits of a short branch in both directions.
func TestBranchDistances(t *testing.T) {
	var c code
	for size := range 120 {
		step := func(by int) code {
			return join(with(opLocalGet, 1), i32(by), code{opI32Clz + intAdd}, with(opLocalSet, 1), with(opLocalGet, 0), code{opDrop})
		}
		filler := join(slices.Repeat(step(1), 10+size/4), slices.Repeat(step(1000), size%4))
		c = join(c, code{opBlock, 0x40}, with(opGlobalGet, 2), with(opBrIf, 0), filler, code{opEnd},
			code{opLoop, 0x40}, filler, with(opLocalGet, 0), code{opI32Eqz}, with(opLocalTee, 0), with(opBrIf, 0), code{opEnd})
	}
	agree(t, "branches", assemble(body{typeStart, []byte{typeI32, typeI32}, join(c, with(opLocalGet, 1), widen(typeI32), out())}))
}

func TestMute(t *testing.T) {
	var c code
	for _, number := range []int{9, 9, 10, 9, 11, 9} {
		c = join(c, code{opBlock, 0x40}, with(opBr, 0), code{opEnd}, i32(0), i32(number), with(opCall, 0), code{opDrop})
	}
	p, err := Compile(assembleWith(typeNotify, body{typeStart, nil, c}))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	i, err := p.NewInstance()
	if err != nil {
		t.Fatal(err)
	}
	defer i.Close()
	for range 2 {
		var got []uint64
		err := i.Run(func(_ int, args []uint64) bool {
			got = append(got, args[1])
			i.Mute(int(args[1]))
			if args[1] == 11 {
				i.UnmuteAll()
			}
			return true
		})
		if err != nil || !slices.Equal(got, []uint64{9, 10, 11, 9}) {
			t.Fatal(got, err)
		}
		if err := i.Reset(p, 0); err != nil {
			t.Fatal(err)
		}
	}
}
