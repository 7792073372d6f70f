package sweep

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"os"
	"slices"
	"strings"

	"simulacrum/internal/verdict/guarantee"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// The elements of JUnit's XML that CI systems read.
type (
	junitSuites struct {
		XMLName  xml.Name     `xml:"testsuites"`
		Name     string       `xml:"name,attr"`
		Tests    int          `xml:"tests,attr"`
		Failures int          `xml:"failures,attr"`
		Errors   int          `xml:"errors,attr"`
		Skipped  int          `xml:"skipped,attr"`
		Suites   []junitSuite `xml:"testsuite"`
	}
	junitSuite struct {
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Errors   int         `xml:"errors,attr"`
		Skipped  int         `xml:"skipped,attr"`
		Time     string      `xml:"time,attr"` // seconds
		Cases    []junitCase `xml:"testcase"`
	}
	junitCase struct {
		Name    string    `xml:"name,attr"`
		Class   string    `xml:"classname,attr"`
		Time    string    `xml:"time,attr"`
		Failure *junitEnd `xml:"failure"`
		Error   *junitEnd `xml:"error"`
		Skipped *junitEnd `xml:"skipped"` // all its findings are known
	}
	junitEnd struct {
		Type    string `xml:"type,attr"`
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

// checkJUnit finds out before the first run whether the file of -junit can be written. It empties the file,
// so that a sweep that is killed leaves no results of an earlier one.
func checkJUnit(file string) error {
	if file == "" {
		return nil
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o666)
	if err != nil {
		return &run.UsageError{What: err.Error(), Remedy: "name a file that can be written with -junit"}
	}
	return f.Close()
}

// junitSuites returns a suite for each scenario, with a test for each run. In a sweep by blocks, only
// the first failure of each kind is a test, and all other runs are one. What fails the sweep as a
// whole has tests of its own.
func (s *sweeping) junitSuites(sum *summary) (all []junitSuite) {
	if s.opts.JUnit == "" {
		return nil
	}
	failed := func(name, class string, exit int, message string) junitCase {
		return junitCase{Name: name, Class: class, Time: "0", Failure: &junitEnd{Type: run.Outcomes[exit], Message: message, Text: s.command()}}
	}
	for _, ob := range s.missingRuns(sum) {
		all = append(all, junitSuite{Name: ob.Title(), Time: "0", Cases: []junitCase{failed("planned runs", ob.Name, run.ExitVacuous, ob.String())}})
	}
	if len(sum.Differing) > 0 {
		suite := junitSuite{Name: "determinism", Time: "0"}
		for _, difference := range slices.Sorted(slices.Values(sum.Differing)) {
			suite.Cases = append(suite.Cases, failed(difference, suite.Name, run.ExitNotDeterministic, difference))
		}
		all = append(all, suite)
	}
	for _, t := range sum.Scenarios {
		suite := junitSuite{Name: t.Scenario, Time: seconds(t.Wall)}
		runs := sum.runs
		if s.trials.blocked {
			runs = sum.failures
			suite.Cases = append(suite.Cases, junitCase{Name: fmt.Sprintf("%d runs, seeds %d-%d", t.Runs, s.trials.first, s.trials.last), Class: t.Scenario, Time: suite.Time})
		}
		for _, r := range runs {
			if r.Scenario == t.Scenario {
				suite.Cases = append(suite.Cases, s.junitCase(r))
			}
		}
		if len(t.Missing) > 0 {
			what := fmt.Sprintf("never in %d runs: %s", t.Runs, strings.Join(t.Missing, ", "))
			suite.Cases = append(suite.Cases, failed("events that the scenario requires", t.Scenario, run.ExitVacuous, what))
		}
		all = append(all, suite)
	}
	return all
}

// writeJUnit writes the file of -junit, if there is one. exit and failure are how the sweep has ended.
// It adds a test for an error, for a stopped shard, and for any exit code that no other test explains.
func writeJUnit(file string, suites []junitSuite, exit int, failure error) error {
	if file == "" {
		return nil
	}
	all := junitSuites{Name: "simulate"}
	for _, suite := range suites {
		all.add(suite)
	}
	whole := junitCase{Name: "the sweep as a whole", Class: "sweep", Time: "0"}
	switch {
	case failure != nil:
		whole.Error = &junitEnd{Type: run.Outcomes[run.Account{Err: failure}.Exit()], Message: output.OneLine(failure.Error()), Text: failure.Error()}
	case exit == run.ExitStopped:
		whole.Error = &junitEnd{Type: "stopped", Message: "a signal has ended the shard before all of its runs were made"}
	case exit != run.ExitOK && all.Failures+all.Errors == 0:
		whole.Failure = &junitEnd{Type: run.Outcomes[exit], Message: fmt.Sprintf("the sweep ended with the exit code %d: %s", exit, run.Outcomes[exit])}
	}
	if whole.Error != nil || whole.Failure != nil {
		all.add(junitSuite{Name: whole.Class, Time: "0", Cases: []junitCase{whole}})
	}
	text, err := xml.MarshalIndent(all, "", "  ")
	if err == nil {
		err = os.WriteFile(file, []byte(xml.Header+string(text)+"\n"), 0o666)
	}
	return err
}

// add appends a suite, and counts its tests.
func (all *junitSuites) add(suite junitSuite) {
	for _, c := range suite.Cases {
		suite.Tests++
		if c.Failure != nil {
			suite.Failures++
		}
		if c.Error != nil {
			suite.Errors++
		}
		if c.Skipped != nil {
			suite.Skipped++
			all.Skipped++
		}
	}
	all.Tests, all.Failures, all.Errors = all.Tests+suite.Tests, all.Failures+suite.Failures, all.Errors+suite.Errors
	all.Suites = append(all.Suites, suite)
}

func seconds(ns int64) string { return fmt.Sprintf("%.3f", float64(ns)/1e9) }

func (s *sweeping) junitCase(r *run.Result) junitCase {
	c := junitCase{Name: fmt.Sprintf("seed %d", r.Seed), Class: r.Scenario, Time: seconds(r.Wall)}
	if r.Exit == run.ExitOK {
		return c
	}
	why, text := reasons(r)
	end := &junitEnd{Type: r.Outcome, Message: cmp.Or(why, r.Outcome), Text: text + s.explanation(r) + s.reproduce(r) + "\n"}
	switch {
	case r.Exit == run.ExitInternal:
		c.Error = end
	case s.isNewFailure(r):
		c.Failure = end
	default:
		c.Skipped = end
	}
	return c
}

// reasons returns why a run failed: the first reason in one line, and all of them with the anomalies
// and the guarantees that those violate.
func reasons(r *run.Result) (first, all string) {
	var list []string
	for _, v := range r.Verdicts {
		if v.Exit() != run.ExitOK {
			list = append(list, fmt.Sprintf("%s: %s: %s", v.Check, v.Verdict, output.OneLine(v.Summary)))
		}
	}
	for _, text := range []string{r.Internal, r.Unwritten, r.Difference} {
		if text != "" {
			list = append(list, strings.TrimRight(text, "\n"))
		}
	}
	if account := guarantee.Judge(r.JudgedVerdicts(), r.Circumstances); len(account.Anomalies) > 0 {
		list = append(list, "anomalies: "+strings.Join(account.Titles(), "; "), "violated: "+account.Phrase(guarantee.Violated))
	}
	if len(list) == 0 {
		return "", ""
	}
	return output.OneLine(list[0]), strings.Join(list, "\n") + "\n"
}
