package sweep

import (
	"path/filepath"
	"time"

	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
)

// Histories collects the results of recorded histories, for an analysis like that of a sweep.
type Histories struct {
	sum       summary
	locations map[string]analysis.Location
	refused   []string
}

// Add adds the result of a history, whose Scenario is its file. command checks it again, and folder
// has its report. That must be a subfolder of the one that Write gets.
func (h *Histories) Add(r *run.Result, command, folder string) {
	if h.locations == nil {
		h.locations = map[string]analysis.Location{}
	}
	h.locations[r.Scenario] = analysis.Location{Command: command, Report: linkTo(folder)}
	h.sum.add(r)
}

// Refuse records that a history could not be read.
func (h *Histories) Refuse(reason error) {
	h.refused = append(h.refused, "Not checked: "+reason.Error())
}

// Write writes the analysis into a folder, and returns the path of its page. command and exit are
// those of the check of all histories.
func (h *Histories) Write(dir, command string, exit int) (page string, err error) {
	c := h.sum.campaign()
	c.Recorded, c.Exit, c.Command, c.Build = true, exit, command, run.CurrentBuild("").String()
	c.Date = time.Now().UTC().Format(time.DateOnly)
	c.Notes, c.NotRun = h.refused, len(h.refused)
	c.Locate = func(r analysis.Run) analysis.Location { return h.locations[r.Scenario] }
	for _, f := range h.sum.findings() {
		f.Runs, f.Location = h.sum.Runs, c.Locate(f.Smallest)
		c.Findings = append(c.Findings, f.Finding)
	}
	return filepath.Join(dir, pageName), writeDocument(dir, analysis.New(c), 0o666)
}
