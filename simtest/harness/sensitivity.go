package harness

import (
	"slices"

	"simulacrum/checker"
	"simulacrum/simtest/run"
)

// addSensitivity adds what the checks could have found, and warns of those that may be unable to fail.
func (o *Outcome) addSensitivity(out *run.Result) {
	out.Sensitivity = checker.Sensitivities(o.Verdicts)
	warnings := checker.SensitivityWarnings(o.Verdicts)
	out.Warnings = slices.Concat(warnings, out.Warnings)
	out.Caveats = slices.Concat(warnings, out.Caveats)
}
