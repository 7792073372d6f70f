package crashcheck

import (
	"regexp"
	"strings"
	"time"

	"simulacrum/simtest/internal/guest"
)

// Target is the test binary of a package.
type Target struct {
	Program   *guest.Program
	Omissions []string // see build.Omissions
	Sources   *guest.Sources
	GuestEnv  []string // what only guests get
	Args, Env []string
	// Watch stops the host if a guest loops without any call, until end is called.
	Watch func(p *guest.Progress, name string) (end func())

	Dir        string // of the package on the host
	Tags       string
	Executable string    // the native binary; "": it is built
	Scratch    string    // keeps that binary for later calls; "": each call builds it
	OutDir     string    // gets the folder simulate-out
	Deadline   time.Time // zero: none
}

// runPattern returns the value of -run that selects one test.
func runPattern(test string) string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(test), "/", "$/^") + "$"
}

// userArgs returns the arguments that can change what a test does.
func (t *Target) userArgs() (args []string) {
	for _, arg := range t.Args {
		if !strings.HasPrefix(strings.TrimLeft(arg, "-"), "test.") || arg == "-test.short=true" {
			args = append(args, arg)
		}
	}
	return args
}

// args returns the arguments that run one test. With -test.v, t.Error prints at once.
func (t *Target) args(test string) []string {
	return append([]string{"-test.v", "-test.run=" + runPattern(test)}, t.userArgs()...)
}
