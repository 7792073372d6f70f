package overlay

import (
	"fmt"
	"maps"
	"strings"
)

// StandardWithRace is Standard for a program that is built with the race detector.
func StandardWithRace(version string, read func(name string) ([]byte, error)) (map[string][]byte, error) {
	files, err := Standard(version, read)
	if err != nil {
		return nil, err
	}
	more, err := below("race")
	if err != nil {
		return nil, err
	}
	maps.Copy(files, more)
	return apply(raceEdits(), files, version, read)
}

// raceEdits add the annotations that Go has only on systems with ThreadSanitizer. They apply after
// the other edits.
func raceEdits() []edit {
	all := []edit{
		replace("runtime/proc.go", "racegostart(callerpc)", "simRaceGo(newg.goid, callerpc)"),
		after("runtime/proc.go", "simSpawning();", " simRaceEnterSync(sys.GetCallerPC(), sys.GetCallerSP());").in("newproc"),
		replace("runtime/malloc.go", `throw("too many address space collisions for -race mode")`, ""),
		// The exit is the one host call that does not empty the log.
		after("runtime/proc.go", "\trunExitHooks(exitCode)\n", "\tsimRaceFlush()\n"),
		// Package testing writes done without a lock, so that a late call of Log is a race. Its next
		// lock would order the two, so other goroutines run first.
		after("testing/testing.go", "\t\tt.done = true", "; runtime.Gosched()"),
		replace("sync/atomic/asm.s", "//go:build !race\n", ""),
		after("sync/atomic/doc_64.go", "package atomic\n", "import \"unsafe\"\n"),
	}
	for _, name := range []string{"Read", "Write", "Pread", "Pwrite"} {
		all = append(all, rename("syscall/fs_wasip1.go", name, "simUnchecked"+name))
	}
	// The wrappers of these have a directive of their own, and the compiler refuses a second one.
	for _, name := range []string{"SwapUintptr", "CompareAndSwapUintptr", "StoreUintptr"} {
		all = append(all, replace("sync/atomic/doc.go", "//go:linknamestd "+name+"\n", "\n"))
	}
	for _, f := range atomicFuncs() {
		if f.hasPoint() {
			all = append(all, replace(f.file(), f.wrapper(), f.raceWrapper()))
		} else {
			all = append(all, f.wrap(f.raceWrapper())...)
		}
	}
	return all
}

// raceWrapper returns a wrapper that also logs the operation. No goroutine can run between the two.
func (f atomicFunc) raceWrapper() string {
	directive, point := "//go:linkname "+f.name()+"\n//go:nosplit\n", "" // the runtime calls it
	if f.hasPoint() {
		directive, point = "", "simPoint(); "
	}
	call, loaded, stored, result := "r := "+f.call(), "true", "true", "r"
	switch f.op {
	case "Load":
		stored = "false"
	case "Store":
		call, loaded, result = f.call(), "false", ""
	case "CompareAndSwap":
		stored = "r"
	}
	return fmt.Sprintf("%sfunc %s%s { %s%s; simRaceAtomic(unsafe.Pointer(addr), unsafe.Sizeof(*addr), %s, %s); return %s }\n",
		directive, f.name(), f.signature, point, call, loaded, stored, result)
}

// RaceCompiler returns the files below GOROOT/src that turn cmd/compile into a program for go build
// -toolexec, which accepts -race for WebAssembly. The instrumentation itself is portable.
func RaceCompiler(version string, read func(name string) ([]byte, error)) (map[string][]byte, error) {
	files, err := below("compiler")
	if err != nil {
		return nil, err
	}
	// The rewrite rules of other processors are most of the compiler's source, and slow to build.
	for arch := range strings.FieldsSeq("386 AMD64 ARM ARM64 LOONG64 MIPS MIPS64 PPC64 RISCV64 S390X") {
		files["cmd/compile/internal/ssa/rewrite"+arch+".go"] = fmt.Appendf(nil,
			"package ssa\n\nvar rewriteValue%[1]s valueRewriter\nvar rewriteBlock%[1]s blockRewriter\n", arch)
	}
	check := replace("cmd/compile/internal/base/flag.go", "Flag.Race && !platform.RaceDetectorSupported(buildcfg.GOOS, buildcfg.GOARCH)", "false")
	return apply([]edit{check}, files, version, read)
}
