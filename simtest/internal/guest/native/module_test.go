//go:build linux && amd64

package native

import (
	"bytes"
	stdcontext "context"
	"encoding/binary"
	"slices"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
)

// code is a piece of a module that a test writes.
type code = []byte

func join(parts ...code) code { return slices.Concat(parts...) }

func with(op byte, numbers ...int) code {
	c := code{op}
	for _, n := range numbers {
		c = binary.AppendUvarint(c, uint64(n))
	}
	return c
}

func sleb(c code, v int64) code {
	for ; v < -64 || v > 63; v >>= 7 {
		c = append(c, byte(v)|0x80)
	}
	return append(c, byte(v)&0x7f)
}

func i32(v int) code   { return sleb(code{opI32Const}, int64(int32(v))) }
func i64(v int64) code { return sleb(code{opI64Const}, v) }

func sized(c code) code { return join(with(0, len(c))[1:], c) }

func list(items ...code) code { return join(with(0, len(items))[1:], join(items...)) }

// Types of the modules of tests.
const (
	typeGo     = iota // (i32) i32
	typeStart         // ()
	typeOut           // (i64)
	typeThree         // (i64, i32, i64) i64
	typeNotify        // (i32, i32) i32
)

// assemble makes a module whose import is out: see assembleWith.
func assemble(functions ...body) []byte { return assembleWith(typeOut, functions...) }

// out is the call of the one import, which records a number.
func out() code { return with(opCall, 0) }

// body is a function. After its parameters it has locals of the types in locals.
type body struct {
	signature byte
	locals    []byte
	code      code
}

// assembleWith makes a module with one page of memory, whose last function is _start. Functions count from 1, and the table holds
// each at its own index. The globals are an i32, an i64 and an i32.
func assembleWith(imported byte, functions ...body) []byte {
	var signatures, bodies, elements []code
	for n, f := range functions {
		var locals []code
		for _, t := range f.locals {
			locals = append(locals, code{1, t})
		}
		signatures, elements = append(signatures, code{f.signature}), append(elements, with(0, n+1)[1:])
		bodies = append(bodies, sized(join(list(locals...), f.code, code{opEnd})))
	}
	section := func(id byte, items ...code) code { return join(code{id}, sized(list(items...))) }
	return join(code("\x00asm\x01\x00\x00\x00"),
		section(1, code{0x60, 1, typeI32, 1, typeI32}, code{0x60, 0, 0}, code{0x60, 1, typeI64, 0}, code{0x60, 3, typeI64, typeI32, typeI64, 1, typeI64},
			code{0x60, 2, typeI32, typeI32, 1, typeI32}),
		section(2, join(sized(code("host")), sized(code("out")), code{0, imported})),
		section(3, signatures...),
		section(4, join(code{0x70}, with(0, len(functions)+1))),
		section(5, code{0, 1}),
		section(6, code{typeI32, 1, opI32Const, 8, opEnd}, code{typeI64, 1, opI64Const, 0x7f, opEnd}, code{typeI32, 1, opI32Const, 0x7f, opEnd}),
		section(7, join(sized(code("_start")), with(0, len(functions)))),
		section(9, join(code{0}, i32(1), code{opEnd}, list(elements...))),
		section(10, bodies...))
}

// outcome is all that a module did.
type outcome struct {
	numbers []uint64
	memory  []byte
	trap    error
}

func run(t testing.TB, module []byte) (o outcome) {
	t.Helper()
	p, err := Compile(module)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	i, err := p.NewInstance()
	if err != nil {
		t.Fatal(err)
	}
	defer i.Close()
	o.trap = i.Run(func(_ int, args []uint64) bool {
		o.numbers = append(o.numbers, args[0])
		return true
	})
	o.memory = slices.Clone(i.Memory())
	return o
}

// oracle runs a module in wazero's interpreter, which also checks that it is valid.
func oracle(t testing.TB, module []byte) (o outcome) {
	t.Helper()
	ctx := stdcontext.Background()
	r := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigInterpreter())
	defer r.Close(ctx)
	record := api.GoFunc(func(_ stdcontext.Context, args []uint64) { o.numbers = append(o.numbers, args[0]) })
	if _, err := r.NewHostModuleBuilder("host").NewFunctionBuilder().WithGoFunction(record, []api.ValueType{typeI64}, nil).Export("out").Instantiate(ctx); err != nil {
		t.Fatal(err)
	}
	m, err := r.InstantiateWithConfig(ctx, module, wazero.NewModuleConfig().WithStartFunctions())
	if err != nil {
		t.Fatal(err)
	}
	_, o.trap = m.ExportedFunction("_start").Call(ctx)
	memory, _ := m.Memory().Read(0, m.Memory().Size())
	o.memory = slices.Clone(memory)
	return o
}

// agree fails unless a module does what it does in the oracle.
func agree(t testing.TB, what string, module []byte) outcome {
	t.Helper()
	want, got := oracle(t, module), run(t, module)
	for n := range min(len(want.numbers), len(got.numbers)) {
		if got.numbers[n] != want.numbers[n] {
			t.Fatalf("%s: number %d is %#x, not %#x", what, n, got.numbers[n], want.numbers[n])
		}
	}
	if len(got.numbers) != len(want.numbers) || (got.trap == nil) != (want.trap == nil) {
		t.Fatalf("%s: %d numbers and %v, not %d and %v", what, len(got.numbers), got.trap, len(want.numbers), want.trap)
	}
	if !bytes.Equal(got.memory, want.memory) {
		t.Fatalf("%s: the memory differs", what)
	}
	return got
}
