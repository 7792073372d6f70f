package main

import (
	"fmt"
	"path/filepath"

	"simulacrum/internal/tools/coverage/decision"
)

// checkProbe returns an error if a past bug has no probe, or if the lines "probe" of any mutant do
// not fit the unpatched code. It writes temporary files below dir.
func (l *Lab) checkProbe(m Mutant, dir string) error {
	resolve := m.Probe.Places
	if m.Harms != "" {
		resolve = m.Probe.Resolve
	}
	decisions, err := resolve(l.Root, m.Files)
	if err != nil {
		return err
	}
	// Only an expression of the header can fail to compile, so most patches need no second check.
	replace := map[string]string{}
	for file, text := range decision.Guarded(decisions) {
		guarded := filepath.Join(dir, "probe", file)
		if err := writeFile(guarded, []byte(text)); err != nil {
			return err
		}
		replace[filepath.Join(l.Root, file)] = guarded
	}
	if err := l.types.check(replace); err != nil {
		return fmt.Errorf("correct the probe's expression after \"when\": %w", err)
	}
	return nil
}
