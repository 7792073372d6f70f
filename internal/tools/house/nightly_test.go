package house

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"simulacrum/internal/host/soak"
)

// The workflow runs every part of .ci/nightly, and does not end a part before its steps' own limits.
func TestNightlyWorkflow(t *testing.T) {
	soak.Needs(t, "bash")
	root := os.DirFS("../../..")
	var workflow struct {
		Jobs struct {
			Nightly struct {
				Minutes  int `yaml:"timeout-minutes"`
				Strategy struct{ Matrix struct{ Part []string } }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(fileText(t, root, ".github/workflows/nightly.yml")), &workflow); err != nil {
		t.Fatal(err)
	}
	job := workflow.Jobs.Nightly

	script := exec.Command("bash", "../../../.ci/nightly", "-limits")
	script.Env = append(os.Environ(), "CI_GO=local") // nothing is to be downloaded
	limits, err := script.Output()
	if err != nil {
		t.Fatal(err)
	}
	var parts []string
	for line := range strings.Lines(string(limits)) {
		var part string
		var minutes int
		if _, err := fmt.Sscan(line, &part, &minutes); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		parts = append(parts, part)
		if minutes >= job.Minutes {
			t.Errorf("the steps of %s may take %d minutes, and its job has %d: split the part", part, minutes, job.Minutes)
		}
	}
	if !slices.Equal(parts, job.Strategy.Matrix.Part) {
		t.Errorf("the script has the parts %v, and the workflow %v", parts, job.Strategy.Matrix.Part)
	}
}
