package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/BurntSushi/toml"
	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/scenarios"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// The tests in this file check the tool's verdicts on generated scenarios, modes and flags. With
// SIMULACRUM_SOAK=1 they also use slow workloads, guests and real nodes; -rapid.checks sets the number
// of cases.

// plantViolation adds to a scenario something that no run can satisfy.
func plantViolation(t *rapid.T, file tomlTable) tomlTable {
	withFault := func(format string, args ...any) tomlTable {
		open := withKey(file, []string{"faults", "to"}, nil) // a written window would cut the fault short
		return withKey(open, []string{"faults", "plan"}, []string{"at T+5s " + fmt.Sprintf(format, args...)})
	}
	switch pick(t, "plant", []string{"invariant", "latency", "outage", "loss", "impossible fault", "requirement"}) {
	case "invariant":
		query := pick(t, "query", []string{"SELECT false", "SELECT bal > 5 FROM acct", "SELECT count(*) = 0 FROM missing", "SELECT count(*) < 0 FROM acct", "SELECT FROM acct"})
		return withKey(file, pick(t, "key", [][]string{{"always"}, {"checks", "always"}}), []string{query})
	case "latency":
		objective := tomlTable{"share": pick(t, "share", []string{"90%", "99.99%", "100%"}), "within": "1ns"}
		return withKey(file, []string{"slo"}, tomlTable{"latency": []tomlTable{objective}})
	case "outage":
		objective := pick(t, "objective", []tomlTable{{"longest-outage": "200ms"}, {"longest-outage": "0s"}, {"availability": "99%"}})
		outage := withFault("%s all for 900ms times=2 every=1s", pick(t, "kind", []string{"pause", "crash", "power-loss"}))
		return withKey(outage, []string{"slo"}, objective)
	case "loss":
		return withFault("%s all", pick(t, "kind", []string{"lose-disk", "replace-node"}))
	case "impossible fault":
		return withFault("decommission all")
	}
	return withKey(file, []string{"require"}, tomlTable{string(pick(t, "probe", server.Probes())): 1 << 40})
}

// judgesNothing matches the statement of a mode that gives no verdict.
var judgesNothing = regexp.MustCompile(`does not judge|-list runs nothing`)

func TestToolNeverPassesAPlantedViolation(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 12)
	maker, process, modes := newScenarioMaker(t), newToolProcess(t), allModes(t)
	outcomes := map[int]int{}
	rapid.Check(t, func(t *rapid.T) {
		m, workload := drawMode(t, modes), drawWorkload(t)
		if m.servesClients() {
			workload = "idle"
		}
		file := plantViolation(t, maker.drawScenario(t, workload))
		if workload != guestWorkload && pick(t, "Go API", []bool{false, false, false, false, true}) {
			if passesAsGoValue(t, maker.baseScenario(workload), file) {
				t.Fatalf("ok as a Go value:\n%s", encodeTable(file))
			}
			return
		}
		var flags []string
		for range pick(t, "flags", []int{0, 1, 1, 2}) {
			if f := m.drawFlag(t); f.name != "-real" || soak.Enabled() {
				flags = append(flags, f.words()...)
			}
		}
		exit, text := process.run(t, m, file, flags)
		outcomes[exit]++
		crashed := exit == run.ExitInternal || exit == run.ExitUsage && strings.Contains(text, "\ngoroutine ")
		if crashed || exit == run.ExitOK && !judgesNothing.MatchString(text) {
			t.Fatalf("%q %q exits with %d:\n%s\n%.1500s", m.command, flags, exit, encodeTable(file), text)
		}
	})
	t.Log("commands by exit code:", outcomes)
}

// passesAsGoValue assigns the keys of a file to the fields of a parsed scenario, and reports whether
// its run is ok.
func passesAsGoValue(t *rapid.T, base, file tomlTable) bool {
	s, err := scenarios.Parse(encodeTable(withKey(base, []string{"faults", "to"}, nil)))
	if err == nil {
		_, err = toml.Decode(encodeTable(file), s)
	}
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		return false
	}
	res, err := scenarios.Run(r, scenarios.Options{})
	return err == nil && checker.Worst(res.Verdicts...) == checker.OK
}

// The property above would hold trivially if its scenarios failed without the planted violation.
func TestToolPassesTheBaseScenarios(t *testing.T) {
	soak.Slow(t)
	maker := newScenarioMaker(t)
	for _, workload := range append([]string{"mixed", "pgbench", "bank", "idle"}, soak.Size(nil, []string{guestWorkload})...) {
		r, err := run.Once(newRunner(), maker.request(maker.baseScenario(workload)), false)
		if err != nil {
			t.Fatal(workload, err)
		}
		if r.Exit != run.ExitOK || len(r.Warnings) > 0 {
			t.Errorf("%s: %s: %+v, warnings %q", workload, r.Outcome, r.Verdicts, r.Warnings)
		}
	}
}

// Likewise, no mode may fail every scenario. exec and survive add faults of their own, which it need not pass.
func TestToolPassesInEveryMode(t *testing.T) {
	soak.Only(t)
	maker, process := newScenarioMaker(t), newToolProcess(t)
	for _, m := range allModes(t) {
		workload := "mixed"
		if m.servesClients() {
			workload = "idle"
		}
		if exit, text := process.run(t, m, maker.baseScenario(workload), nil); exit != run.ExitOK && !strings.Contains(text, "passes without faults") && !strings.Contains(text, "kept") {
			t.Errorf("%q exits with %d:\n%s", m.command, exit, text)
		}
	}
}

// effectOf returns the part of a result that a setting must change.
func effectOf(r *run.Result) string {
	return fmt.Sprint(r.Trace, r.Verdicts, r.Obligations, r.Goals, r.Ranges, r.Topology, len(r.Coverage))
}

func hasSuccess(r *run.Result) bool {
	for _, op := range r.Operations {
		if op.OK > 0 {
			return true
		}
	}
	return false
}

// mentions reports whether one of the lines names a key, or the table that has it.
func mentions(lines []string, k spec.Key) bool {
	text := " " + strings.NewReplacer("[", " ", "]", " ", ",", " ", "."+spec.Element(0), "").Replace(strings.Join(lines, " ")) + " "
	for n := 1; n < len(k.Path); n++ {
		if strings.Contains(text, " "+strings.Join(k.Path[:n], ".")+" has no effect") {
			return true
		}
	}
	return strings.Contains(text, " "+k.Name()+" ")
}

func TestToolIgnoresNoKey(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 20)
	maker := newScenarioMaker(t)
	results, outcomes := map[string]*run.Result{}, map[string]int{}
	resultOf := func(file tomlTable) *run.Result { // nil if it is refused
		text := encodeTable(file)
		if _, known := results[text]; !known {
			q := maker.request(file)
			_, seed := newRunner().Recorded(q.Scenario)
			q.Seed, q.Sample = max(seed, 1), true
			results[text], _ = run.Once(newRunner(), q, false)
		}
		return results[text]
	}
	rapid.Check(t, func(t *rapid.T) {
		workload := drawWorkload(t)
		file := maker.drawScenario(t, workload)
		k, changed := maker.drawChange(t, file)
		after := resultOf(changed)
		if after == nil {
			outcomes["refused"]++
			return
		}
		t.Log(encodeTable(changed))
		explains := func(r *run.Result) bool { return mentions(slices.Concat(r.Warnings, r.Notes, r.Conditions), k) }
		switch before := resultOf(file); {
		case after.Exit == run.ExitInternal:
			t.Fatalf("%s = %v is an internal error in %s: %.600s", k.Name(), valueAt(changed, k.Path), workload, after.Internal)
		case before != nil && before.Trace != after.Trace && strings.Contains(" "+strings.Join(after.Warnings, " "), " "+k.Name()+" has no effect"):
			t.Fatalf("%s = %v changes the run of %s, although the output denies that", k.Name(), valueAt(changed, k.Path), workload)
		case before == nil || effectOf(before) != effectOf(after):
			outcomes["changed"]++
		case explains(after) || explains(before): // the change may have restored the default
			outcomes["explained"]++
		case k.Path[0] == "workload" && after.Exit != run.ExitOK && !hasSuccess(after):
			outcomes["no operation succeeded"]++ // which the verdict reports
		default:
			t.Fatalf("%s = %.60s changes nothing in %s, and the output does not say why", k.Name(), fmt.Sprint(valueAt(changed, k.Path)), workload)
		}
	})
	t.Log(outcomes)
}

var (
	// unstableText matches wall times, random file names, and the commands that repeat the flags.
	unstableText = regexp.MustCompile(`(?m)simulated in .*|"wall_ns": ?\d+|\S*/simulate .*|sweep-\S+`)
	// schedulingHelp matches the help of the flags that only decide when or whether runs are made.
	schedulingHelp = regexp.MustCompile(`at the same time|^wall time|in an order|only shard|^start no more runs`)
)

func TestToolIgnoresNoFlag(t *testing.T) {
	soak.Slow(t)
	soak.QuickChecks(t, 6)
	process := newToolProcess(t)
	// The output of a session with outside clients differs each time, so any flag would seem to matter.
	modes := slices.DeleteFunc(allModes(t), mode.servesClients)
	file, outputs := newScenarioMaker(t).baseScenario("mixed"), map[string]string{}
	outputOf := func(t *rapid.T, m mode, flags []string) string { // "" if it is refused or tests nothing
		line := fmt.Sprint(m.command, flags)
		if _, known := outputs[line]; !known {
			exit, text := process.run(t, m, file, flags)
			outputs[line] = fmt.Sprint(exit, unstableText.ReplaceAllString(text, ""))
			if exit == run.ExitUsage || exit == run.ExitVacuous {
				outputs[line] = ""
			}
		}
		return outputs[line]
	}
	rapid.Check(t, func(t *rapid.T) {
		m := drawMode(t, modes)
		f, other := m.drawFlag(t), m.drawFlag(t)
		var flags []string
		if other != f && other.name != "-real" && rapid.Bool().Draw(t, "with another flag") {
			flags = other.words()
		}
		if schedulingHelp.MatchString(f.doc) || f.name == "-real" && !soak.Enabled() {
			t.Skip("rapid draws another case: scheduling flags change no result, and -real needs a soak run")
		}
		if after := outputOf(t, m, slices.Concat(flags, f.words())); after != "" && after == outputOf(t, m, flags) {
			t.Fatalf("%s changes nothing in simulate %q %q, and the output does not say why", f.name, m.command, flags)
		}
	})
}

func TestToolNamesIgnoredSettings(t *testing.T) {
	soak.Slow(t)
	const uninvoked = `{:process 0 :type :invoke :f :write :value 1}
{:process 0 :type :ok :f :write :value 1}
{:process 0 :type :ok :f :read :value 1}`
	maker := newScenarioMaker(t)
	script := filepath.Join(t.TempDir(), "plain.sql")
	if err := os.WriteFile(script, []byte("SELECT 1;\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		keys, command string
		exit          int
		text          string
	}{
		{`workload = { name = "bank", txn.scan = 1 }`, "-scenario FILE -until 1ms", run.ExitVacuous, "workload.txn.scan has no effect"},
		{`without = ["c1"]`, "-scenario FILE -until 1ms", run.ExitVacuous, "without has no effect"},
		{`workload = { name = "pgbench", pgbench.script = [{ file = "a.sql", text = "\\if false\nSELECT 1;\n\\endif" }] }`, "-scenario FILE", run.ExitVacuous, "it sent none of its SQL"},
		{`workload = { name = "pgbench", pgbench.script = [{ file = "a.sql", text = "SELECT 2;\n\\if false\nSELECT 1;\n\\endif" }] }`, "-scenario FILE", run.ExitOK, "partly tested: script"},
		{"", "check -model register -details -", run.ExitOK, "1 of 2 operations have no invocation"},
		{`workload = { name = "mixed" }`, "-scenario FILE -seeds 1-2 -search", run.ExitOK, "no run was guided"},
		{"", "-scenario FILE -reference none", run.ExitUsage, "-reference needs the workload"},
		{`always = ["SELECT false"]`, "sql -scenario FILE " + script, run.ExitOK, "does not judge the scenario's invariants"},
		{"", "sql -scenario FILE -test " + script, run.ExitVacuous, "no record was tested"},
	} {
		t.Chdir(t.TempDir())
		file := maker.request(decodeTable(smallCluster + c.keys)).Scenario
		var out bytes.Buffer
		console := &output.Console{In: strings.NewReader(uninvoked), Out: &out, Err: &out, Now: time.Now}
		exit := dispatch(console, strings.Fields(strings.Replace(c.command, "FILE", file, 1)), newRuns(console))
		if exit != c.exit || !strings.Contains(out.String(), c.text) {
			t.Errorf("%s with %s: exit %d, want %d and %q:\n%s", c.command, c.keys, exit, c.exit, c.text, &out)
		}
	}
}

func TestToolWarnsOfIgnoredGoFields(t *testing.T) {
	s := scenarios.Default().OneRegion(1)
	s.Workload.YCSB.Records = 5
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(fmt.Sprint(r.Scenario.Warnings), "workload.ycsb has no effect") {
		t.Errorf("the warnings are %q", r.Scenario.Warnings)
	}
}
