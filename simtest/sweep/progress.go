package sweep

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/host/status"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// progress is the one line on stderr that tells how far a sweep is. Off a terminal
// it prints nothing.
type progress struct {
	console  *output.Console
	total    int
	start    time.Time
	last     time.Time
	finished int // runs, with those whose results were kept
	kept     int
	failed   int
}

// progressEvery is the least time between two changes of the line.
const progressEvery = 200 * time.Millisecond

func newProgress(c *output.Console, total, kept int) *progress {
	return &progress{console: c, total: total, finished: kept, kept: kept, start: c.Now()}
}

// done counts a run. The caller sees to it that only one calls at a time.
func (p *progress) done(r *run.Result) {
	p.finished++
	if r.Exit != run.ExitOK {
		p.failed++
	}
	now := p.console.Now()
	if !p.console.Live || now.Sub(p.last) < progressEvery {
		return
	}
	p.last = now
	left := time.Duration(float64(now.Sub(p.start)) / float64(p.finished-p.kept) * float64(p.total-p.finished))
	status.Draw(p.console.Err, "%d of %d runs, %d not ok, %v left", p.finished, p.total, p.failed, left.Round(time.Second))
}

// end removes the line.
func (p *progress) end() {
	if p.console.Live && !p.last.IsZero() {
		status.Erase(p.console.Err)
	}
}

// maxMissing is how many stretches of missing seeds are told one by one.
const maxMissing = 40

// missing are the seeds that have no result, in order. Of blocks, those that are not complete.
func (s *sweeping) missing() []span {
	var gaps []span
	for j, scenario := range s.trials.scenarios {
		own, ok := s.trials.own(j)
		if !ok {
			continue
		}
		next := own.First
		done := s.results.spans(scenario)
		slices.SortFunc(done, func(a, b span) int { return cmp.Compare(a.First, b.First) })
		for _, d := range append(done, span{First: own.Last + 1}) {
			if d.First > next {
				gaps = append(gaps, span{scenario, next, d.First - 1, own.Options})
			}
			next = d.Last + 1
		}
	}
	return gaps
}

// printProgress prints how many of the sweep's runs are stored, and which are missing.
func (s *sweeping) printProgress(sum *summary) error {
	if s.opts.JSON {
		return s.printSummaryLine(sum)
	}
	w := &strings.Builder{}
	ok := 0
	for _, t := range sum.Scenarios {
		ok += t.Outcomes[run.Outcomes[run.ExitOK]]
	}
	fmt.Fprintf(w, "%d of %d runs are done, %d not ok\n", sum.Runs, s.trials.size(), sum.Runs-ok)
	if sum.NotRun == 0 && ok == sum.Runs && sum.Exit != run.ExitOK {
		fmt.Fprintf(w, "the sweep as a whole is %s; the command below says why\n", sum.Outcome)
	}
	gaps := s.missing()
	if len(gaps) > 0 {
		what := "missing"
		if s.trials.blocked {
			what = fmt.Sprintf("missing, by blocks of %d seeds", blockSeeds)
		}
		fmt.Fprintf(w, "\n%s\n", what)
	}
	for i, g := range gaps {
		if i == maxMissing {
			fmt.Fprintf(w, "  ... and %d more intervals\n", len(gaps)-i)
			break
		}
		fmt.Fprintf(w, "  %s\n", g)
	}
	fmt.Fprintf(w, "\n%s\n", s.command())
	_, err := io.WriteString(s.console.Out, w.String())
	return err
}
