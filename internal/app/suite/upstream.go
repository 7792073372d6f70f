package suite

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/checker"
	"simulacrum/internal/app/inject"
	"simulacrum/internal/app/interleave"
	"simulacrum/internal/app/monitor"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/racesearch"
	"simulacrum/internal/app/upstream"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// upstreamCaveat states what a run on a real server leaves out.
const upstreamCaveat = "-upstream cannot replay a run exactly, crash nodes or lose regions, or check the order of all transactions; it judges races only around holds"

// openServer connects to the server of -upstream, and makes the copy from which all runs start. The
// user's database must be without sessions only during this call.
func (r *suiteRunner) openServer() (err error) {
	r.server, err = upstream.Open(r.ctx, r.Upstream)
	if err == nil {
		r.template, err = r.server.Copy()
	}
	if err != nil {
		return &run.UsageError{What: "-upstream: " + err.Error()}
	}
	if n := r.server.Removed; n > 0 {
		fmt.Fprintf(r.console.Err, "removed %s that a killed command had left\n", checker.Plural(n, "database"))
	}
	return nil
}

// scrubFile removes the server's password from a command's output. server may be nil.
func scrubFile(name string, server *upstream.Server) error {
	if server == nil {
		return nil
	}
	data, err := os.ReadFile(name)
	if scrubbed := server.Scrub(string(data)); err == nil && scrubbed != string(data) {
		err = os.WriteFile(name, []byte(scrubbed), 0o600)
	}
	return err
}

func (t *trial) isolation() upstream.Isolation {
	return upstream.Isolation{Default: strings.ReplaceAll(t.config.Isolation, "-", " "), Upgrade: t.cluster.Upgraded}
}

type serverDatabase struct {
	*monitor.Session
	copy *upstream.Copy
}

// startOnServer starts a run on a new copy. The setup runs on the template itself, without invariants.
func (t *trial) startOnServer() (database, error) {
	d := serverDatabase{copy: t.template}
	err := os.MkdirAll(t.cluster.Dir, 0o755)
	if err == nil && !t.isSetup {
		d.copy, err = t.template.Clone()
	}
	if err == nil {
		races := racesearch.Config{Strict: true, Accept: t.config.Accept, Hold: spec.Duration(t.config.Hold)}
		config := monitor.Config{Copy: d.copy, Isolation: t.isolation(), Races: races}
		if !t.cluster.WithoutInvariants {
			config.Always = t.config.Invariants
		}
		d.Session, err = monitor.Start(config)
	}
	return d, err
}

func (d serverDatabase) finish(s *session) error {
	s.Result = *d.Stop()
	s.Remarks.Add(checker.Detail, d.copy.Refusals()...)
	if s.trial.isSetup {
		return nil
	}
	return d.copy.Drop()
}

// replayCopy is an interleave.Database on a real server. Replayed statements pass through a proxy
// like the suite's own, which keeps them within the copy.
type replayCopy struct {
	copy      *upstream.Copy
	isolation upstream.Isolation
	proxy     *pgproxy.Proxy
}

// Clone implements interleave.Cloner.
func (d replayCopy) Clone() (_ interleave.Database, err error) {
	d.copy, err = d.copy.Clone()
	if err == nil {
		d.proxy, err = pgproxy.Listen(d.copy.ProxyConfig(d.isolation))
	}
	return d, err
}

func (d replayCopy) Connect(ctx context.Context, login pgproxy.Login) (*pgconn.PgConn, error) {
	return connectAs(ctx, d.copy.URL(d.proxy.Addr()), login)
}

func (d replayCopy) Close() error {
	d.proxy.Close()
	return d.copy.Drop()
}

// concludeUnrecorded returns the result of a run that has no recording, and writes its report if it
// has failed. again is the command line that runs it again, and application names what it tests.
func (s *session) concludeUnrecorded(again, application string) (*run.Result, error) {
	r := &run.Result{Seed: s.trial.seed, Wall: int64(s.wall), Trace: run.NoTrace, Faults: inject.FaultCounts(s.Injections), Obligations: s.Obligations, Triage: s.triage}
	if server := s.trial.server; server != nil {
		r.Topology = "PostgreSQL " + server.Version
		s.Remarks.Add(checker.Detail, upstreamCaveat)
		for _, v := range s.Verdicts { // a statement may have the password as a value
			for i := range v.Details {
				v.Details[i] = server.Scrub(v.Details[i])
			}
		}
	}
	r.Goals, s.Verdicts = s.Goals, checker.Settle(s.Verdicts, s.Remarks, s.trial.config.Waive)
	r.ShowRemarks(s.Remarks.With(s.Verdicts...), s.trial.config.Waive)
	for _, v := range s.Verdicts {
		shown := run.Verdict{Check: v.Check, Verdict: v.Valid.String(), Liveness: v.Check == checkTimeout, Unjudged: v.Unjudged, Summary: v.Summary}
		shown.Anomalies = guarantee.AnomaliesOf(&v)
		if v.Valid != checker.OK {
			shown.Details = v.Details
		}
		r.Verdicts = append(r.Verdicts, shown)
	}
	r.Design = &run.Design{System: application + " on " + cmp.Or(r.Topology, "the simulated database"), Application: true}
	r.Circumstances.Faulted = slices.ContainsFunc(r.Faults, func(f run.FaultCount) bool { return f.Effects > 0 })
	r.Judge()
	if r.Exit == run.ExitOK {
		return r, nil
	}
	r.Sketch = s.raceSketch()
	page := report.Report{
		Title: "A test suite on " + cmp.Or(r.Topology, "the simulated database"), Scenario: "exec", Seed: r.Seed, WallTime: s.wall, SimTime: s.wall,
		Verdicts: s.Verdicts, Judged: r.JudgedVerdicts(), Faults: inject.ReportRows(s.Injections), Warnings: slices.Concat(r.Warnings, r.Remarks), Reproduce: again, Race: r.Sketch, Circumstances: &r.Circumstances,
	}
	r.Files = []string{filepath.Join(s.dir, "index.html")}
	return r, page.Write(s.dir)
}

// raceSketch returns the race that has failed the run, without the server's password, or nil.
func (s *session) raceSketch() *report.Sketch {
	sketch := s.Races.Search.Sketch()
	if sketch != nil && s.trial.server != nil {
		for i := range sketch.Race {
			sketch.Race[i].Text = s.trial.server.Scrub(sketch.Race[i].Text)
		}
	}
	return sketch
}
