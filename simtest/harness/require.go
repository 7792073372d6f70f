package harness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/sim/env"
	"simulacrum/simtest/spec"
)

// requireCheck is the name of the verdict on a scenario's [require].
const requireCheck = "require"

// reachedFile lists what a run reached, in the form of [require].
const reachedFile = "reached.txt"

// EventCounter is a Deployment that counts the events of Setup.Events and Setup.EventPrefixes.
type EventCounter interface {
	// CountEvents returns how often each event has happened so far.
	CountEvents() []checker.Count
}

// checkRequired returns a *spec.KeyError if [require] names something that the system does not
// count.
func (s *Setup) checkRequired() error {
	for _, name := range slices.Sorted(maps.Keys(s.Scenario.Require)) {
		hasPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		if slices.Contains(s.Probes, env.Probe(name)) || slices.Contains(s.Events, name) ||
			slices.ContainsFunc(s.EventPrefixes, hasPrefix) {
			continue
		}
		err := fmt.Errorf("unknown probe or event %q: %s", name, s.requireRemedy(name))
		return &spec.KeyError{Key: toml.Key{"require", name}, Err: err}
	}
	return nil
}

// requireRemedy returns the advice for an unknown name in [require].
func (s *Setup) requireRemedy(name string) string {
	known := slices.Clone(s.Events)
	for _, p := range s.Probes {
		known = append(known, string(p))
	}
	if similar := closestName(name, known); similar != "" {
		return fmt.Sprintf("did you mean %q?", similar)
	}
	remedy := "use a probe that -list shows"
	if len(s.Events) > 0 {
		remedy += ", or one of " + strings.Join(s.Events, ", ")
	}
	if len(s.EventPrefixes) > 0 {
		remedy += fmt.Sprintf(", or a name that starts with one of %q", s.EventPrefixes)
	}
	return remedy
}

// countReached returns how often the run has reached each probe and event, including zeros.
func (r *Run) countReached() map[string]int64 {
	counts := map[string]int64{}
	for _, p := range r.setup.Probes {
		counts[string(p)] = r.Sim.ProbeCount(p)
	}
	if counter, ok := r.Deployment.(EventCounter); ok {
		for _, c := range counter.CountEvents() {
			counts[c.Name] = c.N
		}
	}
	return counts
}

// judgeRequired returns a vacuous verdict if an event happened less often than [require] demands.
// It records the count of each.
func (o *Outcome) judgeRequired() checker.Verdict {
	required, reached := o.Scenario.Require, o.reached
	var met, missed []string
	for _, name := range slices.Sorted(maps.Keys(required)) {
		count, known := reached[name]
		text := fmt.Sprintf("%q: %d of the required %d", name, count, required[name])
		if count >= required[name] {
			met = append(met, text)
			o.RecordVerdict(spec.Requirement(name), checker.Verdict{Check: requireCheck, Valid: checker.OK, Summary: text}, "")
			continue
		}
		// A name with one of Setup.EventPrefixes could not be checked before the run.
		if !known {
			if similar := closestName(name, slices.Sorted(maps.Keys(reached))); similar != "" {
				text += fmt.Sprintf(" (did you mean %q?)", similar)
			}
		}
		missed = append(missed, text)
		o.RecordVerdict(spec.Requirement(name), checker.Verdict{Check: requireCheck, Valid: checker.Vacuous, Summary: text}, "add the faults or the load that cause it")
	}
	if len(missed) > 0 {
		return checker.Verdict{Check: requireCheck, Valid: checker.Vacuous, Summary: "too few events: " + strings.Join(missed, "; ")}
	}
	return checker.Verdict{Check: requireCheck, Valid: checker.OK, Summary: strings.Join(met, "; ")}
}

// formatReached returns the content of reachedFile, or nil if the run reached nothing. Rare events
// come first, because they are the ones that set a run apart from other seeds.
func formatReached(reached map[string]int64) []byte {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(reached)), func(name string) bool { return reached[name] == 0 })
	if len(names) == 0 {
		return nil
	}
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(reached[a], reached[b]) })
	text := []byte("# How often this run reached each probe and event. To keep the run as a test, append\n" +
		"# [require] and the lines that matter to its scenario.toml.\n[require]\n")
	for _, name := range names {
		text = fmt.Appendf(text, "%s = %d\n", toml.Key{name}, reached[name])
	}
	return text
}

// closestName returns the candidate that name is most likely a misspelling or a part of, or "".
func closestName(name string, candidates []string) string {
	const minPart = 4 // shorter texts occur in many names by chance
	name = strings.ToLower(name)
	best, bestDistance := "", 0
	for _, candidate := range candidates {
		lower := strings.ToLower(candidate)
		distance := editDistance(name, lower)
		similar := distance <= max(1, len(name)/4) || len(name) >= minPart && strings.Contains(lower, name)
		if similar && (best == "" || distance < bestDistance) {
			best, bestDistance = candidate, distance
		}
	}
	return best
}

// editDistance returns the Levenshtein distance between two strings, in bytes.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0]++
		for j := range len(b) {
			if a[i] != b[j] {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
