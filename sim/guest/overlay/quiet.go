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
	for pkg := range strings.FieldsSeq("fmt internal/runtime/maps internal/sync log log/slog os sync sync/atomic testing time") {
		text := fmt.Appendf(nil, "package %s\n\nimport _ \"unsafe\"\n", path.Base(pkg))
		for hook := range strings.FieldsSeq("simPoint simStepDone simMute simUnmute simBeginOutput simEndOutput") {
			text = fmt.Appendf(text, "\n//go:linkname %[1]s runtime.%[1]s\nfunc %[1]s()\n", hook)
		}
		files[pkg+"/sim_hooks_wasip1.go"] = text
	}
	return files
}

// prependAll returns edits that start several functions of a file with the same statements.
func prependAll(file, statements string, signatures ...string) (all []edit) {
	for _, signature := range signatures {
		all = append(all, prepend(file, signature, statements))
	}
	return all
}

// outputEdits keep printing and logging from affecting the schedule.
func outputEdits() []edit {
	return slices.Concat(
		prependAll("fmt/print.go", asOutput, "Sprintf(format string, a ...any) string", "Sprint(a ...any) string", "Sprintln(a ...any) string"),
		prependAll("fmt/print.go", "if simIsStandardStream(w) { "+asOutput+" }",
			"Fprintf(w io.Writer, format string, a ...any) (n int, err error)",
			"Fprint(w io.Writer, a ...any) (n int, err error)", "Fprintln(w io.Writer, a ...any) (n int, err error)"),
		prependAll("log/slog/logger.go", asOutput,
			"(l *Logger) log(ctx context.Context, level Level, msg string, args ...any)",
			"(l *Logger) logAttrs(ctx context.Context, level Level, msg string, attrs ...Attr)"),
		prependAll("testing/testing.go", asOutput,
			"(c *common) log(s string)", "(c *common) Helper()", "(c *common) Output() io.Writer", "(c *common) Attr(key, value string)",
			"(o *outputWriter) Write(p []byte) (int, error)", "(p *chattyPrinter) Updatef(testName, format string, args ...any)"),
		[]edit{
			prepend("os/file.go", "(f *File) Write(b []byte) (n int, err error)", "if f != nil && f.stdoutOrErr { "+asOutput+" }"),
			prepend("log/log.go", "(l *Logger) output(pc uintptr, calldepth int, appendOutput func([]byte) []byte) error", asOutput),
			after("log/slog/logger.go", "func Default() *Logger { ", muted+"; "),
			{"testing/testing.go", "\tmu          sync.RWMutex ", "\tmu simMutex "},
			prepend("testing/testing.go", "(t *T) report()", muted),
			prepend("testing/fuzz.go", "(f *F) report()", muted),
			prepend("testing/newcover.go", "coverReport()", muted),
			{"runtime/os_wasip1.go", "\tif fd_write(int32(fd), unsafe.Pointer(&iov), 1, &nwritten) != 0 {",
				"\tsimMute(); e := fd_write(int32(fd), unsafe.Pointer(&iov), 1, &nwritten); simUnmute(); if e != 0 {"},
		},
	)
}

// sideEffectEdits hide from the scheduler what output changes indirectly: the imported packages, the
// first use of shared state, conversions to interfaces, and addresses.
func sideEffectEdits() []edit {
	const trie = "(ht *HashTrieMap[K, V]) "
	all := []edit{
		{"runtime/proc.go", "(unsafe.Pointer(&p))\n\t\t\tf()\n", "(unsafe.Pointer(&p))\n\t\t\tsimInitialize(f)\n"},
		{"time/zoneinfo.go", "localOnce.Do(initLocal)", "simMute(); localOnce.Do(initLocal); simUnmute()"},
		prepend("sync/pool.go", "(p *Pool) pinSlow() (*poolLocal, int)", muted),
		{"runtime/iface.go", allocation, "simAllocateQuietly("},
	}
	// An operation of a sync.Map is one step. Its atomic operations depend on the hash of the key,
	// which is often an address.
	return append(all, prependAll("internal/sync/hashtriemap.go", "simPoint(); "+muted,
		trie+"Load(key K) (value V, ok bool)", trie+"LoadOrStore(key K, value V) (result V, loaded bool)",
		trie+"Swap(key K, new V) (previous V, loaded bool)", trie+"CompareAndSwap(key K, old, new V) (swapped bool)",
		trie+"LoadAndDelete(key K) (value V, loaded bool)", trie+"CompareAndDelete(key K, old V) (deleted bool)")...)
}

// collectorEdits make a garbage collection one indivisible action of the goroutine that starts it.
func collectorEdits() []edit {
	const bypass = "if gp.sim.collector { simCollectors.pushBack(gp); return }"
	return []edit{
		before("runtime/mgc.go", "\t// Pick up the remaining unswept", "\tdefer simEndCollection(simBeginCollection())\n"),
		{"runtime/mgc.go", "\t\tschedEnableUser(false)\n", "\n"},
		{"runtime/mgc.go", "\tif mode != gcBackgroundMode {\n\t\tGosched()\n", "\tfor gcphase != _GCoff {\n\t\tGosched()\n"},
		prepend("runtime/proc.go", "runqput(pp *p, gp *g, next bool)", bypass+"; simReadied(gp)"),
		prepend("runtime/proc.go", "globrunqput(gp *g)", bypass),
		before("runtime/proc.go", "\tif pp.runSafePointFn != 0 {\n\t\trunSafePointFn()\n\t}\n\n", "\tif gp := simNextCollector(pp); gp != nil { return gp, true, false }\n"),
		{"runtime/proc.go", "\tif netpollinited() {\n\t\tlist, delta := netpoll(0) // non-blocking\n", "\tif false {\n\t\tlist, delta := netpoll(0)\n"},
		// WebAssembly cannot return memory, so the scavenger would only set timers.
		prepend("runtime/mgcscavenge.go", "(s *scavengerState) wake()", "return"),
	}
}
