package guest

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/tetratelabs/wazero/api"
)

// SubstituteKind classifies the code that a Substitute replaces. It determines which failures the
// substitute can explain. Later kinds can explain more.
type SubstituteKind uint32

// Compiled programs pass these numbers to the host.
const (
	// SubstituteComputes replaces assembly or an allocator, and is written to give the same results.
	SubstituteComputes SubstituteKind = iota
	// SubstituteInspects replaces code that only looks at the machine or handles signals. Its caller
	// may fail, but it cannot lose data.
	SubstituteInspects
	// SubstituteActs replaces any other code.
	SubstituteActs
)

// Substitute is portable code that a package runs in place of its code for Linux.
type Substitute struct {
	// Text names the package, the files that it lacks, and the reason.
	Text string
	Kind SubstituteKind
	Test string // the Go test that started the goroutine, or ""
	// Function is the portable function that runs, as a traceback names it. It is "" if the package only
	// announces at its initialization that it differs.
	Function string
	// InInitializer is set if the initializer of some package has called that function.
	InInitializer bool
}

// HandlesData reports whether the substitute can have touched the program's files or messages. An
// initializer has none yet: it sizes buffers, often for a feature that the program never uses.
func (s Substitute) HandlesData() bool { return s.Kind == SubstituteActs && !s.InInitializer }

// RecentSubstitute is a portable function that a goroutine has called within the last second, with no
// failed system call since. If that goroutine now fails, the function's result is the likely cause.
// Functions that only compute do not count, since they return what those for Linux would.
type RecentSubstitute struct {
	Substitute
	goroutine uint64
	at        time.Duration
}

// recentSubstituteAge is well above the longest pause of a goroutine.
const recentSubstituteAge = time.Second

// substituteCall is the host call that package build adds to the functions of a substitute.
const substituteCall = "substitute"

// maxSubstituteText limits the text that a program can put into a Substitute.
const maxSubstituteText = 1000

// initializerFrame matches the frames of the initializers of a package's variables and of its init functions.
var initializerFrame = regexp.MustCompile(`\.init(\.\d+)? `)

// substituteRan(*text, length, kind) reports a Substitute.
func substituteRan(g *guest, m api.Memory, a []uint64) errno {
	if g.cfg.Substitute == nil {
		return 0
	}
	s := Substitute{Text: string(view(m, a[0], min(a[1], maxSubstituteText))), Kind: SubstituteKind(a[2]), Test: g.runningTest()}
	stack := (&Control{guest: g}).Stack()
	if len(stack) > 0 {
		s.Function, _ = splitFrame(stack[0])
	}
	if strings.HasSuffix(s.Function, ".init") { // the compiler's initializer of variables
		s.Function = ""
	}
	if s.Function != "" && s.Kind != SubstituteComputes {
		_, goroutine := g.control.running()
		s.InInitializer = slices.ContainsFunc(stack, initializerFrame.MatchString)
		g.substitute = &RecentSubstitute{Substitute: s, goroutine: goroutine, at: g.env.Mono()}
	}
	g.cfg.Substitute(s)
	return 0
}

// recentSubstitute returns that of the running goroutine, or nil.
func (g *guest) recentSubstitute() *RecentSubstitute {
	s := g.substitute
	if s == nil || g.env.Mono()-s.at > recentSubstituteAge {
		return nil
	}
	if _, goroutine := g.control.running(); goroutine != s.goroutine {
		return nil
	}
	return s
}

// Test returns the Go test of the goroutine that is in a host call, or "".
func (c *Control) Test() string {
	if !c.attached() {
		return ""
	}
	return c.guest.runningTest()
}
