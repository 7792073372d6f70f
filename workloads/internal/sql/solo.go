package sql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/queries"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// job is a fixed amount of work that needs only one client at a time.
type job struct {
	// steps is the number of calls of step that must finish without an error.
	steps int
	// step returns a finding or nil, and the number of comparisons that it judged.
	step func(t env.Task, c *driver.Client) (*queries.Finding, int, error)
	noun string // names a step
	// claim is how long the other clients wait for a step. 0 stands for defaultClaim.
	claim time.Duration
	// memory returns the region and the batch size of the last step's database in memory. It is nil if
	// steps use the cluster of the run.
	memory func() (region string, batchRows int)
	// interruptions, if set, returns the statements during which a client died.
	interruptions func() []driver.Interruption
	// counts, if set, returns further counts for the verdict.
	counts func() []checker.Count
}

const defaultClaim = 30 * time.Second

// soloScript runs a job. The other clients only probe whether the cluster is available.
type soloScript struct {
	*driver.Base
	job
	worker       claim
	done, judged int
	finding      *queries.Finding
	foundAt      uint64 // the event of the finding
}

// solo is the workload of a soloScript. Its clients never conflict, so it has its own vacuity check.
type solo struct {
	*driver.Transactional
	script *soloScript
}

func newSolo(newJob func() job) func(b *driver.Base) (driver.Workload, error) {
	return func(b *driver.Base) (driver.Workload, error) {
		s := &soloScript{Base: b, job: newJob()}
		if b.Comparison != nil {
			s.job = newStoredJob(b.Comparison, s.memory != nil)
		}
		return &solo{&driver.Transactional{Base: b, Script: s}, s}, nil
	}
}

// BelowQuota implements driver.Quota.
func (w *solo) BelowQuota(*history.History) bool { return w.script.unfinished() }

// Check implements driver.Workload.
func (w *solo) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	all := w.Transactional.Check(h, ctx)
	v := checker.Vacuity(h, nil)
	if s := w.script; s.finding == nil && (s.unfinished() || s.judged == 0) {
		v.Valid, v.Summary = checker.Vacuous, fmt.Sprintf("too little happened: %d of %s finished", s.done, checker.Plural(s.steps, s.noun))
	}
	all[slices.IndexFunc(all, func(o checker.Verdict) bool { return o.Check == v.Check })] = v
	return all
}

func (s *soloScript) unfinished() bool { return s.finding == nil && s.done < s.steps }

func (s *soloScript) Setup(t env.Task, c *driver.Client) error { return driver.AwaitNodes(t, c) }

func (s *soloScript) Once(t env.Task, c *driver.Client) driver.Outcome {
	if !s.unfinished() || !s.worker.take(c, cmp.Or(s.claim, defaultClaim)) {
		return driver.Outcome{}
	}
	found, judged, err := s.step(t, c)
	if s.judged += judged; found != nil {
		s.finding = found
		c.NoteEvent(&s.foundAt)
	} else if err == nil {
		s.done++
	}
	return driver.Outcome{Err: err}
}

func (s *soloScript) Wants() []string { return nil }

func (s *soloScript) Check(*history.History, driver.Context) []checker.Verdict {
	v := checker.Verdict{Check: "queries", Valid: checker.OK, Unjudged: s.judged == 0 && s.finding == nil, Counts: []checker.Count{{Name: "comparisons", N: int64(s.judged)}},
		Summary: fmt.Sprintf("%s on %s agreed", checker.Plural(s.judged, "comparison"), checker.Plural(s.done, s.noun))}
	if s.counts != nil {
		for _, count := range s.counts() {
			v.Counts, v.Summary = append(v.Counts, count), fmt.Sprintf("%s; %d %s", v.Summary, count.N, count.Name)
		}
	}
	if s.finding != nil {
		v.Details, v.Event = []string{s.finding.String()}, s.foundAt
		v.Valid, v.Summary = checker.Violation, failureSummary(s.finding)
		s.WrongResults = []repro.Case{s.failedCase(v.Check)}
	}
	if s.interruptions != nil {
		s.Interruptions = s.interruptions()
	}
	return []checker.Verdict{v}
}

// failureSummary describes a finding. Its first words are the same wherever the comparison has run, since
// they identify the failure of a kept file.
func failureSummary(f *queries.Finding) string {
	return "a generated statement failed: " + strings.TrimPrefix(firstLine(f.String()), "-- ")
}

// failedCase returns the finding with the database on which it occurred.
func (s *soloScript) failedCase(check string) repro.Case {
	c := s.finding.Case(check)
	c.Stored = s.finding.Stored()
	if s.memory != nil {
		c.Cluster = clusterLike(s.memory())
		if c.Stored != nil {
			c.Stored.Region, c.Stored.BatchRows = s.memory()
		}
	}
	return c
}
