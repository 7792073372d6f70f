package checker

import (
	"fmt"
	"slices"
	"strings"
)

// A check has three things to report. Evidence of a bug is a Verdict with a Violation. The other two are
// remarks: an unjudged part, and plain information. No check decides the effect of a remark on the outcome.
// Its Topic defines that, and Settle applies it.

// RemarkKind is the effect of a remark on the outcome.
type RemarkKind uint8

const (
	// Unjudged is something that bears on what the user asked, and was not judged. It makes the outcome
	// Unknown, unless the user has waived its topic. It is the zero kind, so that no remark passes by mistake.
	Unjudged RemarkKind = iota
	// Untried is something that this seed has not reached, and another seed can. It is shown as a warning.
	Untried
	// Informative cannot change the outcome, and is shown only on request.
	Informative
)

// Topic is a class of remarks. Those of the kind Unjudged are in Gaps.
type Topic struct {
	Kind RemarkKind
	// Name is what a user writes to waive the topic, and Remedy how to have it judged instead.
	Name, Remedy string
}

// The topics that never fail a run.
var (
	NotReached = Topic{Kind: Untried}
	Detail     = Topic{Kind: Informative}
)

// Remark is one statement about a run, besides its verdicts.
type Remark struct {
	Topic
	Text string
}

// Remarks is a list without duplicates.
type Remarks []Remark

// Add adds a remark for each text.
func (all *Remarks) Add(topic Topic, texts ...string) {
	for _, text := range texts {
		all.Merge(Remark{topic, text})
	}
}

// Merge adds the remarks that the list lacks. It does not write to an array that a copy of the list shares.
func (all *Remarks) Merge(more ...Remark) {
	for _, r := range more {
		if !slices.Contains(*all, r) {
			*all = append(slices.Clip(*all), r)
		}
	}
}

// With returns the list with the remarks of the verdicts.
func (all Remarks) With(verdicts ...Verdict) Remarks {
	for _, v := range verdicts {
		all.Merge(v.Remarks...)
	}
	return all
}

// Warnings returns the texts that are shown although they fail nothing: unreached and waived topics.
func (all Remarks) Warnings(waived Waivers) (texts []string) {
	for _, r := range all {
		if r.Kind == Untried {
			texts = append(texts, r.Text)
		} else if r.Kind == Unjudged && slices.Contains(waived, r.Name) {
			texts = append(texts, "waived "+r.Name+": "+r.Text)
		}
	}
	return texts
}

// Details returns the texts of the informative remarks.
func (all Remarks) Details() (texts []string) {
	for _, r := range all {
		if r.Kind == Informative {
			texts = append(texts, r.Text)
		}
	}
	return texts
}

// Unwaived returns the remarks that make a run unknown.
func (all Remarks) Unwaived(waived Waivers) Remarks {
	return slices.DeleteFunc(slices.Clone(all), func(r Remark) bool {
		return r.Kind != Unjudged || slices.Contains(waived, r.Name)
	})
}

// UnjudgedCheck names the verdict that Settle adds.
const UnjudgedCheck = "unjudged"

// Settle returns the verdicts of a run, with an unknown one for all that their remarks and the further
// ones leave unjudged. It replaces the verdict that an earlier call has added.
func Settle(verdicts []Verdict, further Remarks, waived Waivers) []Verdict {
	verdicts = Unsettle(verdicts)
	gaps := further.With(verdicts...).Unwaived(waived)
	if len(gaps) == 0 {
		return verdicts
	}
	var lines []string
	for i, r := range gaps {
		if slices.ContainsFunc(gaps[:i], func(earlier Remark) bool { return earlier.Topic == r.Topic }) {
			continue
		}
		same := slices.DeleteFunc(slices.Clone(gaps), func(other Remark) bool { return other.Topic != r.Topic })
		for _, r := range same[:min(len(same), maxDetails)] {
			lines = append(lines, r.Text)
		}
		if more := len(same) - maxDetails; more > 0 {
			lines = append(lines, fmt.Sprintf("and %d more", more))
		}
		lines = append(lines, fmt.Sprintf("  %s To pass without that, waive it: -waive %s", r.Remedy, r.Name))
	}
	// A terminal shows only the first detail, and the reader needs all names.
	return append(verdicts, Verdict{Check: UnjudgedCheck, Valid: Unknown, Summary: gaps[0].Name + ": " + gaps[0].Text, Details: []string{strings.Join(lines, "\n")}})
}

// Unsettle returns a copy of the verdicts without the one that Settle has added.
func Unsettle(verdicts []Verdict) []Verdict {
	return slices.DeleteFunc(slices.Clone(verdicts), func(v Verdict) bool { return v.Check == UnjudgedCheck })
}

// Waivers are the names of the topics that a user accepts as unjudged.
type Waivers []string

// WaiveUsage is the help text of the flag -waive.
const WaiveUsage = "pass although the topics with these comma-separated `names` were not judged; the verdict " + UnjudgedCheck + " prints them"

// Set adds comma-separated names. It implements flag.Value.
func (w *Waivers) Set(names string) error {
	more := Waivers(strings.Split(strings.ReplaceAll(names, " ", ""), ","))
	*w = w.With(more)
	return more.Validate()
}

// String implements flag.Value.
func (w Waivers) String() string { return strings.Join(w, ",") }

// With returns a sorted copy of the list with further names.
func (w Waivers) With(more Waivers) Waivers {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(w, more))))
}

// Flag returns the list as arguments of a command line, with a leading space.
func (w Waivers) Flag() string {
	if len(w) == 0 {
		return ""
	}
	return " -waive " + w.String()
}

// Validate returns an error if a name is not that of a topic.
func (w Waivers) Validate() error {
	var names []string
	for _, topic := range Gaps() {
		names = append(names, topic.Name)
	}
	for _, name := range w {
		if !slices.Contains(names, name) {
			return fmt.Errorf("%.60q cannot be waived: use one of %s", name, strings.Join(names, ", "))
		}
	}
	return nil
}
