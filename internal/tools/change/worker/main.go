// Worker makes the runs of the command change, which builds it with an instrumented database. Package trial
// describes its input and its output.
package main

import (
	"encoding/json"
	"fmt"
	"os"

	_ "simulacrum/internal/host/roomy"
	"simulacrum/internal/tools/change/tap"
	"simulacrum/internal/tools/change/trial"
	"simulacrum/scenarios"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/run"
)

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	os.Stdout = os.Stderr // changed code may print
	hello := trial.Hello{UsedEarly: tap.UsedEarly}
	for _, name := range run.AllScenarios(runner.Scenarios{}) {
		s, err := scenarios.Load(name) // a run reports the error
		hello.Scenarios = append(hello.Scenarios, trial.Scenario{Name: name, SQL: err == nil && s.SpeaksSQL()})
	}
	err := out.Encode(hello)
	for err == nil && in.More() {
		var q trial.Request
		if err = in.Decode(&q); err == nil {
			err = out.Encode(execute(q))
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
