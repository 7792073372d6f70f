package guest

import (
	"bytes"
	"testing"
)

// idleModule has 16 MiB of memory, a stack pointer, and a function _start that does nothing.
const idleModule = "\x00asm\x01\x00\x00\x00" +
	"\x01\x09\x02\x60\x01\x7f\x01\x7f\x60\x00\x00" + // types
	"\x03\x02\x01\x01" + // functions
	"\x05\x04\x01\x00\x80\x02" + // memory
	"\x06\x06\x01\x7f\x01\x41\x00\x0b" + // globals
	"\x07\x0a\x01\x06_start\x00\x00" + // exports
	"\x0a\x04\x01\x02\x00\x0b" // code

func TestRecycledInstanceEqualsNewOne(t *testing.T) {
	for name, size := range map[string]int{"small pages": 3*smallPage + 10, "huge pages": 5<<20 + 10} {
		t.Run(name, func(t *testing.T) {
			want := make([]byte, 20<<20) // stores beyond the memory's size do not trap
			copy(want, bytes.Repeat([]byte("image"), size/5))
			start, err := newImage(want[:size])
			if err != nil {
				t.Fatal(err)
			}
			defer start.close()
			compiled, err := compileNative([]byte(idleModule), start, "")
			if err != nil {
				t.Fatal(err)
			}
			defer compiled.close()
			e := compiled.(*nativeEngine)
			instance, err := e.acquire(nil)
			if err != nil {
				t.Fatal(err)
			}
			defer instance.Close()
			memory := instance.Memory()[:len(want)]
			for round := range 3 {
				if !bytes.Equal(memory, want) {
					t.Fatalf("the memory is wrong after %d uses", round)
				}
				memory[size]++
				for at := round; at < len(memory); at += 100_000 {
					memory[at]++
				}
				if err := e.recycle(instance); err != nil {
					t.Fatal(err)
				}
			}

			surplus := memory[5*hugePage:][:hugePage]
			surplus[0]++
			if err := clearHugePages(memory[4*hugePage:], 1); err != nil || isResident(surplus) || surplus[0] != 0 {
				t.Errorf("a page beyond the limit was kept: %v", err)
			}
		})
	}
}
