package differential

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/scenarios/internal/corpus"
	"simulacrum/workloads/driver"
)

// line is an entry of a recording. It starts an episode, or holds a statement of the last one.
type line struct {
	episodeLine
	statementLine
}

type episodeLine struct {
	Database      string `json:"database,omitzero"`
	Source        string `json:"source,omitzero"`
	Postgres      bool   `json:"postgres,omitzero"`
	ReadCommitted bool   `json:"read_committed,omitzero"`
	// DiffersFrom is the kind of reference on which the episode's last statement had another result.
	DiffersFrom string `json:"differs_from,omitzero"`
}

type statementLine struct {
	SQL      string `json:"sql,omitzero"`
	Input    string `json:"input,omitzero"`
	Deviates bool   `json:"deviates,omitzero"`
	Inspects bool   `json:"inspects,omitzero"`
	// Code is the SQLSTATE that it got, or that the reference gave instead.
	Code string `json:"code,omitzero"`
	// Later is set for the statements after the first session, which run in a second one.
	Later bool `json:"later,omitzero"`
}

// The values of line.DiffersFrom.
const fromPostgres, fromBuiltIn = "postgresql", "built-in"

func (ref *Reference) kind() string {
	if ref.isPostgres {
		return fromPostgres
	}
	return fromBuiltIn
}

// recording holds the episodes that replace the generated ones.
type recording struct {
	episodes       []*recordedEpisode
	started, ended int // episodes
	done, total    int // statements
}

type recordedEpisode struct {
	episodeLine
	first, later []recordedStatement
}

type recordedStatement struct {
	*corpus.Statement
	code string
}

// failure is the statement that Check has reported. The other fields are empty for an internal error.
type failure struct {
	op        int
	reference *Reference
	wantCode  string
}

// Record implements driver.Recordable. It returns the episode with the reported statement, up to that
// statement. If another check has failed, any episode can be the cause, so it returns all.
func (w *workload) Record(_, _ time.Duration) string {
	var all []line
	for _, e := range w.episodes {
		steps := slices.Concat(e.Steps, e.laterSteps())
		if i := slices.IndexFunc(steps, func(s Step) bool { return w.failure != nil && s.Op == w.failure.op }); i >= 0 {
			lines := e.lines(steps[:i+1], w.failure.reference)
			last := &lines[len(lines)-1]
			last.Code = cmp.Or(w.failure.wantCode, last.Code)
			return driver.EncodeRecording(lines)
		}
		if e.lost != nil && len(steps) == len(e.Steps) {
			all = append(append(all, e.lines(steps, nil)...), lineOf(Step{Statement: e.lost}, false))
		} else if len(steps) > 0 {
			all = append(all, e.lines(steps, nil)...)
		}
	}
	return driver.EncodeRecording(all)
}

// lines returns the recording of an episode's steps. differsFrom may be nil.
func (e *Episode) lines(steps []Step, differsFrom *Reference) []line {
	head := episodeLine{Database: e.Database, Source: e.Source, Postgres: e.Postgres, ReadCommitted: e.ReadCommitted}
	if differsFrom != nil {
		head.DiffersFrom = differsFrom.kind()
	}
	all := []line{{episodeLine: head}}
	for i, step := range steps {
		if !step.Inspects || head.DiffersFrom != fromPostgres { // PostgreSQL would skip it
			all = append(all, lineOf(step, i >= len(e.Steps)))
		}
	}
	return all
}

func lineOf(s Step, later bool) line {
	x := statementLine{SQL: s.SQL, Input: s.Input, Deviates: s.Deviates, Inspects: s.Inspects, Later: later}
	if s.Got != nil {
		x.Code = s.Got.Code
	}
	return line{statementLine: x}
}

// databasePattern matches the names of episodes' databases, which statements use without quotes.
var databasePattern = regexp.MustCompile(`^e[0-9]{1,9}$`)

// parseRecording returns nil for an empty text.
func parseRecording(text string) (*recording, error) {
	if text == "" {
		return nil, nil
	}
	r := &recording{}
	_, err := driver.DecodeRecording(text, r.add)
	if err == nil && slices.ContainsFunc(r.episodes, func(e *recordedEpisode) bool { return len(e.first) == 0 }) {
		err = errors.New("an episode has no statement")
	}
	return r, err
}

func (r *recording) add(x *line) error {
	if x.statementLine == (statementLine{}) {
		return r.addEpisode(x.episodeLine)
	}
	s := corpus.Parse(x.SQL)
	switch {
	case s == nil || len(r.episodes) == 0 || x.episodeLine != episodeLine{}:
		return errors.New("sql must be one valid statement, in a line of its own after that of its database")
	case !s.IsContained():
		return errors.New("the statement could affect other sessions, or the host of PostgreSQL")
	}
	s.Input, s.Deviates, s.Inspects = x.Input, x.Deviates, x.Inspects
	r.total++
	if e := r.episodes[len(r.episodes)-1]; x.Later {
		e.later = append(e.later, recordedStatement{s, x.Code})
	} else {
		e.first = append(e.first, recordedStatement{s, x.Code})
	}
	return nil
}

func (r *recording) addEpisode(x episodeLine) error {
	isTaken := slices.ContainsFunc(r.episodes, func(e *recordedEpisode) bool { return e.Database == x.Database })
	switch {
	case isTaken || !databasePattern.MatchString(x.Database):
		return errors.New(`an episode needs a new database with a name such as "e1"`)
	case x.DiffersFrom != "" && x.DiffersFrom != fromBuiltIn && x.DiffersFrom != fromPostgres:
		return fmt.Errorf("differs_from must be %q or %q", fromBuiltIn, fromPostgres)
	case len(r.episodes) > 0 && x.DiffersFrom+r.episodes[0].DiffersFrom != "":
		return errors.New("an episode with differs_from must be the only one")
	}
	r.episodes = append(r.episodes, &recordedEpisode{episodeLine: x})
	return nil
}

// Followed implements driver.Recordable.
func (w *workload) Followed() (done, total int) {
	if w.recording == nil {
		return 0, 0
	}
	return w.recording.done, w.recording.total
}

// playRecording runs the episodes that no client has started. It then runs a query each second, so that
// the checks of liveness see progress.
func (c *client) playRecording() {
	for r := c.recording; c.Wait(c.task, c.Client, time.Second); {
		op := c.BeginOpaque(name)
		err := execOnce(c.dial, "defaultdb", "SHOW TABLES")
		c.Tolerate(op, err)
		c.FinishOpaque(op, err)
		if err == nil && r.started < len(r.episodes) {
			r.started++
			c.playEpisode(r.episodes[r.started-1])
		}
	}
}

func (c *client) playEpisode(recorded *recordedEpisode) {
	defer func() { c.recording.ended++ }() // also when the client dies
	g := &corpus.Generator{Source: recorded.Source, Postgres: recorded.Postgres, ReadCommitted: recorded.ReadCommitted}
	e := &Episode{Generator: g, Database: recorded.Database}
	c.runFirstSession(e, func(s corpus.Session) {
		for _, statement := range recorded.first {
			got := s.Exec(statement.Statement)
			if got == nil || interrupted(got) {
				return
			}
			c.noteResponse(statement, got)
		}
		if len(recorded.later) > 0 && !s.InTxn() {
			c.runLater(e, recorded.later)
		}
	})
}

// runLater runs statements in a new session, until one is interrupted.
func (c *client) runLater(e *Episode, statements []recordedStatement) {
	s, err := e.connect(c.dial)
	if err != nil {
		return
	}
	defer s.Close()
	for _, statement := range statements {
		e.sent = append(e.sent, statement.Statement)
		step := c.send(s, statement.Statement)
		if interrupted(step.Got) {
			return
		}
		e.recordedLater = append(e.recordedLater, step)
		c.noteResponse(statement, step.Got)
	}
}

// noteResponse counts a statement as followed, unless it gets a refusal that the recording lacks.
func (c *client) noteResponse(s recordedStatement, got *wire.Response) {
	if got.Code == s.code || !driver.IsRefusal(got.Code) {
		c.recording.done++
	}
	c.ReportProgress()
}

// judge replays the episodes of a recording. If it has a difference, only the same kind of reference
// can show that the difference has gone.
func (r *recording) judge(episodes []*Episode, excuses *excuse.Ledger, references []*Reference) replayed {
	kind := r.episodes[0].DiffersFrom
	isKind := func(ref *Reference) bool { return ref.kind() == kind }
	if kind == fromBuiltIn { // PostgreSQL keeps both references, since a translation needs them
		references = lists.Filter(references, isKind)
	}
	if kind != "" && !slices.ContainsFunc(references, isKind) {
		return replayed{Verdict: checker.Verdict{Check: name, Valid: checker.Unknown, Summary: "the recording needs PostgreSQL as its reference"}}
	}
	v := replayAll(episodes, excuses, references, 0)
	stopped := kind == fromBuiltIn && v.skipped > 0
	if kind == fromPostgres {
		stopped = v.postgresStopped
	}
	if v.Valid == checker.OK && (r.done < r.total || stopped) {
		v.Valid, v.Summary = checker.Vacuous, "the recording did not run as it was recorded; "+v.Summary
	}
	return v
}
