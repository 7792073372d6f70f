package runner

import (
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/simtest/program"
	"simulacrum/simtest/run"
)

func TestDrawnFaultsWaitForPrograms(t *testing.T) {
	soak.Slow(t)
	const startup = 8 * time.Second
	text, _, _ := strings.Cut(application, "from =")
	text = strings.Replace(text, `, "probe"]`, "]\nenv = [\"STARTUP="+startup.String()+"\"]", 1) + "families = [\"process\"]\nprobes = true\n"
	for extra, waits := range map[string]bool{"": true, `from = "1s"`: false} {
		runner, file := program.With(Scenarios{}), writeApplication(t, text+extra)
		for _, duration := range []time.Duration{0, 6 * time.Second} {
			setup, _, err := runner.Prepare(run.Request{Scenario: file, Seed: 1, Duration: duration})
			if err != nil {
				t.Fatal(err)
			}
			if len(setup.Plan.Faults) == 0 {
				t.Fatal("no fault was drawn")
			}
			for _, f := range setup.Plan.Faults {
				if late := max(f.At.T, f.At.After) > startup; late != waits {
					t.Errorf("with %q and -duration %v: %s", extra, duration, f)
				}
			}
		}
	}
}
