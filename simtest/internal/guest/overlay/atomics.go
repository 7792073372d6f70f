package overlay

import (
	"fmt"
	"strings"
)

// atomicFunc is a function of sync/atomic that is written in assembly.
type atomicFunc struct{ op, typ, signature, args string }

func atomicFuncs() []atomicFunc {
	all := []atomicFunc{{"Load", "Pointer", "(addr *unsafe.Pointer) (val unsafe.Pointer)", "addr"}}
	for _, typ := range []string{"Int32", "Uint32", "Int64", "Uint64", "Uintptr"} {
		for _, f := range []atomicFunc{
			{"Load", typ, "(addr *T) (val T)", "addr"},
			{"Store", typ, "(addr *T, val T)", "addr, val"},
			{"Swap", typ, "(addr *T, new T) (old T)", "addr, new"},
			{"CompareAndSwap", typ, "(addr *T, old, new T) (swapped bool)", "addr, old, new"},
			{"Add", typ, "(addr *T, delta T) (new T)", "addr, delta"},
			{"And", typ, "(addr *T, mask T) (old T)", "addr, mask"},
			{"Or", typ, "(addr *T, mask T) (old T)", "addr, mask"},
		} {
			f.signature = strings.ReplaceAll(f.signature, "T", strings.ToLower(typ))
			all = append(all, f)
		}
	}
	return all
}

// atomicEdits put a scheduling point before each atomic operation, and so before those of mutexes,
// wait groups and contexts.
func atomicEdits() (all []edit) {
	for _, f := range atomicFuncs() {
		if f.hasPoint() {
			all = append(all, f.wrap(f.wrapper())...)
		}
	}
	return all
}

// hasPoint reports whether goroutines may switch before the operation. The runtime calls those on
// uintptr between a write barrier and the store of the pointer.
func (f atomicFunc) hasPoint() bool { return f.typ != "Uintptr" }

func (f atomicFunc) name() string { return f.op + f.typ }

func (f atomicFunc) file() string {
	if strings.HasSuffix(f.typ, "64") {
		return "sync/atomic/doc_64.go"
	}
	return "sync/atomic/doc.go"
}

// call returns a call of the renamed assembly function.
func (f atomicFunc) call() string { return fmt.Sprintf("sim%s(%s)", f.name(), f.args) }

// wrapper returns a function that has a scheduling point before the operation. With one thread, plain
// statements are atomic. It is not inlined, since its callers would then be too large to inline.
func (f atomicFunc) wrapper() string {
	body := map[string]string{
		"Load":           "return *addr",
		"Store":          "*addr = val",
		"Swap":           "old = *addr; *addr = new; return old",
		"CompareAndSwap": "if *addr != old { return false }; *addr = new; return true",
		"Add":            "*addr += delta; return *addr",
		"And":            "old = *addr; *addr &= mask; return old",
		"Or":             "old = *addr; *addr |= mask; return old",
	}[f.op]
	return fmt.Sprintf("//go:noinline\nfunc %s%s { simPoint(); %s }\n", f.name(), f.signature, body)
}

// wrap renames the assembly function, so that a wrapper can take its name.
func (f atomicFunc) wrap(wrapper string) []edit {
	return []edit{
		replace("sync/atomic/asm.s", "TEXT ·"+f.name()+"(SB)", "TEXT ·sim"+f.name()+"(SB)"),
		rename(f.file(), f.name(), "sim"+f.name()),
		declare(f.file(), wrapper),
	}
}
