package overlay

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// Statements that keep the rest of a function from affecting the schedule: see
// std/runtime/sim_quiet_wasip1.go.txt.
const (
	muted    = "simMute(); defer simUnmute()"
	asOutput = "simBeginOutput(); defer simEndOutput()"
)

// hookFiles returns a file that declares the scheduler's functions for each package that calls them.
func hookFiles() map[string][]byte {
	files := map[string][]byte{}
	for pkg := range strings.FieldsSeq("fmt internal/runtime/maps internal/sync log log/slog net os sync sync/atomic testing time") {
		text := fmt.Appendf(nil, "package %s\n\nimport _ \"unsafe\"\n", path.Base(pkg))
		for hook := range strings.FieldsSeq("simPoint simStepDone simMute simUnmute simBeginOutput simEndOutput") {
			text = fmt.Appendf(text, "\n//go:linkname %[1]s runtime.%[1]s\nfunc %[1]s()\n", hook)
		}
		files[pkg+"/sim_hooks_wasip1.go"] = text
	}
	return files
}

// outputEdits keep printing and logging from affecting the schedule.
func outputEdits() []edit {
	return slices.Concat(
		prependAll("fmt/print.go", asOutput, "Sprintf", "Sprint", "Sprintln"),
		prependAll("fmt/print.go", "if simIsStandardStream(w) { "+asOutput+" }", "Fprintf", "Fprint", "Fprintln"),
		prependAll("log/slog/logger.go", asOutput, "Logger.log", "Logger.logAttrs"),
		prependAll("testing/testing.go", asOutput,
			"common.log", "common.Helper", "common.Output", "common.Attr", "outputWriter.Write", "chattyPrinter.Updatef"),
		[]edit{
			prepend("os/file.go", "File.Write", "if f != nil && f.stdoutOrErr { "+asOutput+" }"),
			prepend("log/log.go", "Logger.output", asOutput),
			prepend("log/slog/logger.go", "Default", muted),
			replace("testing/testing.go", "\tmu          sync.RWMutex ", "\tmu simMutex "),
			prepend("testing/testing.go", "T.report", muted),
			prepend("testing/fuzz.go", "F.report", muted),
			prepend("testing/newcover.go", "coverReport", muted),
			replace("runtime/os_wasip1.go", "\tif fd_write(int32(fd), unsafe.Pointer(&iov), 1, &nwritten) != 0 {",
				"\tsimMute(); e := fd_write(int32(fd), unsafe.Pointer(&iov), 1, &nwritten); simUnmute(); if e != 0 {"),
		},
	)
}

// sideEffectEdits hide from the scheduler what output changes indirectly: the imported packages, the
// first use of shared state, conversions to interfaces, and addresses.
func sideEffectEdits() []edit {
	all := []edit{
		replace("runtime/proc.go", "(unsafe.Pointer(&p))\n\t\t\tf()\n", "(unsafe.Pointer(&p))\n\t\t\tsimInitialize(f)\n"),
		replace("time/zoneinfo.go", "localOnce.Do(initLocal)", "simMute(); localOnce.Do(initLocal); simUnmute()"),
		prepend("sync/pool.go", "Pool.pinSlow", muted),
		replaceAll("runtime/iface.go", "mallocgc(", "simAllocateQuietly("),
	}
	// An operation of a sync.Map is one step. Its atomic operations depend on the hash of the key,
	// which is often an address.
	return append(all, prependAll("internal/sync/hashtriemap.go", "simPoint(); "+muted,
		"HashTrieMap.Load", "HashTrieMap.LoadOrStore", "HashTrieMap.Swap", "HashTrieMap.CompareAndSwap",
		"HashTrieMap.LoadAndDelete", "HashTrieMap.CompareAndDelete")...)
}

// collectorEdits make a garbage collection one indivisible action of the goroutine that starts it.
func collectorEdits() []edit {
	const bypass = "if gp.sim.collector { simCollectors.pushBack(gp); return }"
	return []edit{
		before("runtime/mgc.go", "\t// Pick up the remaining unswept", "\tdefer simEndCollection(simBeginCollection())\n"),
		replace("runtime/mgc.go", "\t\tschedEnableUser(false)\n", "\n"),
		replace("runtime/mgc.go", "\tif mode != gcBackgroundMode {\n\t\tGosched()\n", "\tfor gcphase != _GCoff {\n\t\tGosched()\n"),
		prepend("runtime/proc.go", "runqput", bypass+"; simReadied(gp)"),
		prepend("runtime/proc.go", "globrunqput", bypass),
		before("runtime/proc.go", "\tif pp.runSafePointFn != 0 {\n\t\trunSafePointFn()\n\t}\n\n", "\tif gp := simNextCollector(pp); gp != nil { return gp, true, false }\n"),
		replace("runtime/proc.go", "\tif netpollinited() {\n\t\tlist, delta := netpoll(0) // non-blocking\n", "\tif false {\n\t\tlist, delta := netpoll(0)\n"),
		// WebAssembly cannot return memory, so the scavenger would only set timers.
		prepend("runtime/mgcscavenge.go", "scavengerState.wake", "return"),
	}
}
