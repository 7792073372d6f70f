package run

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// EnoughRuns is the number of runs from which something rare must have happened. Fewer can miss it by chance.
const EnoughRuns = 20

// runsPerAlternative takes the place of EnoughRuns for a list of alternatives. Draws are uneven, and
// a search repeats those of a few seeds.
const runsPerAlternative = 100

// Tally counts how many runs of one scenario had each obligation, and how many met it. It is sorted
// by title, so the order in which runs are added does not matter.
type Tally []ObligationCount

// ObligationCount is an entry of a Tally.
type ObligationCount struct {
	Title string `json:"obligation"`
	Runs  int    `json:"runs"`
	Met   int    `json:"met"`
	Rare  bool   `json:"rare,omitempty"`
	// Partly counts those of Met that met it only in part.
	Partly int `json:"partly,omitempty"`
	// Reason is the evidence and the remedy of a run that did not meet it in full.
	Reason string `json:"reason,omitempty"`
	// Alternatives is that of Evidence, and Absent names those that none of the runs in Met had.
	Alternatives int    `json:"alternatives,omitempty"`
	Absent       string `json:"absent,omitempty"`
}

// Add counts the obligations of a run. A rare one counts only if it is met in full.
func (t *Tally) Add(obligations []Obligation) {
	for _, ob := range obligations {
		c := ObligationCount{Title: ob.Title(), Runs: 1, Met: 1, Rare: ob.Rare, Alternatives: ob.Alternatives, Absent: ob.Absent}
		switch ob.Status {
		case StatusMet:
		case StatusPartlyMet:
			c.Partly, c.Reason = 1, ob.reason()
			if ob.Rare {
				c.Met, c.Partly = 0, 0
			}
		default:
			c.Met, c.Reason = 0, ob.reason()
		}
		t.Merge(Tally{c})
	}
}

// Merge adds the counts of other runs.
func (t *Tally) Merge(other Tally) {
	for _, c := range other {
		i, found := slices.BinarySearchFunc(*t, c, func(a, b ObligationCount) int { return cmp.Compare(a.Title, b.Title) })
		if !found {
			*t = slices.Insert(*t, i, c)
			continue
		}
		sum := &(*t)[i]
		if sum.Met == 0 {
			sum.Absent = c.Absent
		} else if c.Met > 0 {
			sum.Absent = commonWords(sum.Absent, c.Absent)
		}
		sum.Alternatives = max(sum.Alternatives, c.Alternatives)
		sum.Runs += c.Runs
		sum.Met += c.Met
		sum.Partly += c.Partly
		sum.Rare = sum.Rare || c.Rare
		sum.Reason = max(sum.Reason, c.Reason)
	}
}

func commonWords(a, b string) string {
	others := strings.Fields(b)
	return strings.Join(slices.DeleteFunc(strings.Fields(a), func(word string) bool { return !slices.Contains(others, word) }), " ")
}

// NeverMet returns the obligations that no run has met.
func (t Tally) NeverMet() Tally {
	return slices.DeleteFunc(slices.Clone(t), func(c ObligationCount) bool { return c.Met > 0 })
}

// Warnings describes the obligations that no run has met in full.
func (t Tally) Warnings() (warnings []string) {
	for _, c := range t {
		if c.Met == c.Partly || c.Absent != "" && c.Runs > 1 {
			warnings = append(warnings, c.String())
		}
	}
	return warnings
}

// Vacuous reports whether the obligation makes its sweep vacuous. One that only a single run had
// does not, since a single run only warns.
func (c ObligationCount) Vacuous() bool {
	if c.Alternatives > 0 {
		return (c.Met == 0 || c.Absent != "") && c.Runs >= runsPerAlternative*c.Alternatives
	}
	return c.Met == 0 && c.Runs > 1 && (!c.Rare || c.Runs >= EnoughRuns)
}

// String describes an obligation that was never met in full.
func (c ObligationCount) String() string {
	if c.Absent != "" {
		return fmt.Sprintf("partly tested: %s: none of %d runs had these of its %d alternatives: %s", c.Title, c.Runs, c.Alternatives, c.Absent)
	}
	if c.Partly > 0 {
		return fmt.Sprintf("partly tested: %s: %s", c.Title, c.Reason)
	}
	if c.Runs == 1 {
		return fmt.Sprintf("not tested: %s: %s", c.Title, c.Reason)
	}
	return fmt.Sprintf("not tested in any of %d runs: %s: %s", c.Runs, c.Title, c.Reason)
}
