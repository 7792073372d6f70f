package spec

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/nemesis"
)

// Origin is the table [origin] of a stored run: the build that made it, and how it ended. It never
// changes a run.
type Origin struct {
	Build   Build  `toml:"build" json:"build"`
	Outcome string `toml:"outcome" json:"outcome"`
	// Check is the first check that accounts for a violation, and Reason the start of its summary.
	Check  string `toml:"check,omitempty" json:"check,omitempty"`
	Reason string `toml:"reason,omitempty" json:"reason,omitempty"`
	// Signatures describe the violations that account for the outcome, without what varies between runs.
	// A kept file may add other violations with the same cause.
	Signatures []string `toml:"signatures,omitempty" json:"signatures,omitempty"`
	Trace      string   `toml:"trace" json:"trace"`
	// Flags are those of the command that changed the run, such as "-fork=100:2".
	Flags []string `toml:"flags,omitempty" json:"flags,omitempty"`
	// Scripts is the folder from which the scenario's scripts were copied, and ScriptsHash a hash of the
	// copies. A relative folder starts at that of the file.
	Scripts     string `toml:"scripts,omitempty" json:"-"`
	ScriptsHash string `toml:"scripts-hash,omitempty" json:"-"`
	// Aimed has the faults before a violation, with roles and probes in place of nodes and times.
	Aimed []string `toml:"aimed,omitempty" json:"-"`
	// Guide has the rarest probes before a violation.
	Guide []string `toml:"guide,omitempty" json:"-"`
	// Rate is set in a file that the subcommand keep has written.
	Rate *Rate `toml:"rate,omitempty" json:"rate,omitempty"`
	// Pace is that of a kept scenario with the failing build, or nil if it answered no request.
	Pace *Pace `toml:"pace,omitempty" json:"-"`
	// Original is the user's test from which the run derives. Earlier releases did not record it.
	Original *Original `toml:"original,omitempty" json:"-"`
}

// Original names a test as the user ran it, before any draw or reduction.
type Original struct {
	// Scenario is a name, a file, or the package of Go tests. Plan is the file of -plan. A relative file
	// starts at the folder of the stored one.
	Scenario string `toml:"scenario"`
	Plan     string `toml:"plan,omitempty"`
	// Flags are those of the command that apply to every seed.
	Flags []string `toml:"flags,omitempty"`
	// Search is set if -search added faults to the run.
	Search bool `toml:"search,omitempty"`
	// Rate and Pinned are set in a kept file. Pinned has the keys in which that file differed from the
	// original, each with a hash of the original's value.
	Rate   *Rate             `toml:"rate,omitempty"`
	Pinned map[string]string `toml:"pinned,omitempty"`
}

// Pace states how quickly a system serves its clients without faults.
type Pace struct {
	// Ready is the time of the first answer, and Interval the mean time between later ones.
	Ready    Duration `toml:"ready"`
	Interval Duration `toml:"interval"`
}

// Build identifies the code of a run. A field is empty if it is unknown.
type Build struct {
	// Commit is that of the guests' source, or else of the executable.
	Commit     string   `toml:"commit,omitempty" json:"commit,omitempty"`
	Modified   bool     `toml:"modified,omitempty" json:"modified,omitempty"` // there were local changes
	Executable string   `toml:"executable,omitempty" json:"executable,omitempty"`
	Guests     []string `toml:"guests,omitempty" json:"guests,omitempty"`
	// Toolchain is the version of Go that compiled the executable. GuestToolchains has one for each
	// of Guests. A guest's schedule depends on it, since the standard library is part of the guest.
	Toolchain       string   `toml:"toolchain,omitempty" json:"toolchain,omitempty"`
	GuestToolchains []string `toml:"guest-toolchains,omitempty" json:"guest_toolchains,omitempty"`
}

// String returns the hashes, the commit, and the toolchains.
func (b Build) String() string {
	if b.Executable == "" {
		return "unknown"
	}
	text := strings.Join(append([]string{b.Executable}, b.Guests...), "+")
	switch {
	case b.Commit != "" && b.Modified:
		text += " (commit " + b.Commit + " with local changes)"
	case b.Commit != "":
		text += " (commit " + b.Commit + ")"
	}
	if b.Toolchain != "" {
		text += " with " + strings.Join(slices.Compact(append([]string{b.Toolchain}, b.GuestToolchains...)), "+")
	}
	return text
}

// Rate states how often a scenario failed with the failing build, on seeds that had no part in choosing it.
type Rate struct {
	// Of Runs runs, Reached had all of EachRun, and Failed of those had the failure.
	Runs    int `toml:"runs" json:"runs"`
	Reached int `toml:"reached" json:"reached"`
	Failed  int `toml:"failed" json:"failed"`
	// EachRun names the checks, faults and probes without which a passing run does not count.
	EachRun []string `toml:"each-run" json:"each_run"`
	// SomeRun names more of what all failures had in common. Some run must still reach each.
	SomeRun []string `toml:"some-run" json:"some_run"`
	// Doubts counts the runs that had each run.Doubt, by its name.
	Doubts map[string]int `toml:"doubts,omitempty" json:"doubts,omitempty"`
	// Waived are entries of both lists that the user has declared to be effects of the bug, and doubts
	// that the user has declared to be harmless.
	Waived []string `toml:"waived" json:"waived,omitempty"`
}

// maxRateRuns limits Rate.Runs, since the time to compute a confidence bound grows with it.
const maxRateRuns = 1_000_000

// Failed reports whether the run had a violation. o may be nil.
func (o *Origin) Failed() bool { return o != nil && len(o.Signatures) > 0 }

// Validate returns the first key that is wrong. o may be nil.
func (o *Origin) Validate() (toml.Key, error) {
	if o == nil {
		return nil, nil
	}
	if _, err := nemesis.ParsePlan(strings.Join(o.Aimed, "\n")); err != nil {
		return toml.Key{"origin", "aimed"}, fmt.Errorf("aimed: %w", err)
	}
	if o.Pace != nil && min(o.Pace.Ready, o.Pace.Interval) < 0 {
		return toml.Key{"origin", "pace"}, errors.New("[origin.pace] has a negative time: keep the run again")
	}
	if key, err := o.validateRate(o.Rate, toml.Key{"origin", "rate"}); err != nil || o.Original == nil {
		return key, err
	}
	if o.Original.Scenario == "" {
		return toml.Key{"origin", "original"}, errors.New("[origin.original] needs a scenario: write the name or the file of the one that failed")
	}
	return o.validateRate(o.Original.Rate, toml.Key{"origin", "original", "rate"})
}

// validateRate returns the key of a rate and an error if the rate is impossible. r may be nil.
func (o *Origin) validateRate(r *Rate, key toml.Key) (toml.Key, error) {
	switch {
	case r == nil:
	case !o.Failed():
		return key, fmt.Errorf("[%s] needs the signatures of a failure: keep the run again", key)
	case !slices.IsSorted([]int{0, r.Failed, r.Reached, r.Runs, maxRateRuns}):
		return key, fmt.Errorf("[%s] needs 0 <= failed <= reached <= runs <= %d: keep the run again", key, maxRateRuns)
	}
	return nil, nil
}

// Script is a file of the user that a scenario contains.
type Script struct {
	Name string
	Text *string // in the scenario
}

// ScriptLister is implemented by a Section that contains copies of the user's files.
type ScriptLister interface{ Scripts() []Script }

// Scripts returns the files that the scenario contains.
func (s *Scenario) Scripts() []Script {
	if lister := SectionOf[ScriptLister](s); lister != nil {
		return lister.Scripts()
	}
	return nil
}

// ScriptsHash returns a hash of the texts of Scripts, or "" if there are none.
func (s *Scenario) ScriptsHash() string {
	scripts, h := s.Scripts(), sha256.New()
	if len(scripts) == 0 {
		return ""
	}
	for _, script := range scripts {
		fmt.Fprintf(h, "%q", *script.Text)
	}
	return fmt.Sprintf("%.6x", h.Sum(nil))
}

// GuestLister is implemented by a Section with guest programs.
type GuestLister interface {
	// GuestPaths returns the keys that can name a package or a module. Local ones are absolute.
	GuestPaths() []*string
}

// SessionReplayer is implemented by a Section that can replay the requests of an outside program.
type SessionReplayer interface{ ReplaysSession() bool }

// ReplaysSession reports whether the scenario replays recorded requests, without the program that sent them.
func (s *Scenario) ReplaysSession() bool {
	replayer := SectionOf[SessionReplayer](s)
	return replayer != nil && replayer.ReplaysSession()
}
