//go:build linux && amd64

package native

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func start(c ...code) []byte { return assemble(body{typeStart, nil, join(c...)}) }

func copying(to, from, size int) code {
	return join(i32(to), i32(from), with(opMemorySize, 0), i32(size-1), code{opI32Clz + intAdd, opPrefix, 10, 0, 0}) // the size is no constant
}

func filling(to, size int) code { return join(i32(to), i32(0x1ab), i32(size), code{opPrefix, 11, 0}) }

// Copies and fills of each size at which the routines change their ways, apart and overlapping in both directions.
func TestBulk(t *testing.T) {
	var pattern code
	for at := 0; at < 8192; at += 8 {
		pattern = append(pattern, join(i32(at), i64(int64(at+1)*0x1e37_79b9_7f4a_7c15), with(opI32Store+1, 0, 0))...)
	}
	for _, size := range []int{0, 1, 2, 3, 4, 7, 8, 15, 16, 17, 32, 33, 63, 64, 65, 97, 2047, 2048, 2049} {
		var c code
		for n, distance := range []int{-2100, -33, -1, 0, 1, 17, 33, 2100} {
			at := 8192 + 6500*n
			c = join(c, copying(at, 0, 6500), copying(at+2200+distance, at+2200, size))
		}
		agree(t, fmt.Sprint("size ", size), start(pattern, c, filling(3, size)))
	}
}

// A value that waits on the stack is that of its variable when it was read.
func TestWaitingOperand(t *testing.T) {
	agree(t, "a local that changes", assemble(body{typeStart, []byte{typeI64}, join(i64(5), with(opLocalSet, 0),
		with(opLocalGet, 0), with(opLocalGet, 0), i64(1), code{opI64Clz + intAdd}, with(opLocalSet, 0), out())}))
}

// The copy of the stack pointer stays apart from it, if the function lets the two differ in any way.
func TestStaleStackCopy(t *testing.T) {
	refresh := join(with(opGlobalGet, 0), with(opLocalSet, 1))
	moves := body{typeStart, nil, join(i32(40), with(opGlobalSet, 0))}
	for n, change := range []code{with(opCall, 1), moves.code, join(i32(3), with(opLocalSet, 1)), join(i32(3), with(opLocalTee, 1), code{opDrop})} {
		agree(t, fmt.Sprint("change ", n), assemble(moves, body{typeStart, []byte{typeI32, typeI32},
			join(refresh, change, with(opLocalGet, 1), with(opGlobalGet, 0), code{opI32Clz + intSub}, widen(typeI32), with(opGlobalSet, 1))},
			body{typeStart, nil, join(with(opCall, 2), with(opGlobalGet, 1), out())}))
	}
}

func TestTraps(t *testing.T) {
	through := func(index int) code { return join(i32(0), i32(index), with(opCallIndirect, 0, 0), code{opDrop}) }
	for _, c := range []struct {
		code code
		want trap
	}{
		{code{opUnreachable}, trapUnreachable},
		{with(opCall, 1), trapStack},
		{through(0), trapTable}, // it is empty
		{through(1), trapTable}, // the function has another type
		{through(2), trapTable},
		{through(-1), trapTable},
		{copying(pageSize-1, 0, 2), trapMemory},
		{copying(0, pageSize-1, 2), trapMemory},
		{copying(8, 8, -1), trapMemory},
		{filling(pageSize-1, 2), trapMemory},
		{join(i64(1), i64(0), code{opI64Clz + intRemU, opDrop}), trapDivision},
		{join(i32(-1<<31), i32(-1), code{opI32Clz + intDivS, opDrop}), trapOverflow},
	} {
		if got := run(t, start(c.code)).trap; got != c.want {
			t.Errorf("%x: %v, not %v", c.code, got, c.want)
		}
	}
}

// Memory grows in place up to 4 GiB, and not beyond.
func TestGrow(t *testing.T) {
	grow := func(pages int) code { return join(i32(pages), with(opMemoryGrow, 0), widen(typeI32), out()) }
	agree(t, "growth", start(grow(0), grow(2), grow(maxPages-2), grow(-1), filling(3*pageSize-9, 9), with(opMemorySize, 0), widen(typeI32), out()))
}

// The farthest address with the largest offset is inside the instance, and another place than any before it.
func TestFarAccess(t *testing.T) {
	store, load := byte(opI32Store+1), byte(opI32Load+1)
	got := run(t, start(
		i32(-1), i64(7), with(store, 0, maxOffset-1), i32(-1), with(load, 0, maxOffset-1), out(),
		i32(8), i64(9), with(store, 0, 1<<31), i32(1<<31), with(load, 0, 8), out(),
		i32(-2), with(load, 0, 0), out()))
	if got.trap != nil || !slices.Equal(got.numbers, []uint64{7, 9, 0}) {
		t.Error(got.numbers, got.trap)
	}
}

// A host that returns false ends the run.
func TestHostEnds(t *testing.T) {
	p, err := Compile(start(i64(1), out(), code{opUnreachable}))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if want := []Import{{"host", "out", "I", ""}}; !slices.Equal(p.Imports(), want) {
		t.Errorf("the imports are %v", p.Imports())
	}
	i, err := p.NewInstance()
	if err != nil {
		t.Fatal(err)
	}
	defer i.Close()
	if err := i.Run(func(int, []uint64) bool { return false }); err != nil {
		t.Error(err)
	}
}

func TestRefusals(t *testing.T) {
	for name, module := range map[string][]byte{
		"nothing":           nil,
		"data":              join(start(), code{11, 1, 0}),
		"a vector":          start(code{0xfd, 0}),
		"no operand":        start(code{opDrop}),
		"one left":          start(i32(1)),
		"no such local":     start(with(opLocalGet, 0), code{opDrop}),
		"no such block":     start(with(opBr, 1)),
		"no such function":  start(with(opCall, 2)),
		"too many operands": start(slices.Repeat(code{opBlock, typeI32, opUnreachable, opEnd}, maxHeight+1), code{opUnreachable}),
		"too many locals":   assemble(body{typeStart, slices.Repeat([]byte{typeI32}, maxLocals+1), nil}),
	} {
		if p, err := Compile(module); err == nil {
			p.Close()
			t.Errorf("a module with %s is compiled", name)
		}
	}
}

// FuzzCompile sees that a damaged module is refused or translated, and never makes the translator panic.
func FuzzCompile(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 0))
	for seed := range uint64(10) {
		whole := randomProgram(seed)
		for range 20 {
			damaged := slices.Clone(whole)
			damaged[rng.IntN(len(damaged))] = byte(rng.Uint32())
			f.Add(damaged)
		}
	}
	f.Fuzz(func(_ *testing.T, module []byte) {
		if p, err := Compile(module); err == nil {
			p.Close()
		}
	})
}

// A run leaves nothing to the next: no global, no size, and no store within or beyond its memory.
func TestReset(t *testing.T) {
	const replaced = 100
	c := join(with(opMemorySize, 0), widen(typeI32), out(), with(opGlobalGet, 1), out(), i64(7), with(opGlobalSet, 1),
		i32(2*maxKept/pageSize), with(opMemoryGrow, 0), code{opDrop})
	for _, at := range []int{replaced, 2*pageSize - 8, maxKept + 2*pageSize, 1 << 30} {
		c = join(c, i32(at), with(opI32Load+1, 0, 0), out(), i32(at), i64(-1), with(opI32Store+1, 0, 0))
	}
	p, err := Compile(start(c))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	i, err := p.NewInstance()
	if err != nil {
		t.Fatal(err)
	}
	defer i.Close()
	for round := range 3 {
		var got []uint64
		err := i.Run(func(_ int, args []uint64) bool {
			got = append(got, args[0])
			return true
		})
		if want := []uint64{1, 1<<64 - 1, 0, 0, 0, 0}; err != nil || !slices.Equal(got, want) {
			t.Fatalf("run %d reads %v, want %v; error %v", round, got, want, err)
		}
		if err := i.Reset(p, replaced); err != nil {
			t.Fatal(err)
		}
	}
	if i.Reset(&Program{}, 0) == nil {
		t.Error("the instance was reset for another program")
	}
}
