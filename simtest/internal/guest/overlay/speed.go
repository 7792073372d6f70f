package overlay

import "strings"

// speedEdits shorten the paths of the runtime that are slow in WebAssembly. They change no result.
func speedEdits() []edit {
	const symbols, atomics = "runtime/symtab.go", "internal/runtime/atomic/atomic_wasm.go"
	all := []edit{
		replace(symbols, "idx := ffb.idx + uint32(ffb.subbuckets[i])", "_, _ = ffb, i; idx := simFuncIndex(datap.ftab, pcOff)"),
		after(symbols, "\tval := int32(-1)", "; p, pc, val = simSkipValues(p, pc, targetpc); prevpc = pc").in("pcvalue"),
		replace("runtime/proc.go", "!= uintptr(startingStackSize)", "> simMaxKeptStack").in("gfput"),
		replace("runtime/proc.go", "!= uintptr(startingStackSize)", "> simMaxKeptStack").in("gfget"),
	}
	// With one thread and no signals, the runtime's atomic operations can be inlined. Casp1 is not, since
	// its write barrier is forbidden in some callers.
	for prefix := range strings.FieldsSeq("Load Store Xadd Xchg And Or Cas( Cas64 Casint Casuintptr CasRel") {
		all = append(all, replaceAll(atomics, "//go:noinline\nfunc "+prefix, "//\nfunc "+prefix))
	}
	return all
}
