package main

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"simulacrum/internal/host/source"
	"simulacrum/internal/host/status"
	"simulacrum/internal/tools/coverage/decision"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/internal/tools/patch"
)

// buildWithOverlay builds simulate into -out, without coverage counters. write puts files into a
// temporary folder, and returns which files of the module they replace.
func (c *command) buildWithOverlay(write func(dir string) (map[string]string, error)) error {
	defer status.Begin("building simulate").End()
	dir, err := os.MkdirTemp("", "overlay")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	replace, err := write(dir)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(c.out, 0o777); err != nil {
		return err
	}
	return patch.WithOverlay(dir, "simulate", replace, func(flags []string) error {
		return source.BuildCommand(".", table.Command, table.Binary(c.out), flags...)
	})
}

// writeOverlay writes new texts for files of the module below dir, and adds them to replace.
func writeOverlay[Text string | []byte](texts map[string]Text, dir string, replace map[string]string) error {
	for file, text := range texts {
		written := filepath.Join(dir, "module", file)
		if err := os.MkdirAll(filepath.Dir(written), 0o777); err != nil {
			return err
		}
		if err := os.WriteFile(written, []byte(text), 0o666); err != nil {
			return err
		}
		replace[filepath.FromSlash(file)] = written
	}
	return nil
}

// instrument writes the files that count decisions below dir, and adds them to replace.
func instrument(decisions []decision.Decision, dir string, replace map[string]string) error {
	module, err := table.Output(".", "go", "list", "-m")
	if err != nil {
		return err
	}
	texts, err := decision.Instrument(string(bytes.TrimSpace(module)), decisions, os.ReadFile)
	if err != nil {
		return err
	}
	return writeOverlay(texts, dir, replace)
}

// readRuns returns the part of a log that belongs to one sweep.
func readRuns(logFile string, scenarios []string, seeds table.Seeds) (decision.Log, error) {
	log, err := decision.ReadLog(logFile)
	maps.DeleteFunc(log, func(r decision.Run, _ []int) bool {
		return r.Seed < seeds.First || r.Seed > seeds.Last || !slices.Contains(scenarios, r.Scenario)
	})
	return log, err
}
