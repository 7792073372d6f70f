package replay

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"simulacrum/internal/base/lists"
	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/workloads/driver"
)

// playback runs a recording in place of generated transactions.
//
// A transaction starts after all that had ended before its start, and keeps its pauses. Those that
// overlapped therefore race again, and each statement meets the schema for which it was generated. If a
// schema change has another outcome, the later statements may have no defined result, and are not run.
type playback struct {
	txns []*playedTxn
	// changes and repeated are those with a schema change, and those with Repeat.
	changes, repeated []*playedTxn
	// followed counts the ended transactions that ran as recorded.
	ended, followed, repeats int
	// deviation describes the first that did not.
	deviation string
	// stopped is set once the database may have another schema than the recorded one.
	stopped bool
}

type playedTxn struct {
	*recordedTxn
	isChange bool
	// due is set once it waits only for repeats to end, of which running counts its own.
	due, started, ended bool
	running             int
	// delay is how much later it has ended than in the recording.
	delay time.Duration
	// announced are the schema changes of its last attempt.
	announced []*serial.Change
	last      *attempt
}

const (
	// playbackPoll is how often a client looks whether its next transaction can start.
	playbackPoll = time.Millisecond
	// playbackAttempts limits the attempts of a transaction that is Committed or Wrong.
	playbackAttempts = 4
	// maxRepeats limits the repeats of all transactions. A client makes none shortly before its own next transaction.
	maxRepeats, repeatMargin = 600, 100 * time.Millisecond
	// redrawnSettingsPercent is the share of sessions with other settings than the recorded ones. A change
	// of the optimizer gives a seed of costs another meaning.
	redrawnSettingsPercent = 15
)

// newPlayback returns nil for an empty recording.
func newPlayback(recording string) (*playback, error) {
	if recording == "" {
		return nil, nil
	}
	txns, err := driver.DecodeRecording(recording, (*recordedTxn).validate)
	p := &playback{}
	for _, x := range txns {
		played := &playedTxn{recordedTxn: x, isChange: x.hasChange()}
		p.txns = append(p.txns, played)
		if played.isChange {
			p.changes = append(p.changes, played)
		}
		if x.Repeat {
			p.repeated = append(p.repeated, played)
		}
	}
	return p, err
}

func (p *playback) unfinished() bool { return !p.stopped && p.ended < len(p.txns) }

// Followed implements driver.Recordable.
func (w *Workload) Followed() (done, total int) {
	if w.playback == nil {
		return 0, 0
	}
	return w.playback.followed, len(w.playback.txns)
}

// delayOf returns the delay of the last transaction that precedes x, and reports whether all those have ended.
func (p *playback) delayOf(x *playedTxn) (delay time.Duration, ready bool) {
	latest := int64(-1)
	for _, other := range p.txns {
		if other == x {
			break
		}
		if other.End > x.Start {
			continue
		}
		if !other.ended {
			return 0, false
		}
		if other.End > latest {
			latest, delay = other.End, other.delay
		}
	}
	return delay, true
}

// playRecording runs this client's transactions that no earlier incarnation has started, and then repeats others.
func (c *client) playRecording() {
	p := c.playback
	for _, x := range p.txns {
		if x.Client != c.Client.Name() || x.started {
			continue
		}
		if !c.awaitTurn(x) {
			return
		}
		c.play(x)
	}
	for len(p.repeated) > 0 && p.unfinished() && c.waitInPlayback(playbackPoll) {
		c.repeatAny()
	}
}

// awaitTurn waits until x can start, and reports whether the playback continues.
func (c *client) awaitTurn(x *playedTxn) bool {
	p := c.playback
	for {
		delay, ready := p.delayOf(x)
		left := time.Duration(x.Start)*time.Microsecond + delay - time.Duration(c.Now())
		x.due = ready && left <= 0
		awaitsRepeat := x.isChange && slices.ContainsFunc(p.repeated, func(r *playedTxn) bool { return r.running > 0 && r.End <= x.Start })
		if x.due && !awaitsRepeat {
			return !p.stopped
		}
		pause := playbackPoll
		if ready && left > 0 {
			pause = min(left, repeatMargin)
		}
		if !c.waitInPlayback(pause) {
			return false
		}
		if left-pause > repeatMargin {
			c.repeatAny()
		}
	}
}

// mayRepeat reports whether a schema change is running that x overlapped. All that preceded x must have
// ended and none that followed it must be due, so that its statements have defined results.
func (p *playback) mayRepeat(x *playedTxn) (overlaps bool) {
	for _, change := range p.changes {
		switch precedes, follows := change.End <= x.Start, change.Start >= x.End; {
		case precedes && !change.ended, follows && change.due:
			return false
		case !precedes && !follows && change.started && !change.ended:
			overlaps = true
		}
	}
	return overlaps
}

// repeatAny runs a transaction again that can race with a schema change, if there is one. Each step of a job
// is short, so one run would seldom meet the same step as in the recording.
func (c *client) repeatAny() {
	p := c.playback
	ready := lists.Filter(p.repeated, p.mayRepeat)
	if len(ready) == 0 || p.repeats >= maxRepeats {
		return
	}
	x := ready[c.Rand.IntN(len(ready))]
	p.repeats++
	x.running++
	defer func() { x.running-- }()
	c.useSettings(x.Settings)
	c.playOnce(x)
}

// waitInPlayback sleeps, and reports whether the playback continues.
func (c *client) waitInPlayback(d time.Duration) bool {
	return c.Wait(c.task, c.Client, d) && !c.playback.stopped
}

// play runs a transaction, again if a fault or contention has prevented its recorded commit
// or its wrong result.
func (c *client) play(x *playedTxn) {
	changes := -1
	x.started = true
	defer func() { c.playback.noteEnd(x, changes, c.Now()) }() // also when the client dies
	c.useSettings(x.Settings)
	for range playbackAttempts {
		x.last, changes = c.playOnce(x)
		if a := x.last; !x.Committed && !x.Wrong || a.ambiguous || !a.interrupted() || !c.waitInPlayback(c.Backoff(c.Client)) {
			break
		}
	}
	c.ReportProgress()
}

// noteEnd compares the outcome of a transaction with the recorded one. changes is as from playOnce.
func (p *playback) noteEnd(x *playedTxn, changes int, now int64) {
	x.ended = true
	x.delay = time.Duration(now) - time.Duration(x.End)*time.Microsecond
	p.ended++
	if p.stopped {
		return
	}
	p.stopped = x.isChange && changes != x.Changes
	problem := ""
	switch {
	case x.isChange && changes != x.Changes && (!x.Wrong || changes < 0):
		problem = "its schema change had another outcome"
	case x.last == nil:
		problem = "its client died"
	case x.last.interrupted() && (x.Wrong || x.Committed && !x.last.ambiguous):
		problem = "it was interrupted"
	case slices.ContainsFunc(x.last.codes(), func(code string) bool { return p.isNewRefusal(x, code) }):
		problem = "a statement was refused"
	case p.stopped && p.deviation == "": // the wrong result has gone, and the rest depended on it
		p.followed = len(p.txns)
		return
	default:
		p.followed++
		return
	}
	p.deviation = cmp.Or(p.deviation, fmt.Sprintf("op %d did not run as in the recording: %s", x.Op, problem))
}

// isNewRefusal reports whether a SQLSTATE is a refusal that the recording of x does not explain. A name
// or a type can also be wrong because a race with a change of that object had another outcome.
func (p *playback) isNewRefusal(x *playedTxn, code string) bool {
	const syntaxError, unsupported = "42601", "0A000"
	if !driver.IsRefusal(code) || slices.Contains(x.Codes, code) {
		return false
	}
	return code == syntaxError || code == unsupported || !slices.ContainsFunc(p.changes, x.racesWith)
}

// racesWith reports whether x overlapped a transaction that changes an object which it names.
func (x *playedTxn) racesWith(other *playedTxn) bool {
	if other == x || other.End <= x.Start || other.Start >= x.End {
		return false
	}
	return slices.ContainsFunc(other.announced, func(c *serial.Change) bool {
		names := slices.Concat(c.Names, c.Reads, c.Writes, c.AllWrites)
		return slices.ContainsFunc(x.last.Steps, func(s serial.Step) bool { return x.last.client.log.Mentions(s.SQL, names) })
	})
}

// generationTime returns the value of serial.Statement.Generated for a statement that was generated at a time
// of the recording. It precedes the changes that were not known then, even if they have now ended earlier.
func (p *playback) generationTime(recorded, now int64) int64 {
	for _, change := range p.changes {
		for _, c := range change.announced {
			if change.End >= recorded {
				now = min(now, c.Modeled-1)
			}
		}
	}
	return now
}

// useSettings makes the next transaction run in a session with the recorded settings, or sometimes with others.
func (c *client) useSettings(recorded [][2]string) {
	if slices.Equal(recorded, c.recordedSettings) {
		return
	}
	c.disconnect()
	c.recordedSettings, c.nextSettings = recorded, recorded
	if c.chance(redrawnSettingsPercent) {
		c.nextSettings = c.drawSettings()
	}
}

// playOnce makes one attempt. It also returns the number of its schema changes that took effect, or -1 if
// that is unknown.
func (c *client) playOnce(x *playedTxn) (a *attempt, changes int) {
	var opened []*openChange
	x.announced = nil
	a = c.transact(func(a *attempt) {
		a.Atomic = x.Atomic
		for _, next := range x.Calls {
			_ = c.task.Sleep(max(0, time.Duration(next.After)*time.Microsecond-time.Duration(c.Now()-a.Invoked))) // the request fails if the task has ended
			statements := slices.Clone(next.Statements)
			for i := range statements {
				s := &statements[i]
				s.Generated = c.playback.generationTime(x.Start+next.After-next.Age, c.Now())
				if s.Change != nil {
					s.Change = new(*s.Change)
					o := c.announce([]*alter.Change{{Statements: []serial.Statement{*s}}})[0]
					o.attempt, o.first = a, len(a.Steps)+i
					opened, x.announced = append(opened, o), append(x.announced, s.Change)
				}
			}
			c.playCall(a, x, next, statements)
		}
	})
	c.settleAnswered(a, opened)
	for _, o := range opened {
		for ; slices.Contains(c.open, o); c.settleLost(false) {
			if o.lostAt == 0 {
				o.lostAt = c.Now()
			}
			if !c.waitInPlayback(50 * time.Millisecond) {
				return a, -1
			}
		}
		if o.settledAt != 0 {
			changes++
		}
	}
	return a, changes
}

func (c *client) playCall(a *attempt, x *playedTxn, next call, statements []serial.Statement) {
	switch {
	case next.Implicit:
		a.implicit(statements...)
	case next.Control == "":
		a.run(statements[0], next.Savepoint)
	case next.Control == "COMMIT" && x.isChange && !x.Committed && !x.Wrong && slices.Contains(x.Codes, "40001"):
		// The conflict need not recur, and the later transactions rely on the schema without this change.
		a.control("ROLLBACK")
	case next.Control == "COMMIT":
		a.commit()
	case x.AsOf == 0:
		a.control(next.Control)
	default:
		i := slices.IndexFunc(c.playback.txns, func(source *playedTxn) bool { return source.Op == x.AsOf })
		if i < 0 || c.playback.txns[i].last == nil || c.playback.txns[i].last.Commit.IsZero() {
			a.err = &serial.Result{Code: "55000", Message: "the transaction whose snapshot it reads has not committed"}
			return
		}
		a.beginAsOf(c.playback.txns[i].last)
	}
}

// idlePause is the time between the queries of a client that has played its part of a recording.
const idlePause = time.Second

// idle runs queries that change nothing until the run ends, so that the checks of liveness see progress.
func (c *client) idle() {
	for c.Wait(c.task, c.Client, idlePause) {
		c.transact(func(a *attempt) { a.implicit(serial.Statement{SQL: "SELECT 1", Physical: true}) })
	}
}
