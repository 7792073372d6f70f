package suite

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/checker"
	"simulacrum/internal/app/interleave"
	"simulacrum/internal/app/pgproxy"
	"simulacrum/internal/app/racesearch"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// startRecording returns the URL by which the suite reaches the database at address. If the trial
// records requests, that is the URL of a proxy, which runs until stop is called. stop is never nil.
func (s *session) startRecording(address string) (_ string, stop func(), err error) {
	stop = func() {}
	if !s.trial.records {
		return address, stop, nil
	}
	u, err := url.Parse(address)
	if err != nil {
		return "", stop, err
	}
	s.recorder = new(interleave.Recorder)
	_, hasPassword := u.User.Password()
	proxy, err := pgproxy.Listen(pgproxy.Config{
		AskPassword: hasPassword, KeepData: true, Observe: s.recorder.Observe,
		Connect: func(ctx context.Context, login pgproxy.Login) (*pgconn.PgConn, error) {
			return connectAs(ctx, address, login)
		},
	})
	if err != nil {
		return "", stop, err
	}
	u.Host = proxy.Addr()
	return u.String(), func() { proxy.Close() }, nil
}

// replayRequests runs the suite without faults, and then replays its requests against each other.
func (r *suiteRunner) replayRequests(seed uint64) (*session, error) {
	began := time.Now()
	t := r.newTrial(seed, nil)
	t.records = true
	s, err := t.run(r.ctx)
	if err == nil && checker.Worst(s.Verdicts...) == checker.Violation {
		s, err = r.classify(s)
	}
	if err != nil || s.triage != nil {
		return s, err
	}
	leave := r.gate.enter(false) // the replay takes the suite's locks
	ctx, cancel := context.WithTimeout(r.ctx, r.Timeout)
	defer cancel()
	found, err := s.recorder.Search(ctx, interleave.Config{Open: t.openForReplay, Always: r.Invariants, Selects: r.selectsRequest})
	leave()
	v := checker.Verdict{Check: checkInterleavings, Valid: checker.OK, Unjudged: found.Trials == 0}
	v.Summary = fmt.Sprintf("%s of requests in %s", checker.Plural(found.Requests, "kind"), checker.Plural(found.Trials, "interleaving"))
	if err != nil {
		v.Valid, v.Summary = checker.Unknown, "the replay of requests stopped "+output.OneLine(err.Error())
		if ctx.Err() != nil {
			v.Summary += "; raise -timeout, or select requests with -match"
		}
	}
	for _, gap := range found.Gaps {
		s.Remarks.Add(checker.Unobserved, "left out of the replay: "+gap)
	}
	if found.Untried != "" {
		s.Remarks.Add(checker.Detail, "left out of the replay: "+found.Untried)
	}
	r.judgeInterleavings(s, v, found.Races)
	s.Goals = append(s.Goals, racesearch.Goal(found.Trials))
	s.wall = time.Since(began)
	return s, errors.Join(r.ctx.Err(), s.discardRecording())
}

// discardRecording removes a recording whose replay would pass, since it lacks the interleavings.
func (s *session) discardRecording() error {
	if s.Report == nil || s.Verdicts[len(s.Verdicts)-1].Valid == checker.OK {
		return nil
	}
	s.Report = nil
	return errors.Join(os.Remove(filepath.Join(s.dir, ScenarioFile)), os.Remove(filepath.Join(s.dir, LogFile)))
}

func (t *trial) openForReplay() (interleave.Database, error) {
	if t.template != nil {
		return replayCopy{copy: t.template, isolation: t.isolation()}.Clone()
	}
	config := t.cluster
	config.Dir, config.WithoutInvariants = "", true
	cluster, err := t.config.Simulator(config)
	return simulatedDatabase{cluster}, err
}

// selectsRequest applies -match and -skip.
func (r *suiteRunner) selectsRequest(statements []string) bool {
	match, except := r.Filter.Match, r.Filter.Except
	matched := match == nil || slices.ContainsFunc(statements, match.MatchString)
	skipped := except != nil && slices.ContainsFunc(statements, except.MatchString)
	return matched && !skipped
}

// judgeInterleavings adds the races to a verdict, and that to the session. The application has not run
// in these interleavings, so only a broken invariant is a violation. A doubtful race becomes a remark,
// and the verdict counts those.
func (r *suiteRunner) judgeInterleavings(s *session, v checker.Verdict, races []*interleave.Race) {
	r.groups.awaitEarlier(s.trial.seed)
	doubtful := 0
	for _, found := range races {
		proven := found.Kind == interleave.BrokenInvariant
		shown := r.groups.has(found.Write, strings.TrimPrefix(found.Name, "possible ")) // by a hold, with the application
		switch {
		case r.accepts(found.Name) && !proven:
		case shown && (!proven || r.groups.has(invariantGroup(found.Invariant))):
		case found.Doubt != "":
			doubtful++
			s.Remarks.Add(checker.Detail, "not counted, since "+found.Doubt+": "+found.Name)
		default:
			text := found.Name + "\n" + found.Example
			class, valid := run.ClassFinding, checker.Violation
			if !proven {
				class, valid = run.ClassPossible, checker.Unknown
				text += "If this is harmless, " + r.acceptHint(found.Name) + "\n"
			}
			if proven {
				v.AddAnomaly(checker.BrokenInvariant, 0)
			}
			if v.Details == nil {
				v.Valid, v.Summary = valid, found.Name
				s.triage = &run.Triage{Class: class, Group: found.Name}
			}
			v.Details = append(v.Details, text)
		}
	}
	if n := len(v.Details); n > 1 {
		s.triage.Group = fmt.Sprintf("the first of %d: %s", n, s.triage.Group)
		for i := range v.Details {
			v.Details[i] = fmt.Sprintf("\n%d. %s", i+1, v.Details[i])
		}
	}
	if doubtful > 0 {
		v.Summary += "; " + checker.Plural(doubtful, "doubtful race") + " not counted"
		v.AddAnomaly(checker.PossibleRace, 0)
	}
	s.Verdicts = append(s.Verdicts, v)
}
