package checker

import (
	"fmt"
	"slices"
	"strings"
)

// Sensitivity describes what a check that found no violation could have found. It is the result of
// running the check again on a copy of its history with a planted anomaly.
type Sensitivity struct {
	// Noticed names the planted anomaly that the check rejected, such as "a lost write". It is
	// empty if the check rejected none.
	Noticed string `json:"noticed,omitempty"`
	// Writes counts the acknowledged writes. It is 0 if the check does not promise to find losses.
	Writes int `json:"acknowledged_writes,omitempty"`
	// Covered counts the writes whose loss would have contradicted a read. It is a lower bound: a
	// write does not count if concurrent operations might have explained its loss.
	Covered int `json:"covered_writes,omitempty"`
	// ReadBack counts the acknowledged writes that the clients read back, and Unread the others. Unlike
	// Covered, they depend on the workload and not on what concurrent operations might explain.
	ReadBack int `json:"writes_read_back,omitempty"`
	Unread   int `json:"unread_writes,omitempty"`
	// WhyUnread is the most common reason for Unread, with its remedy.
	WhyUnread string `json:"-"`
	// Untested describes what the check could not have found, and why.
	Untested string `json:"untested,omitempty"`
}

// String returns a sentence, or "" if s is nil or has nothing to say.
func (s *Sensitivity) String() string {
	switch {
	case s == nil:
		return ""
	case s.Untested != "":
		return "not tested: " + s.Untested
	case s.Noticed == "":
		return ""
	case s.Writes == 0:
		return s.Noticed + " would have been noticed"
	case s.Covered == 0:
		return s.Noticed + " would have been noticed, but possibly no lost write"
	case s.Covered == s.Writes:
		return fmt.Sprintf("a lost write would have been noticed for 100 %% of the acknowledged writes (%d)", s.Writes)
	case 100*s.Covered < s.Writes:
		return fmt.Sprintf("a lost write would have been noticed for at least %d of the %d acknowledged writes", s.Covered, s.Writes)
	}
	return fmt.Sprintf("a lost write would have been noticed for at least %d %% of the acknowledged writes (%d of %d)", 100*s.Covered/s.Writes, s.Covered, s.Writes)
}

// Sensitivities returns a line for each distinct Sensitivity of the verdicts, which starts with the
// names of its checks. Lines that count writes come first.
func Sensitivities(verdicts []Verdict) []string {
	var counted, others []string
	checks := map[string][]string{}
	for _, v := range verdicts {
		text := v.Sensitivity.String()
		switch {
		case text == "":
			continue
		case checks[text] != nil:
		case v.Sensitivity.Writes > 0:
			counted = append(counted, text)
		default:
			others = append(others, text)
		}
		checks[text] = append(checks[text], v.Check)
	}
	lines := slices.Concat(counted, others)
	for i, text := range lines {
		lines[i] = strings.Join(slices.Compact(checks[text]), ", ") + ": " + text
	}
	return lines
}
