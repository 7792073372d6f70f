package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"simulacrum/simtest/run"
)

// batchSize is the number of seeds of one command. A command needs seconds to load its programs,
// and the time to a bug is rounded up to a whole batch.
const batchSize = 8

// batch is the stored result of consecutive seeds.
type batch struct {
	Scenario  string // a hash of its file
	CPU       time.Duration
	Undecided []uint64 // the seeds that neither passed nor had a violation
	Failures  []failure
}

// sweep is the runs of one version, from seed 1 on.
type sweep struct {
	simulator             simulator
	system                *system
	name, version, folder string
	scenarioHash          string
	batches               []batch
	built                 bool
	err                   error // why it cannot continue
}

func (s *sweep) resultsFile() string { return filepath.Join(s.folder, "results.json") }

// load reads the stored batches.
func (s *sweep) load() error {
	scenario, err := os.ReadFile(s.system.Scenario)
	if err != nil {
		return err
	}
	s.scenarioHash = fmt.Sprintf("%.6x", sha256.Sum256(scenario))
	text, err := os.ReadFile(s.resultsFile())
	if errors.Is(err, fs.ErrNotExist) {
		return os.MkdirAll(s.folder, 0o777)
	}
	if err == nil {
		err = json.Unmarshal(text, &s.batches)
	}
	if err != nil {
		return fmt.Errorf("%s: %w; remove it to start again", s.resultsFile(), err)
	}
	return nil
}

// save replaces the stored batches atomically, so that the command may be interrupted.
func (s *sweep) save() error {
	text, err := json.MarshalIndent(s.batches, "", " ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(s.resultsFile()+".new", text, 0o666); err != nil {
		return err
	}
	return os.Rename(s.resultsFile()+".new", s.resultsFile())
}

func (s *sweep) seeds() int { return batchSize * len(s.batches) }

func (s *sweep) cpu() (sum time.Duration) {
	for _, b := range s.batches {
		sum += b.CPU
	}
	return sum
}

func (s *sweep) simulate(out string, args ...string) ([]run.Result, time.Duration, error) {
	return s.simulator(append([]string{"-scenario", s.system.Scenario, "-from", s.version, "-out", out}, args...)...)
}

// extend runs and stores the next batch.
func (s *sweep) extend() error {
	// In a used folder, simulate would reuse the runs of an interrupted batch, which take no time.
	out, err := os.MkdirTemp(s.folder, "batch")
	if err != nil {
		return err
	}
	defer os.RemoveAll(out)
	if !s.built {
		if _, _, err := s.simulate(out, "-seed", "1", "-until", "1ms"); err != nil {
			return err
		}
		s.built = true
	}
	// A shard writes no reports, for which it would repeat its failures.
	seeds := fmt.Sprintf("%d-%d", s.seeds()+1, s.seeds()+batchSize)
	results, cpu, err := s.simulate(out, "-seeds", seeds, "-jobs", "1", "-shard", "0/1")
	if err != nil {
		return err
	}
	if len(results) != batchSize {
		return fmt.Errorf("only %d of the seeds %s have a result", len(results), seeds)
	}
	b := batch{Scenario: s.scenarioHash, CPU: cpu}
	for _, r := range results {
		if f := describe(r); len(f.Symptoms) > 0 {
			b.Failures = append(b.Failures, f)
		} else if r.Exit != 0 {
			b.Undecided = append(b.Undecided, r.Seed)
		}
	}
	s.batches = append(s.batches, b)
	fmt.Fprintf(os.Stderr, "%s, seeds %s: %d failed in %v\n", s.name, seeds, len(b.Failures), cpu.Round(time.Second))
	return s.save()
}

// sighting is the first failure that a bug has caused.
type sighting struct {
	seed uint64
	cpu  time.Duration
}

// find returns the first failure with the evidence, or nil.
func (s *sweep) find(e *evidence) (*sighting, error) {
	var cpu time.Duration
	for _, b := range s.batches {
		cpu += b.CPU
		for _, f := range b.Failures {
			shown, err := s.shows(f, e)
			if err != nil {
				return nil, err
			}
			if shown {
				return &sighting{f.Seed, cpu}, nil
			}
		}
	}
	return nil, nil
}

// shows reports whether a failure has the evidence, which may be nil.
func (s *sweep) shows(f failure, e *evidence) (bool, error) {
	if e == nil || !e.matchesReport(f.Report) {
		return false, nil
	}
	if e.Log == nil && e.UnlessLog == nil && e.Sequence == nil {
		return true, nil
	}
	logs, err := s.logs(f)
	return err == nil && e.matchesLogs(logs), err
}

// logs returns the output of a failure's machines, by name. The first call replays the run.
func (s *sweep) logs(f failure) (map[string]string, error) {
	folder := filepath.Join(s.folder, fmt.Sprint("seed-", f.Seed))
	if _, err := os.Stat(folder); err == nil {
		return readLogs(folder)
	}
	unchecked := folder + ".new"
	defer os.RemoveAll(unchecked)
	results, _, err := s.simulate(unchecked, "-seed", fmt.Sprint(f.Seed))
	if err != nil {
		return nil, err
	}
	if results[0].Trace != f.Trace {
		return nil, fmt.Errorf("seed %d now gives another run; use the earlier build, or remove %s", f.Seed, s.folder)
	}
	if err := os.Rename(unchecked, folder); err != nil {
		return nil, err
	}
	return readLogs(folder)
}
