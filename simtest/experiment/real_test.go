package experiment

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSimulatedVariantGetsTheSpeedOfItsRealRuns(t *testing.T) {
	predicted := &variant{Cases: []string{"b", "predicted"}, Scenario: filepath.Join(t.TempDir(), "b.toml")}
	variants := []*variant{
		{Cases: []string{"a", "measured"}, Real: true, Speed: 1.2}, predicted, {Cases: []string{"b", "measured"}, Real: true, Speed: 0.6},
	}
	for scenario, want := range map[string]string{`hardware.cores = 2`: `speed = "60%"`, `hardware.speed = "5%"`: `speed = "5%"`} {
		if err := os.WriteFile(predicted.Scenario, []byte(scenario), 0o666); err != nil {
			t.Fatal(err)
		}
		err := setSpeed(predicted.Scenario, predicted.counterpart(variants).Speed)
		if text, _ := os.ReadFile(predicted.Scenario); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s became %s, error %v; want %s", scenario, text, err, want)
		}
	}
}
