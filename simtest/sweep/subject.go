package sweep

import (
	"os"
	"path/filepath"
	"slices"

	"simulacrum/internal/host/buildinfo"
	"simulacrum/simtest/internal/analysis"
)

// liveName stands for the scenario in the name of the author's file, if an outside program is tested.
const liveName = "exec"

// readCommentary reads the author's files of the sweep's scenarios.
func (s *sweeping) readCommentary() error {
	names := s.opts.Scenarios
	if _, live := s.runner.(LiveRunner); live {
		names = []string{liveName}
	} else if s.scenarioNames() == allScenarios {
		names = slices.Concat([]string{allScenarios}, names)
	}
	var subject string
	for _, name := range names {
		s.commentary.Subject = "" // each file may name the system, and the first name counts
		if err := s.commentary.Read(analysis.CommentaryFile(name)); err != nil {
			return err
		}
		if subject == "" {
			subject = s.commentary.Subject
		}
	}
	s.commentary.Subject = subject
	return nil
}

// commitOf returns the commit of the code that a scenario tests, or "" if that is unknown.
func (s *sweeping) commitOf(scenario *analysis.Scenario) string {
	var commit buildinfo.Commit
	_, live := s.runner.(LiveRunner)
	switch d := s.describe(scenario.Name); {
	case live || d.GuestBuild != "":
		commit = buildinfo.Commit{Hash: d.Commit, Modified: d.Modified}
	case scenario.Design != nil && scenario.Design.Application: // its SQL is beside the scenario's file
		if _, err := os.Stat(scenario.Name); err == nil {
			commit = buildinfo.CommitOf(filepath.Dir(scenario.Name))
		}
	default:
		build := s.currentBuild()
		commit = buildinfo.Commit{Hash: build.Commit, Modified: build.Modified}
	}
	if commit.Hash != "" && commit.Modified {
		return commit.Hash + " with local changes"
	}
	return commit.Hash
}
