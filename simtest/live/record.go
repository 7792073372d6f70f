package live

import (
	"fmt"
	"os"
	"path/filepath"

	"simulacrum/internal/app/outside"
	"simulacrum/internal/app/suite"
)

// Names of the files in Config.Dir.
const (
	ScenarioFile = suite.ScenarioFile // "scenario.toml"
	LogFile      = suite.LogFile      // "outside.log"
)

// keep writes the scenario and begins the record, so that even a crash of the simulator can be replayed.
func (s *Session) keep() error {
	if s.cfg.Dir == "" {
		return nil
	}
	if err := os.MkdirAll(s.cfg.Dir, 0o755); err != nil {
		return err
	}
	pinned := s.resolved.Pin()
	pinned.Outside = LogFile
	if pinned.Snapshot != "" { // it stays in the folder of the earlier session
		path, err := filepath.Abs(pinned.Snapshot)
		if err != nil {
			return err
		}
		pinned.Snapshot = path
	}
	if err := os.WriteFile(filepath.Join(s.cfg.Dir, ScenarioFile), []byte(pinned.String()), 0o644); err != nil {
		return err
	}
	log := filepath.Join(s.cfg.Dir, LogFile)
	s.resolved.Scenario.Outside = log
	var err error
	s.log, err = outside.Create(log)
	return err
}

func (s *Session) record(inputs []outside.Input) {
	if s.log == nil || len(inputs) == 0 {
		return
	}
	if err := s.log.Add(inputs); err != nil {
		fmt.Fprintln(os.Stderr, "simulate: the session can no longer be recorded:", err)
		s.log = nil
	}
}
