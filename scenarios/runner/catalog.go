package runner

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/rules"
	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/scenarios"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// Catalog lists everything that can be named.
func (h Scenarios) Catalog() []run.Section {
	return []run.Section{
		{Title: "scenarios", Doc: foundDoc(), Entries: scenarioEntries(h.Scenarios())},
		{Title: "workloads", Entries: workloadEntries()},
		{Title: "faults", Doc: faultsDoc, Entries: faultEntries()},
		{Title: "checks", Entries: checkEntries()},
		harness.ProbeSection(server.Probes()),
		harness.KnobSection(server.Knobs()),
		coverageSection(),
		ruleSection(),
	}
}

func coverageSection() run.Section {
	s := run.Section{Title: "optimizer rules and SQL operators", Doc: "A sweep that runs SQL lists those that it never used.", Coverage: true}
	for _, p := range server.CoverageProbes() {
		if !strings.HasPrefix(string(p), rules.Prefix) {
			s.Entries = append(s.Entries, run.Entry{Name: string(p)})
		}
	}
	return s
}

func ruleSection() run.Section {
	s := run.Section{Title: "database rules", Doc: "A rule's probe fires when the rule decides something. A sweep lists the rules that never did.", Coverage: true}
	for _, r := range rules.All() {
		s.Entries = append(s.Entries, run.Entry{Name: string(r.Probe), Doc: r.Text})
	}
	return s
}

// faultsDoc is what the lines of all faults have in common.
const faultsDoc = `A fault starts at a time: at T+12.5s crash n2 for 4s; or with a probe: at probe "NAME" n3 #1 crash for 4s. ` +
	`Targets are n2, c1, region:us-east, zone:us-east/a, rack:us-east/a/1 or all, or several of these; times=6 every=9s repeats it.`

// foundDoc tells of the runs that have scenarios of their own and no place in a list.
func foundDoc() string {
	found := scenarios.Found()
	return fmt.Sprintf("There are also %d recorded runs that once found a bug: %s and others in scenarios/found.", len(found), found[0])
}

// notInAll lists the scenarios that run only by their names.
var notInAll = []string{
	// These execute no statement of the database alone, catch no mutant alone, and have no check of
	// their own; see internal/tools/mutants -contributions.
	"calm", "drain", "regional-by-row",
	// It is regional-by-row under three written faults, for a first run.
	"showcase",
	// It finds new differences from PostgreSQL so often that no sweep of all would pass.
	"sql-corpus",
}

// scenarioEntries returns the catalog's entries for built-in scenarios.
func scenarioEntries(names []string) []run.Entry {
	var list []run.Entry
	for _, name := range names {
		doc, err := scenarios.Doc(name)
		if err != nil {
			panic("simulate: an embedded scenario does not load: " + err.Error())
		}
		entry := run.Entry{Name: name, Doc: strings.Join(strings.Fields(doc), " "), NotInAll: slices.Contains(notInAll, name)}
		if entry.NotInAll {
			entry.Doc += " It is not part of -scenario all."
		}
		list = append(list, entry)
	}
	return list
}

func workloadEntries() []run.Entry {
	var list []run.Entry
	for _, name := range scenarios.Workloads().Names() {
		list = append(list, run.Entry{Name: name, Doc: scenarios.Workloads().Doc(name)})
	}
	return list
}

func faultEntries() []run.Entry {
	var list []run.Entry
	for _, k := range nemesis.AllKinds() {
		list = append(list, run.Entry{Name: k.String(), Doc: fmt.Sprintf("%s: %s; such as %q", k.Family(), k.Doc(), k.Example())})
	}
	return list
}

func checkEntries() []run.Entry {
	var list []run.Entry
	for _, c := range scenarios.CheckDocs() {
		list = append(list, run.Entry{Name: c.Name, Doc: c.Doc})
	}
	return list
}
