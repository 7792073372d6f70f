package program

import (
	"strings"
	"testing"

	"simulacrum/simtest"
	"simulacrum/simtest/run"
)

func TestOptionsWithoutEffectAreRefused(t *testing.T) {
	for option, key := range map[string]string{
		`program.race = true`:      "program.race",
		`program.allow-exit = [1]`: "program.allow-exit",
		`client.timeout = "3s"`:    "client",
		`checks.model = "watch"`:   "checks.model",
	} {
		const client = "ports = [80]\n[client]\nport = 80\nread = 'GET /{key}'\nwrite = 'PUT /{key} {value}'\n"
		file := constantsScenario(t, client+"[vary.choices]\nmode = ['', '"+option+"']")
		_, err := With(simtest.Systems{}).Run(run.Request{Scenario: file, Seed: 1, Out: t.TempDir()})
		if want := "vary.choices.mode sets " + key + ","; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", option, err, want)
		}
	}
}
