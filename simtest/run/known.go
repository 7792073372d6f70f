package run

import (
	"slices"
	"strings"
)

// Known lists the findings that a user knows of, from the key known of a scenario and from -known. Each
// entry is a part of a finding's name, in upper or lower case.
type Known []string

// With returns a copy of the list with further entries.
func (k Known) With(entries ...string) Known {
	all := slices.Clone(k)
	for _, entry := range entries {
		if entry != "" && !slices.Contains(all, entry) { // an empty entry would match every finding
			all = append(all, entry)
		}
	}
	return all
}

// Has reports whether an entry matches the name of a finding.
func (k Known) Has(name string) bool {
	return slices.ContainsFunc(k, func(entry string) bool { return strings.Contains(strings.ToLower(name), strings.ToLower(entry)) })
}

// Flags returns the list as arguments of a command line, each with a leading space.
func (k Known) Flags() (flags string) {
	for _, entry := range k {
		flags += " -known " + Quote(entry)
	}
	return flags
}

// New returns the anomalies of a run that are not known: its findings, and the distinct consequences of known ones.
func (k Known) New(r *Result) (all []*Finding) {
	for i := range r.Findings {
		if f := &r.Findings[i]; !k.Has(f.Name) {
			all = append(all, f)
		} else {
			all = append(all, slices.DeleteFunc(f.Distinct(), func(c *Finding) bool { return k.Has(c.Name) })...)
		}
	}
	return all
}

// FirstNew returns the finding of a run that is worth debugging: the earliest of the gravest that are
// not known. If all are known, it chooses among those. It returns nil if the run has none.
func (k Known) FirstNew(r *Result) *Finding {
	for _, candidates := range [][]*Finding{k.New(r), Known(nil).New(r)} {
		for _, exit := range []int{ExitSafety, ExitLiveness} {
			if i := slices.IndexFunc(candidates, func(f *Finding) bool { return f.Exit == exit }); i >= 0 {
				return candidates[i]
			}
		}
	}
	return nil
}

// Exit returns the exit code that a run would have without its known findings.
func (k Known) Exit(r *Result) int {
	exit := r.ExitWithoutFindings()
	for _, f := range k.New(r) {
		exit = Gravest(exit, f.Exit)
	}
	return exit
}

// ExitWithoutFindings returns the exit code that the run would have if none of its checks were violated.
func (r *Result) ExitWithoutFindings() int {
	if !r.Violated() || len(r.Findings) == 0 {
		return r.Exit
	}
	exit := ExitOK
	for _, v := range r.Verdicts {
		if v.Verdict != WordViolation {
			exit = Gravest(exit, v.Exit())
		}
	}
	return exit
}
