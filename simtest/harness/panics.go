package harness

import (
	"strings"

	"simulacrum/checker"
	"simulacrum/internal/base/modpath"
	"simulacrum/sim"
)

// internalCheck is the name of the verdict on panics of the simulator itself.
const internalCheck = "internal"

// judgePanics returns the verdict "panics" on the system under test, preceded by an internal error
// if the simulator itself panicked.
func judgePanics(findings []sim.Finding) []checker.Verdict {
	system := checker.Verdict{Check: "panics", Valid: checker.OK, Summary: "no simulated code panicked unexpectedly"}
	internal := checker.Verdict{Check: internalCheck, Valid: checker.OK}
	for _, f := range findings {
		v := &system
		if !f.Guest && raisedBySimulator(f.Stack) {
			v = &internal
		}
		if v.Valid == checker.OK {
			v.Valid, v.Summary, v.Event = checker.Violation, f.String(), f.Event
		}
		v.Details = append(v.Details, strings.Join(append([]string{f.String()}, f.Frames()...), "\n  "))
	}
	if internal.Valid != checker.OK {
		return []checker.Verdict{internal, system}
	}
	return []checker.Verdict{system}
}

// libraries are the standard library's top-level packages and the modules that the simulator
// calls. A panic in one of them is blamed on its caller. Go stacks do not tell the standard library
// from a module whose path has no dot, so its packages have to be listed.
const libraries = `archive bufio bytes cmp compress container context crypto database debug embed encoding errors
	expvar flag fmt go hash html image index internal io iter log maps math mime net os path plugin reflect regexp
	runtime slices sort strconv strings structs sync syscall testing text time unicode unique vendor weak
	github.com/anishathalye/porcupine github.com/cespare/xxhash github.com/cockroachdb/apd
	github.com/cockroachdb/pebble/v2/vfs github.com/google/uuid github.com/klauspost/compress
	github.com/tetratelabs/wazero github.com/tidwall/btree golang.org/x`

// systemsInModule are the packages of this module that are tested and not part of the simulator.
const systemsInModule = "db examples"

// raisedBySimulator reports whether the innermost frame of a panic that is not a library's belongs
// to the simulator. If a panic was recovered and raised again, the first one counts.
func raisedBySimulator(stack string) bool {
	at := strings.LastIndex(stack, "\npanic(")
	if at < 0 {
		return false // no panic: the kernel found that the system's events never let time advance
	}
	lines := strings.Split(stack[at+1:], "\n")
	for i := 2; i+1 < len(lines); i += 2 { // a function, then its file
		function, file := lines[i], lines[i+1]
		if rel, ours := modpath.Cut(function); ours {
			return !inPackages(rel, systemsInModule) && !strings.Contains(file, "_test.go:")
		}
		if !inPackages(function, libraries) {
			return false
		}
	}
	return true
}

// inPackages reports whether a function is in or below one of a space-separated list of packages.
func inPackages(function, packages string) bool {
	for p := range strings.FieldsSeq(packages) {
		rest, ok := strings.CutPrefix(function, p)
		// "go.etcd.io/raft" is not in the package go: no slash follows the dot after a package.
		name, _, _ := strings.Cut(rest, "(")
		if ok && (strings.HasPrefix(name, "/") || strings.HasPrefix(name, ".") && !strings.Contains(name, "/")) {
			return true
		}
	}
	return false
}
