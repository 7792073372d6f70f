package history

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
)

// ReadEDN reads a history as Jepsen keeps it: events in EDN, one map each, either
// in one vector or one after another.
//
//	{:type :invoke, :f :cas, :value [3 4], :process 7, :time 1026, :index 5}
//	{:type :ok,     :f :cas, :value [3 4], :process 7, :time 9040, :index 6}
//
// Two events of one process make an operation. A process is a number or a name; the
// nemesis is no client, and its events are left out; where no event names a process,
// there is one. The shape says what values mean.
//
// Histories may be partial. An operation without a response stays open. A
// response without an invocation is an operation too, and its Timing marks the
// missing times. If it also lacks a :process, it gets a client of its own. A failed operation saw
// nothing, unless its :error says "condition failed": in Jepsen's histories a
// cas also fails for other reasons. What a transaction of unknown outcome read is
// kept; a nil there says nothing.
//
// Times are those of :time (nanoseconds) when every event has one, and otherwise
// the places of the events in the file, a microsecond each. The file's order
// counts, unless :time goes back in it and no rising :index says that it is right: then
// events are sorted by :time, and a warning says so. Where the clock did not move between an answer and the invocation that
// follows, the invocation gets the next nanosecond. Histories of WriteEDN say :id in
// each event; their times, ids, clients and gateways are read exactly as they were
// written.
func ReadEDN(r io.Reader, shape Shape) (*History, error) { return readEvents(r, shape, false) }

// ReadJepsenJSON reads the same events as ReadEDN, as JSON objects: keywords are
// strings, with or without a colon, and the keys of maps are strings.
func ReadJepsenJSON(r io.Reader, shape Shape) (*History, error) {
	return readEvents(r, shape, true)
}

// jepsen pairs the events of a history. Until the end, times are places: the
// number of the event among those of clients.
type jepsen struct {
	uninvoked int // operations that have only a response

	reader
	chunks    [][]Op // all operations, in the order of their first events
	count     int
	processes map[string]*process
	numbered  map[int64]*process // the same, by number
	moments   []instant
	timed     bool // every event so far has a time
	seconds   bool // times are seconds
	indexed   bool // every event so far has an :index, and it rises: then that is the order
	index     int64
	nameless  []*process // of events that name no process
	slab      []Action

	lines          map[int]int // of the invocations, by id
	times, indexes ordering
	// indexFallsInProcess is set if :index cannot be the true order of the events.
	indexFallsInProcess bool
	ids                 int               // events with an :id
	firstValues         map[string]string // of some unused fields; see varies
}

// beforeAll is the place of the start of the history.
const beforeAll = -1

// process is one client of a history.
type process struct {
	name  string
	open  *Op    // nil when there is none
	line  int    // where that was invoked
	ended int64  // the place of its last response, or beforeAll
	last  int64  // :time of its last event
	index int64  // 1 + the :index of its last event
	f     string // of the open operation
}

// instant is an event as far as time goes.
type instant struct {
	time int64
	asks bool // it is an invocation
}

func newJepsen(shape Shape, asJSON bool) *jepsen {
	return &jepsen{reader: newReader(shape, asJSON), processes: map[string]*process{}, numbered: map[int64]*process{},
		lines: map[int]int{}, firstValues: map[string]string{}, timed: true, indexed: true, index: -1}
}

const nemesisEvents = "events of the nemesis"

// skips reports whether an event belongs to an operation that the history leaves out.
func (j *jepsen) skips(v *event) bool {
	f := string(v.f)
	return f == Skip || j.shape == Logs && (f == "crash" || f == "debug-topic-partitions")
}

// event adds an event to the history, or notes that it is ignored.
func (j *jepsen) event(v *event) error {
	if j.skips(v) {
		j.ignored.add("events of the operation " + v.fForm.String())
		return nil
	}
	p := j.process(v.process)
	if v.process.isNil() {
		p = j.unnamed(v, p)
	}
	if p == nil {
		j.ignored.add(nemesisEvents)
		return nil
	}
	switch string(v.typ) {
	case "invoke", "ok", "fail", "info":
	default:
		return fmt.Errorf(":type is %s; expected :invoke, :ok, :fail or :info", v.typForm)
	}
	asks := v.typ[0] == 'i' && v.typ[2] == 'v'
	uninvoked := p.open == nil && !asks
	if uninvoked && string(v.typ) != "ok" && !j.hasActions(v) {
		j.ignored.add(":fail and :info events that are no operations of the model")
		return nil
	}
	if uninvoked && v.process.isNil() {
		// Nothing in the file says that this operation follows another.
		p = &process{name: "p?" + strconv.Itoa(j.count), ended: beforeAll, last: -maxTime}
	}
	v.typForm.use()
	v.process.use()
	if err := j.pair(v, p, asks); err != nil {
		return err
	}
	return j.account(v)
}

// pair begins or completes the operation of a process. A response without an invocation does both.
func (j *jepsen) pair(v *event, p *process, asks bool) error {
	uninvoked := p.open == nil && !asks
	if index, ok := v.index.int(); ok {
		j.indexFallsInProcess = j.indexFallsInProcess || index < p.index
		p.index = index + 1
	}
	if len(j.moments) == 0 {
		j.ours = v.id != nil
	}
	if j.keyed == keyedPerhaps && j.shape != Transactions && j.shape != Logs {
		if j.note(v); j.keyed == keyedNo && j.paired {
			return errNotKeyed
		}
	}
	j.ours = j.ours && v.id != nil && !uninvoked // WriteEDN writes every invocation
	if err := j.clock(v, asks); err != nil {
		return err
	}
	place := int64(len(j.moments) - 1)
	if now := &j.moments[place]; j.timed && !j.ours && now.time < p.last {
		if !j.indexed {
			return errDisorder
		}
		if uninvoked {
			now.time = p.last
			j.ignored.add(overruledTime)
		}
	}
	p.last = j.moments[place].time
	if asks {
		if p.open != nil {
			return fmt.Errorf("process %s invokes an operation while its operation of line %d is still open; a process runs one operation at a time (an :info event ends one that got no response)", p.name[1:], p.line)
		}
		return j.invoke(v, p, place)
	}
	if uninvoked {
		j.uninvoked++
		if err := j.invoke(v, p, p.ended); err != nil {
			return err
		}
		p.open.Timing = ReturnOnly
	}
	op := p.open
	p.open, p.ended = nil, place
	if err := j.answer(op, v, place); err != nil {
		return err
	}
	j.useRepeated(op, p, v)
	return nil
}

// process finds the process of an event; nil for the nemesis.
func (j *jepsen) process(f form) *process {
	n, ok := f.int()
	if ok {
		if p := j.numbered[n]; p != nil {
			return p
		}
	} else if f.isNil() {
		ok = true
	}
	name := f.name()
	if m, err := strconv.ParseInt(string(name), 10, 64); err == nil {
		n, ok = m, true
	}
	switch {
	case ok:
		name = strconv.AppendInt(nil, n, 10)
	case string(name) == "nemesis":
		return nil
	case name == nil:
		name = f.appendTo(nil)
	}
	p := j.processes[string(name)]
	if p == nil {
		p = &process{name: "p" + string(name), ended: beforeAll, last: -maxTime}
		j.processes[string(name)] = p
	}
	if ok {
		j.numbered[n] = p
	}
	return p
}

// unnamed finds the process of an event that names none: several may be at work, and an
// answer belongs to the first that asked for the same.
func (j *jepsen) unnamed(v *event, first *process) *process {
	if j.nameless == nil {
		j.nameless = []*process{first}
	}
	asks := string(v.typ) == "invoke"
	var fits *process
	for _, p := range j.nameless {
		switch {
		case asks && p.open == nil:
			return p
		case asks || p.open == nil:
		case fits == nil:
			fits = p
			if len(j.nameless) == 1 {
				return p
			}
		}
	}
	if asks {
		p := &process{name: fmt.Sprintf("%s.%d", first.name, len(j.nameless)), ended: beforeAll, last: -maxTime}
		j.nameless = append(j.nameless, p)
		return p
	}
	told, err := j.actions(v, true)
	v.unuseActions()
	for _, p := range j.nameless {
		if err == nil && p.open != nil && sameActions(p.open.Actions, told) == nil &&
			!slices.ContainsFunc(told, func(a Action) bool {
				return a.F.Writes() && !slices.ContainsFunc(p.open.Actions, func(b Action) bool { return b.Arg.Equal(a.Arg) })
			}) {
			return p
		}
	}
	if fits == nil {
		return first
	}
	return fits
}

// maxTime keeps sums of times within 64 bits: 146 years.
const maxTime = 1 << 62

// perPlace is how long a place in a file without times lasts: what Clock shows.
const perPlace = 1000

// clock notes the time of an event: nanoseconds, or seconds if any of them is a fraction.
func (j *jepsen) clock(v *event, asks bool) error {
	t, ok := v.time.int()
	if v.time.kind() == selfNode && !j.ours {
		x, err := strconv.ParseFloat(string(v.time[0].text), 64)
		if ok = err == nil && x > -maxSeconds && x < maxSeconds; ok && !j.seconds {
			j.countSeconds()
		}
		t = int64(x * 1e9)
	} else if j.seconds {
		ok = ok && t > -maxSeconds && t < maxSeconds
		t *= 1e9
	}
	if j.ours && !v.time.isNil() && !ok || t < -maxTime || t > maxTime {
		return fmt.Errorf(":time is %s; expected an integer number of nanoseconds", v.time)
	}
	j.timed = j.timed && ok
	index, has := v.index.int()
	j.times.add(v.time, t, ok, v.line)
	j.indexes.add(v.index, index, has, v.line)
	j.indexed, j.index = j.indexed && has && index > j.index, index
	j.moments = append(j.moments, instant{t, asks})
	return nil
}

// maxSeconds is maxTime in seconds, nearly.
const maxSeconds = 4e9

// countSeconds makes seconds of the times so far, which were whole by chance.
func (j *jepsen) countSeconds() {
	j.seconds = true
	j.times.last = min(max(j.times.last, -maxSeconds), maxSeconds) * 1e9
	for i := range j.moments {
		if t := &j.moments[i].time; *t > -maxSeconds && *t < maxSeconds {
			*t *= 1e9
		} else {
			j.timed = false
		}
	}
	for _, p := range j.processes { //determinism:ok each for itself
		p.last = max(p.last, -maxSeconds) * 1e9
	}
}

func (j *jepsen) invoke(v *event, p *process, place int64) error {
	if j.count%chunk == 0 {
		j.chunks = append(j.chunks, make([]Op, 0, chunk))
	}
	last := &j.chunks[len(j.chunks)-1]
	*last = append(*last, Op{ID: j.count, Client: p.name, Call: place, Return: Never})
	op := &(*last)[len(*last)-1]
	j.count++
	p.open, p.line, p.f = op, v.line, j.names.bytes(v.f)
	if err := j.ownFields(op, v); err != nil {
		return err
	}
	actions, err := j.actions(v, false)
	if err != nil {
		return err
	}
	op.Actions = j.keep(actions)
	j.lines[op.ID] = v.line
	if len(actions) == 1 && actions[0].Key == LockKey && !j.hasKey && !v.value.isNil() {
		op.Text = j.names.of(LockValue + string(v.value.appendTo(nil)))
	}
	if j.shape == Accounts && j.group != nil {
		op.Kind = j.names.of(IndependentBank + j.group.name)
	}
	j.markKind(op, v)
	return nil
}

// FinalRead is the Kind of a read of a counter or set that its history marks with :final? true.
const FinalRead = "final read"

// markKind sets the Kind of the operations that some models treat specially.
func (j *jepsen) markKind(op *Op, v *event) {
	if f := string(v.f); j.shape == Logs && (f == Assign || f == Subscribe) {
		op.Kind = f
	}
	if (j.shape == Counters || j.shape == Sets) && v.final.useBool() {
		op.Kind = FinalRead
	}
}

// keep copies actions to where they stay.
func (j *jepsen) keep(as []Action) []Action {
	if len(as) > cap(j.slab)-len(j.slab) {
		j.slab = make([]Action, 0, max(1024, len(as)))
	}
	from := len(j.slab)
	j.slab = append(j.slab, as...)
	return j.slab[from:len(j.slab):len(j.slab)]
}

// answer completes an operation from its response.
func (j *jepsen) answer(op *Op, v *event, place int64) error {
	typ := string(v.typ)
	switch {
	case v.hasValue && (typ == "ok" || v.id != nil):
		told, err := j.actions(v, true)
		if err != nil {
			return err
		}
		if j.shape == Rising && len(told) == 1 && len(op.Actions) == 1 && !op.Actions[0].Arg.IsNone() && !told[0].Arg.Equal(op.Actions[0].Arg) {
			// In this workload the database chooses the value.
			j.ignored.add("field :value of :invoke " + v.fForm.String())
			op.Actions[0].Arg = Value{}
		}
		if err := complete(op, told); err != nil {
			return err
		}
		if j.namesOtherBank(op) {
			return fmt.Errorf("the response has the key %s, but its invocation does not; give both the same key", j.group.name)
		}
		if typ != "ok" && string(v.f) == "read" {
			asked(op.Actions) // nil is here what was not read, as in an invocation
			j.useIfInvoked(op, v)
		}
	case v.hasValue && typ == "info" && j.shape != Logs && (string(v.f) == "txn" || v.f == nil):
		// It may have committed: what it read counts then, but a nil was not read.
		if told, err := j.actions(v, true); err != nil || sameActions(op.Actions, told) != nil {
			v.unuseActions()
		} else if err := complete(op, told); err != nil {
			return err
		}
		for i := range op.Actions {
			if op.Actions[i].Result.IsAbsent() {
				op.Actions[i].Result = Value{}
			}
		}
	case v.hasValue:
		j.useIfInvoked(op, v)
	case typ == "ok":
		for _, a := range op.Actions {
			if !a.F.Writes() {
				return errors.New("a read is :ok and has no :value; expected the value read, or nil for an absent key")
			}
		}
	}
	if v.result != nil && !v.result[0].used && len(op.Actions) == 1 {
		// Such as the value that a failed compare-and-set found.
		if err := j.override(&op.Actions[0].Result, "result", v.result); err != nil {
			return err
		}
	}
	j.markKind(op, v)
	op.Return = place
	switch typ {
	case "ok":
		op.Outcome = OK
	case "fail":
		op.Outcome = Fail
	}
	op.Err = j.errorOf(v)
	if op.Outcome == OK && j.refusesLock(op, v) {
		op.Outcome, op.Err = Fail, "returned false"
	}
	if v.ts != nil {
		var err error
		if op.TS, err = ParseTimestamp(string(v.ts.use().name())); err != nil {
			return err
		}
	}
	return nil
}

// asked forgets what actions saw.
func asked(as []Action) {
	for i := range as {
		as[i].Result = Value{}
	}
}

// errorOf returns the error of a response. If an unsuccessful one has none, its type serves.
func (j *jepsen) errorOf(v *event) string {
	v.error.use()
	if string(v.typ) == "ok" && !v.error.isNil() {
		j.ignored.add("field :error of :ok")
	}
	switch {
	case v.error.kind() == textNode:
		return j.names.of(string(v.error[0].text))
	case !v.error.isNil():
		return j.names.of(v.error.String())
	case v.typ[0] == 'o' || v.id != nil:
		return ""
	}
	return j.names.of(string(v.typ))
}

// sameActions compares what was invoked with what was answered.
func sameActions(was, told []Action) error {
	if len(was) != len(told) {
		return fmt.Errorf("the response has %d steps, but %d were invoked", len(told), len(was))
	}
	for i := range was {
		if was[i].F != told[i].F || was[i].Key != told[i].Key {
			return fmt.Errorf("step %d of the response is %s, but %s was invoked", i+1, told[i], was[i])
		}
	}
	return nil
}
