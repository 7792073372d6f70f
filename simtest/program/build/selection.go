package build

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"

	"simulacrum/simtest/internal/guest"
)

// selection is one way to compile a package: its files, and why they are not those of Linux.
type selection struct {
	files   fileSet
	reasons []string
	kind    guest.SubstituteKind
}

// replacing returns the selection with other files, for a further reason.
func (s selection) replacing(files fileSet, reason string, kind guest.SubstituteKind) selection {
	if !slices.Contains(s.reasons, reason) {
		s.reasons = append(slices.Clip(s.reasons), reason)
	}
	return selection{files: files, reasons: s.reasons, kind: max(s.kind, kind)}
}

// unit is a package, or its test files. It is compiled from the first selection that compiles.
type unit struct {
	listed listed // as go list first described it
	path   string
	dir    string // from which it is compiled
	tests  bool

	all, deployed, wasi fileSet
	// selections begins with the current one.
	selections []selection
	// refusal is the compiler's first error in the unit's files.
	refusal string
	overlay map[string]string // of the current selection; nil: it is not written yet
}

func (u *unit) current() selection { return u.selections[0] }

func (u *unit) canAdvance() bool { return len(u.selections) > 1 }

// advance moves on to the next selection.
func (u *unit) advance() {
	u.selections = u.selections[1:]
	u.overlay = nil
}

// doesNotCompile is the reason of the selections that follow those with the code for Linux.
const doesNotCompile = "it does not compile for the simulator"

// plan lists the selections, from the closest to Linux to the farthest. missingCalls returns the system
// calls that a file needs and the simulator lacks.
func (u *unit) plan(tags fileTags, missingCalls func(*goFile) []string) {
	u.deployed = u.all.on(deployedPlatform(), tags)
	linux := selection{files: u.deployed}
	if slices.Equal(u.deployed, u.wasi) {
		u.selections = []selection{linux}
		return
	}
	if pure := u.all.on(serverPlatform, tags); !slices.Equal(pure, u.deployed) {
		linux = linux.replacing(pure, "cgo", kindOf(u.deployed.without(pure), guest.SubstituteComputes))
	}
	generic, portable := u.all.on(genericLinux, tags), u.all.on(portableLinux, tags)
	inGo := linux.withoutAssembly(generic)
	for _, s := range []selection{
		inGo.withoutMissingCalls(u.wasi, missingCalls),
		inGo,
		linux.withoutAssembly(portable),
		linux.replacing(portable, doesNotCompile, guest.SubstituteActs),
		linux.replacing(u.wasi, doesNotCompile, guest.SubstituteActs),
	} {
		if !slices.ContainsFunc(u.selections, func(o selection) bool { return slices.Equal(o.files, s.files) }) {
			u.selections = append(u.selections, s)
		}
	}
}

// kindOf returns the kind of a substitute for some files, given the least that it can be.
func kindOf(replaced fileSet, least guest.SubstituteKind) guest.SubstituteKind {
	if slices.ContainsFunc(replaced, func(f *goFile) bool { return f.callsC() || f.protectsData() || f.movesData() }) {
		return guest.SubstituteActs
	}
	return least
}

// exchange is a group of files that can only be replaced together, with their replacements.
type exchange struct{ out, in fileSet }

// exchanges splits the difference between two versions of a package into independent parts. So
// crc_amd64.go can give way to crc_generic.go while sync_linux_amd64.go stays.
func exchanges(from, to fileSet) (all []exchange) {
	rest := from.without(to).with(to.without(from))
	for len(rest) > 0 {
		group := fileSet{rest[0]}
		for i := 0; i < len(group); i++ {
			related := rest.without(group).where(func(f *goFile) bool { return f.refersTo(group[i]) || group[i].refersTo(f) })
			group = append(group, related...)
		}
		rest = rest.without(group)
		all = append(all, exchange{out: group.without(to), in: group.without(from)})
	}
	return all
}

// keepsExports reports whether importers find the same package-level names after the exchange.
func (x exchange) keepsExports() bool {
	for _, f := range x.out {
		for name := range f.syntax().declared {
			if ast.IsExported(name) && !strings.Contains(name, ".") && !x.in.declares(name) {
				return false
			}
		}
	}
	return true
}

// withoutAssembly replaces the files that need assembly by those of another processor.
func (s selection) withoutAssembly(other fileSet) selection {
	if !slices.ContainsFunc(s.files.without(other), (*goFile).needsAssembly) {
		return s
	}
	for _, x := range exchanges(s.files, other) {
		// A file without a counterpart may install the portable functions in its initializer.
		if len(x.out) == 0 || slices.ContainsFunc(x.out, (*goFile).needsAssembly) {
			s = s.replacing(s.files.without(x.out).with(x.in), "assembly", kindOf(x.out, guest.SubstituteComputes))
		}
	}
	return s
}

// withoutMissingCalls replaces the files that need a call which is not simulated, if the package has
// others. Files that sync or lock stay, since they are what a test of storage is about. If they
// make the call, the verdict names it.
func (s selection) withoutMissingCalls(other fileSet, missingCalls func(*goFile) []string) selection {
	for _, x := range exchanges(s.files, other) {
		if len(x.in) == 0 || !x.keepsExports() || slices.ContainsFunc(x.out, (*goFile).protectsData) {
			continue
		}
		var calls []string
		for _, f := range x.out {
			calls = append(calls, missingCalls(f)...)
		}
		if len(calls) == 0 {
			continue
		}
		kind := kindOf(x.out, guest.SubstituteInspects)
		if slices.ContainsFunc(calls, func(call string) bool { return !inspectingCall.MatchString(call) }) {
			kind = guest.SubstituteActs
		}
		s = s.replacing(s.files.without(x.out).with(x.in), calls[0]+" is not simulated", kind)
	}
	return s
}

// maxNamedFiles is how many of its replaced files the line on a package names.
const maxNamedFiles = 3

// difference describes how the unit differs from its version for Linux, or returns "".
func (u *unit) difference() string {
	s := u.current()
	if slices.Equal(s.files, u.deployed) {
		return ""
	}
	names := u.deployed.without(s.files).names()
	if len(names) == 0 {
		names = []string{"its code for Linux"}
	} else if len(names) > maxNamedFiles {
		names = append(names[:maxNamedFiles], "...")
	}
	return fmt.Sprintf("%s has portable code in place of %s (%s)", u.path, strings.Join(names, ", "), strings.Join(s.reasons, "; "))
}
