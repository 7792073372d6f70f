package harness

import (
	"fmt"
	"slices"

	"simulacrum/sim/env"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// ProbeSection returns the part of -list that names probes, each once.
func ProbeSection(probes []env.Probe) run.Section {
	section := run.Section{Title: "probes"}
	for _, p := range probes {
		section.Entries = appendNew(section.Entries, run.Entry{Name: string(p)})
	}
	return section
}

// KnobSection returns the part of -list that describes knobs, each once.
func KnobSection(knobs []*env.Knob) run.Section {
	section := run.Section{Title: "knobs"}
	for _, k := range knobs {
		doc := fmt.Sprintf("%s, from %s to %s: %s", spec.SettingOf(k, k.Default), spec.SettingOf(k, k.Min), spec.SettingOf(k, k.Max), k.Doc)
		section.Entries = appendNew(section.Entries, run.Entry{Name: k.Name, Doc: doc})
	}
	return section
}

func appendNew(entries []run.Entry, e run.Entry) []run.Entry {
	if slices.Contains(entries, e) {
		return entries
	}
	return append(entries, e)
}
