package harness

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/sim"
	"simulacrum/simtest/internal/aim"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// maxGuideProbes is the length of spec.Origin.Guide.
const maxGuideProbes = 8

// Origin returns the table [origin] for the files of a run.
func (o *Outcome) Origin(q run.Request, out *run.Result) *spec.Origin {
	origin := run.NewOrigin(out, o.Setup.build())
	origin.Flags = flagsOf(q)
	origin.Original = o.Setup.Original
	origin.Scripts, origin.ScriptsHash = o.Setup.Scripts, o.Scenario.ScriptsHash()
	mayRepeat := !o.Setup.Unrepeatable && !o.Setup.Real && !q.Brief
	canAim := len(o.Faults) > 0 && len(o.Setup.Probes) > 0
	if origin.Failed() && mayRepeat && canAim {
		o.addAims(origin)
	}
	return origin
}

// originalOf returns the test from which a request's run derives. s and stored are the scenario and the
// origin in the request's file. A stored run is no test of the user, so it passes on its own original.
func (r Runner) originalOf(q run.Request, s *spec.Scenario, stored *spec.Origin) *spec.Original {
	var o spec.Original
	dir := ""
	switch {
	case stored != nil && stored.Original != nil:
		o, dir = *stored.Original, filepath.Dir(q.Scenario)
		o.Rate, o.Pinned = nil, nil // they describe the kept file
	case stored != nil, s.Seed != 0 && len(s.Clocks.Offsets) > 0, s.ReplaysSession():
		return nil
	default:
		q.Fork = nil // it belongs to one seed
		o = spec.Original{Scenario: q.Scenario, Plan: q.Plan, Flags: flagsOf(q), Search: q.Lineage != nil}
	}
	// A name of a built-in scenario has no dot.
	if strings.Contains(o.Scenario, ".") || !slices.Contains(r.Scenarios(), o.Scenario) && isFile(absolute(dir, o.Scenario)) {
		o.Scenario = absolute(dir, o.Scenario)
	}
	if o.Plan != "" {
		o.Plan = absolute(dir, o.Plan)
	}
	return &o
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

// absolute returns a path that may start at dir as an absolute one, if the working directory is known.
func absolute(dir, path string) string {
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

func (s *Setup) build() spec.Build {
	guests := spec.SectionOf[spec.GuestLister](s.Scenario)
	if guests == nil {
		return run.CurrentBuild("")
	}
	for _, path := range guests.GuestPaths() {
		if info, err := os.Stat(*path); err == nil && info.IsDir() {
			return run.CurrentBuild(*path, s.Inputs...)
		}
	}
	return run.CurrentBuild("", s.Inputs...)
}

// flagsOf returns the flags of a request that change its run. It omits the URL of -reference, which
// may contain a password.
func flagsOf(q run.Request) (flags []string) {
	add := func(given bool, flag string) {
		if given {
			flags = append(flags, flag)
		}
	}
	add(q.Duration > 0, "-duration="+q.Duration.String())
	add(!q.Varies(), "-as-written")
	add(q.Until > 0, "-until="+q.Until.String())
	add(q.From != "", "-from="+q.From)
	add(q.Reference != "", "-reference=URL")
	add(q.Real, "-real")
	if q.Fork != nil {
		flags = append(flags, fmt.Sprintf("-fork=%d:%d", q.Fork.Event, q.Fork.Seed))
	}
	return flags
}

// ViolationEvent returns the event at which a check's violation became visible, or the last event if
// that is unknown.
func (o *Outcome) ViolationEvent(check string) uint64 {
	for i := range o.Verdicts {
		if v := &o.Verdicts[i]; v.Check == check && v.Valid == checker.Violation && !slices.Contains(o.livenessChecks(), check) {
			return cmp.Or(max(v.Event, o.EventOf(v)), o.Events)
		}
	}
	return o.Events
}

// SetTrail stores the probes that the run has reached and the time of each event, so that Origin need not
// repeat the run. Only the commands of this module can record a trail.
func (o *Outcome) SetTrail(trail *aim.Trail, times []sim.Time) {
	o.trail = trail
	o.eventTimes = times
}

// trailTo returns a trail that reaches at least to an event, and the time of that event. Without SetTrail it
// repeats the run, since recording a trail in the first execution would slow down all passing runs.
func (o *Outcome) trailTo(last uint64) (trail *aim.Trail, end time.Duration, err error) {
	if n := uint64(len(o.eventTimes)); n > 0 {
		return o.trail, time.Duration(o.eventTimes[min(last, n-1)]), nil
	}
	opt := Options{Until: o.Options.Until, ForkAt: o.Options.ForkAt, ForkSeed: o.Options.ForkSeed, Watchdog: o.Options.Watchdog}
	r, err := o.Repeat(opt, func(r *Run) {
		trail = aim.Record(r.Sim, o.Setup.TriggerProbes())
		r.AfterEvent = func() bool { return r.Sim.Events() >= last }
	})
	if err != nil {
		return nil, 0, err
	}
	return trail, time.Duration(r.Sim.Now()), nil
}

// addAims finds the roles and probes that the faults hit before the violation.
func (o *Outcome) addAims(origin *spec.Origin) {
	trail, end, err := o.trailTo(o.ViolationEvent(origin.Check))
	if err != nil { // the aims are only hints, and -check-determinism reports such a run
		return
	}
	for _, f := range o.Faults {
		if f.Count > 0 && f.Start <= end {
			aimed := trail.AtRoles(trail.AtProbe(f.Fault, f.Start), f.Start, o.Topology)
			origin.Aimed = append(origin.Aimed, aimed.String())
		}
	}
	rare := trail.Rare(0, end)
	for _, v := range rare[:min(len(rare), maxGuideProbes)] {
		origin.Guide = append(origin.Guide, string(v.Probe))
	}
}

// scriptsFolder returns the absolute folder from which the scripts of a scenario file were read, now or
// when it was stored. It returns "" if that is unknown, or if the stored copies have been edited.
func (s *Setup) scriptsFolder(file string) string {
	dir, err := filepath.Abs(filepath.Dir(file))
	switch {
	case err != nil || len(s.Scenario.Scripts()) == 0:
		return ""
	case len(s.Inputs) > 0:
		return dir
	case s.origin == nil || s.origin.Scripts == "" || s.origin.ScriptsHash != s.Scenario.ScriptsHash():
		return ""
	case filepath.IsAbs(s.origin.Scripts):
		return s.origin.Scripts
	}
	return filepath.Join(dir, s.origin.Scripts)
}

// StoredOrigin returns the origin of the scenario file that the setup was prepared from, or nil if it
// is unknown. For a run of an earlier release, it reads the results.json in the run's folder.
func (s *Setup) StoredOrigin() *spec.Origin {
	if s.origin != nil || s.storedFile == "" {
		return s.origin
	}
	folder := strings.TrimSuffix(s.storedFile, filepath.Ext(s.storedFile))
	if filepath.Base(s.storedFile) == run.PinnedFile {
		folder = filepath.Dir(s.storedFile)
	}
	var stored struct {
		Trace    string
		Verdicts []struct{ Check, Valid, Summary string }
	}
	text, err := os.ReadFile(filepath.Join(folder, "results.json"))
	if err == nil {
		err = json.Unmarshal(text, &stored)
	}
	if err != nil || len(stored.Verdicts) == 0 {
		return nil
	}
	r := &run.Result{Trace: stored.Trace}
	for _, v := range stored.Verdicts {
		liveness := v.Check == SLOCheck || slices.Contains(s.LivenessChecks, v.Check)
		r.Verdicts = append(r.Verdicts, run.Verdict{Check: v.Check, Verdict: v.Valid, Summary: v.Summary, Liveness: liveness})
	}
	r.Judge()
	return run.NewOrigin(r, spec.Build{})
}

// SessionCaveat states what the replay of a recorded session leaves out.
const SessionCaveat = "A replay sends the recorded requests to the database again. It runs neither the application nor its assertions, " +
	"so it cannot show whether they are fixed. Run the test itself again."

// compareWithOrigin describes how the replay of a stored run differs from it. It returns "" if there is
// nothing to report, and for any other run.
func (s *Setup) compareWithOrigin(q run.Request, out *run.Result) string {
	if s.storedFile == "" {
		return ""
	}
	was := s.StoredOrigin()
	next := fmt.Sprintf("To learn whether the bug is still there:\n%s recheck %s", cmp.Or(q.Program, "simulate"), run.Quote(s.storedFile))
	if s.Scenario.ReplaysSession() {
		next = SessionCaveat
	}
	switch {
	case was == nil && out.Exit == run.ExitOK:
		return "This stored run records no outcome. If it failed with another build, this pass proves nothing. " + next
	case was == nil, was.Trace == out.Trace && was.Outcome == out.Outcome, out.Cut && !out.Violated():
		return ""
	}
	stored := fmt.Sprintf("trace %s, build %s", cmp.Or(was.Trace, "unknown"), was.Build)
	if len(was.Flags) > 0 {
		stored += ", flags " + strings.Join(was.Flags, " ")
	}
	failure := fmt.Sprintf("This run failed when it was stored (%s):\n%s: %s\n", stored, was.Check, was.Reason)
	switch {
	case !was.Failed():
		return fmt.Sprintf("This differs from the stored run (%s), whose outcome was: %s.", stored, was.Outcome)
	case out.FailsLike(was):
		return fmt.Sprintf("This differs from the stored run (%s), but has the same failure.", stored)
	case out.Violated():
		return failure + "It has another violation now. " + next
	case s.Scenario.ReplaysSession():
		return failure + next
	case was.Trace == out.Trace:
		return failure + "Its events are the same now, so only their values or the checks have changed. " + next
	}
	return failure + "It takes another path now, so this result proves nothing. " + next
}
