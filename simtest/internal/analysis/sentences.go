package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"simulacrum/internal/verdict/guarantee"
	"simulacrum/simtest/internal/fisher"
	"simulacrum/simtest/run"
)

// statement is a paragraph of the summary.
type statement struct{ Label, Text string }

// Summary describes what was tested, what held and what did not.
func (d *Document) Summary() []statement {
	all := []statement{
		{"Tested", d.tested()},
		{"Failures", d.injected()},
		{"Parameters", d.parameters()},
		{"Found", d.found()},
		{"Violated", d.withState(guarantee.Violated)},
		{"Undecided", d.withState(guarantee.Undecided)},
		{"Held", cmp.Or(d.withState(guarantee.Held), "No guarantee was shown to hold.")},
		{"Worst run", d.worst()},
		{"Permitted", d.permitted()},
		{"Not tested", d.untested()},
	}
	notes, omitted := limit(d.Notes, maxListed)
	for _, note := range notes {
		all = append(all, statement{"Note", shorten(note)})
	}
	if omitted > 0 {
		all = append(all, statement{"Note", "The command's output has " + counted(omitted, "further note") + "."})
	}
	return slices.DeleteFunc(all, func(s statement) bool { return s.Text == "" })
}

// Headline counts the passes and the findings.
func (d *Document) Headline() string {
	text := fmt.Sprintf("%s of %s passed", number(d.Passed), d.Count(d.Runs))
	if n := len(d.Findings) + d.OmittedFindings; n > 0 {
		text += "; " + counted(n, "finding")
	}
	return text
}

// Title names the system with its version, or else with its commit. The author may have chosen a name.
func (d *Document) Title() string {
	if d.Commentary.Subject != "" {
		return "Analysis of " + shorten(d.Commentary.Subject)
	}
	var versions []string
	for _, s := range d.Scenarios {
		if s.Design != nil && s.Design.Version != "" {
			versions = union(versions, []string{s.Design.Version})
		}
	}
	title := "Analysis of " + d.Subject()
	switch commits := d.commits(); {
	case len(d.systems()) != 1:
	case len(versions) == 1:
		title += ", version " + versions[0]
	case len(commits) == 1:
		title += ", at commit " + commits[0]
	}
	return title
}

// commits returns those of the tested code, as far as they are known.
func (d *Document) commits() (all []string) {
	for _, s := range d.Scenarios {
		if s.Commit != "" {
			all = union(all, []string{s.Commit})
		}
	}
	return all
}

// Subject names what was tested.
func (d *Document) Subject() string {
	if d.Recorded {
		return "recorded histories"
	}
	return cmp.Or(list(d.systems()), "nothing")
}

func (d *Document) systems() (systems []string) {
	for _, s := range d.Scenarios {
		if s.Design != nil && s.Design.System != "" {
			systems = union(systems, []string{s.Design.System})
		} else {
			systems = union(systems, []string{s.Name})
		}
	}
	return systems
}

func (d *Document) tested() string {
	operations := counted(int(d.total.Operations.Total()), "operation")
	if d.Recorded {
		return fmt.Sprintf("%s with %s, which another test has recorded. The checker's build is %s.", d.Count(d.Runs), operations, d.Build)
	}
	text := fmt.Sprintf("%s of %s tested %s", d.Count(d.Runs), counted(len(d.Scenarios), "scenario"), d.Subject())
	switch nodes := d.total.nodeRange(); nodes {
	case "", "0":
	case "1":
		text += ", on one node"
	default:
		text += ", on " + nodes + " nodes"
	}
	text += "."
	if !d.Real && d.total.Operations.Total() > 0 {
		text += fmt.Sprintf(" Clients made %s in %v of simulated time.", operations, d.Simulated.Round(time.Second))
	}
	var builds []string
	for _, s := range d.Scenarios {
		builds = union(builds, []string{cmp.Or(s.GuestBuild, d.Build)})
	}
	if commits := d.commits(); len(commits) > 0 {
		text += " The tested code is from the " + plural(len(commits), "commit") + " " + list(commits) + "."
	} else if d.Runs > 0 {
		text += " No commit of the tested code is known."
	}
	label := " The build is "
	if d.Live {
		label = " The simulator's build is "
	}
	return text + label + cmp.Or(list(builds), d.Build) + "."
}

// found lists the anomalies, the most frequent first. A run can have several.
func (d *Document) found() string {
	runs := d.total.Anomalies
	titles := slices.SortedFunc(maps.Keys(runs), func(a, b string) int { return cmp.Or(cmp.Compare(runs[b], runs[a]), cmp.Compare(a, b)) })
	titles, omitted := limit(titles, maxGuarantees)
	for i, title := range titles {
		titles[i] = shorten(title) + " in " + d.Count(int(runs[title]))
	}
	if omitted > 0 {
		titles = append(titles, number(omitted)+" more")
	}
	if len(titles) == 0 {
		return ""
	}
	return strings.Join(titles, "; ") + "."
}

// idleFailures returns the failures that occurred, but never met the work of the clients.
func (d *Document) idleFailures() (names []string) {
	for _, kind := range d.Failures() {
		if kind.Runs > 0 && kind.AtRisk == 0 {
			names = append(names, string(kind.Name))
		}
	}
	return names
}

// failureNames returns the columns of the matrix that some run had, or those that none had.
func (d *Document) failureNames(occurred bool) (names []string) {
	for _, kind := range d.Failures() {
		if (kind.Runs > 0) == occurred {
			names = append(names, string(kind.Name))
		}
	}
	return names
}

func (d *Document) injected() string {
	if d.Recorded {
		return "The checker does not know which faults the histories' test has injected."
	}
	if names := d.failureNames(true); len(names) > 0 {
		return "The system went through " + list(names) + "."
	}
	return "No fault had an effect while the workload ran."
}

// withState lists the guarantees whose worst run had the given state.
func (d *Document) withState(state guarantee.State) string {
	var parts []string
	var note string
	for _, row := range d.Matrix {
		if row.All.state() != state {
			continue
		}
		runs := d.Count(row.All.Runs())
		only := ", only in the "
		if part := row.All.Part(); part > 0 {
			runs = number(part) + " of " + runs
		}
		if state == guarantee.Held && row.All.Undecided > 0 {
			runs += "; the others are undecided"
		} else if state != guarantee.Held {
			only = ", judged only in the "
		}
		if state != guarantee.Held && row.All.Runs() < d.Runs {
			note = " A total counts only the " + d.Units() + " that say something about that guarantee."
		}
		if len(row.OnlyIn) > 0 && !d.Recorded {
			runs += only + plural(len(row.OnlyIn), "scenario") + " " + list(row.OnlyIn)
		}
		parts = append(parts, fmt.Sprintf("%s (%s)", guarantee.InSentence(row.Guarantee), runs))
	}
	if len(parts) == 0 {
		return ""
	}
	return capitalize(listUpTo(parts, maxGuarantees)) + "." + note
}

func (d *Document) worst() string {
	if w := d.Worst(); w != nil {
		return "The longest outage lasted " + w.Outage.String() + ", in " + d.Name(w.Run) + "."
	}
	return ""
}

func (d *Document) permitted() string {
	var parts []string
	for _, anomaly := range d.Permitted() {
		if anomaly.Runs > 0 {
			parts = append(parts, fmt.Sprintf("%s (%s)", anomaly.Name, d.Count(anomaly.Runs)))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return "Some guarantees depend on settings. Where they were not promised, clients saw " + list(parts) + "."
}

func (d *Document) untested() string {
	var sentences []string
	if names := d.failureNames(false); len(names) > 0 {
		sentences = append(sentences, capitalize(list(names))+".")
	}
	if names := d.idleFailures(); len(names) > 0 {
		sentences = append(sentences, capitalize(list(names))+", which occurred while too few requests succeeded.")
	}
	sentences = append(sentences, d.untestedGuarantees()...)
	for _, section := range d.Unreached {
		if len(section.Names) == section.Total {
			sentences = append(sentences, "No run reached any of the "+number(section.Total)+" "+section.Title+".")
		}
	}
	if n := len(d.Gaps()); n > 0 {
		sentences = append(sentences, "For "+counted(n, "guarantee")+", not all of the injected failures were tested, as the matrix shows.")
	}
	if len(d.total.Models) == 0 {
		sentences = append(sentences, "No consistency model was tested.")
	}
	if len(d.Warnings()) > 0 {
		sentences = append(sentences, "The warnings under Limits name what single "+d.Units()+" left out.")
	}
	if d.NotRun > 0 {
		sentences = append(sentences, fmt.Sprintf("There is no result for %s of the %s planned.", d.Count(d.NotRun), number(d.Runs+d.NotRun)))
	}
	return strings.Join(sentences, " ")
}

// untestedGuarantees returns a sentence for each reason why no run has tested some guarantees.
func (d *Document) untestedGuarantees() (sentences []string) {
	var reasons []string
	names := map[string][]string{}
	for _, name := range d.Untested() {
		c, why := d.total.Claims[name], "for lack of "+guarantee.Named(name).Needs.String()
		switch {
		case !c.Lacking:
			why = "whose checks had nothing to judge"
		case c.Idle:
			why += ", or else of anything to judge"
		}
		if names[why] == nil {
			reasons = append(reasons, why)
		}
		names[why] = append(names[why], guarantee.InSentence(name))
	}
	for _, why := range reasons {
		sentences = append(sentences, capitalize(list(names[why]))+", "+why+".")
	}
	return sentences
}

// Gaps names the empty cells of the matrix, apart from the failures that no run has tested at all.
func (d *Document) Gaps() (gaps []string) {
	for _, row := range d.Matrix {
		var missing []string
		for _, entry := range row.Under {
			if entry.Runs() == 0 && d.total.Impacts[entry.Failure].AtRisk > 0 {
				missing = append(missing, string(entry.Failure))
			}
		}
		if len(missing) > 0 {
			gaps = append(gaps, fmt.Sprintf("%s: not tested under %s.", row.Guarantee, list(missing)))
		}
	}
	return gaps
}

// Limits describes what a pass does not show.
func (d *Document) Limits() []string {
	limits := []string{"Tests can show that a bug exists, but not that none does. Only the guarantees, workloads and faults in this document were tested."}
	switch {
	case d.Guided, d.Recorded:
		limits = append(limits, "The "+d.Units()+" are not known to be independent samples, so they give no bound on the rate of failures.")
	case d.failsAsAWhole():
		limits = append(limits, "The sweep as a whole is "+d.Outcome()+", so its passes give no bound on the rate of failures.")
	case d.Runs > 0 && d.Passed == d.Runs:
		limits = append(limits, fmt.Sprintf("All passed, but they are a sample of %s. Among further ones of the same mix, the share that fails is below %s, with %d %% confidence. "+
			"This is not a failure rate for production. The bound for a single guarantee or cell is weaker, since its sample is smaller.", d.Count(d.Runs), bound(d.Runs), confidencePercent))
	case d.Runs > 0:
		limits = append(limits, fmt.Sprintf("%s did not pass. One violation can hide another, and a vacuous result counts for no guarantee.", d.Count(d.Runs-d.Passed)))
	}
	unknown := d.failureNames(false)
	if d.Passed == d.Runs { // a violation counts under an idle failure too
		unknown = append(unknown, d.idleFailures()...)
	}
	if len(unknown) > 0 {
		limits = append(limits, "Nothing is known about "+list(unknown)+".")
	}
	if !d.Recorded && !d.Real && d.Runs > 0 {
		mean := (d.Simulated / time.Duration(d.Runs)).Round(time.Second)
		limits = append(limits,
			fmt.Sprintf("A run lasted %v of simulated time on average, including its start and its idle time. Bugs that need much more time or data are out of its reach.", mean),
			"Networks, clocks and disks were models. Real hardware can fail in other ways, and the times here are not its performance.")
	}
	return limits
}

// failsAsAWhole reports whether the sweep is not ok although each of its runs is.
func (d *Document) failsAsAWhole() bool { return d.Passed == d.Runs && d.Exit != run.ExitOK }

const confidencePercent = int(100 * fisher.Confidence)

// Confidence returns that of the document's bounds, in percent.
func (*Document) Confidence() int { return confidencePercent }

// Bound returns the bound on the rate of violations that a cell gives, or "" if it gives none.
func (d *Document) Bound(c Cell) string {
	isSample := !d.Guided && !d.Recorded && d.Exit != run.ExitNotDeterministic
	if !isSample || d.failsAsAWhole() || c.worst() != guarantee.Held {
		return ""
	}
	return bound(c.Held)
}

// bound returns the failure rate at which that many runs all pass with a chance of 1 - Confidence.
// It is rounded up to two digits, so that it remains a bound.
func bound(passes int) string {
	percent := -100 * math.Expm1(math.Log(1-fisher.Confidence)/float64(passes))
	decimals := max(1-int(math.Floor(math.Log10(percent))), 0)
	scale := math.Pow10(decimals)
	return strconv.FormatFloat(math.Ceil(percent*scale)/scale, 'f', decimals, 64) + " %"
}

// Count returns a number of runs or histories with its noun.
func (d *Document) Count(n int) string {
	switch {
	case !d.Recorded:
		return counted(n, "run")
	case n == 1:
		return "1 history"
	}
	return number(n) + " histories"
}

// Units returns the plural of what the document counts.
func (d *Document) Units() string {
	if d.Recorded {
		return "histories"
	}
	return "runs"
}

// Name returns the name of a run for display.
func (d *Document) Name(r Run) string {
	if d.Recorded {
		return r.Scenario
	}
	return fmt.Sprintf("%s, seed %d", r.Scenario, r.Seed)
}

func counted(n int, noun string) string { return number(n) + " " + plural(n, noun) }

func plural(n int, noun string) string {
	if n != 1 {
		return noun + "s"
	}
	return noun
}

// number formats a count with commas.
func number[N int | int64](n N) string {
	s := fmt.Sprint(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// maxListed is the length of a list within a sentence. All kinds of failures fit it.
const maxListed = 12

// maxGuarantees is the length of a list of guarantees. All built-in ones fit it.
const maxGuarantees = 50

// list joins words as a sentence does.
func list(words []string) string { return listUpTo(words, maxListed) }

func listUpTo(words []string, most int) string {
	words, omitted := limit(words, most)
	if omitted > 0 {
		words = append(slices.Clip(words), number(omitted)+" more")
	}
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:len(words)-1], ", ") + " and " + words[len(words)-1]
}

// capitalize raises the first letter of one of the document's own phrases.
func capitalize(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

func shorten(text string) string {
	if short := fmt.Sprintf("%.*s", maxTextRunes, text); len(short) < len(text) {
		return short + "…"
	}
	return text
}

// classOf returns the CSS class of an exit code.
func classOf(exit int) string {
	switch exit {
	case run.ExitOK:
		return "ok"
	case run.ExitUnknown:
		return "unknown"
	case run.ExitVacuous:
		return "vacuous"
	}
	return "violation"
}
