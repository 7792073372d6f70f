package watch

import (
	"fmt"
	"strings"

	"simulacrum/checker/history"
)

// event is what one revision did to one key.
type event struct {
	revision int64
	key      string
	value    int64
	deleted  bool
}

func (e event) String() string {
	if e.deleted {
		return fmt.Sprintf("the deletion of %s at revision %d", e.key, e.revision)
	}
	return fmt.Sprintf("%s = %d at revision %d", e.key, e.value, e.revision)
}

// answer is what a watcher got.
type answer struct {
	op     *history.Op
	prefix string
	after  int64 // the watcher had seen all up to this revision
	upTo   int64 // and has after the answer
	events []event
	back   string // how the answer goes back in revisions; "": it does not
}

// operations is a history, read.
type operations struct {
	changes []*history.Op
	writers map[int64]*history.Op // by value; looked up only
	waits   []*history.Op         // of watchers, answered or not
	answers []answer
	end     int64 // the last moment that the history shows
}

func read(h *history.History) (*operations, error) {
	o := &operations{writers: map[int64]*history.Op{}}
	for i := range h.Ops {
		op := &h.Ops[i]
		if o.end = max(o.end, op.Call); op.Return != history.Never {
			o.end = max(o.end, op.Return)
		}
		read := o.change
		if len(op.Actions) == 1 && op.Actions[0].F == history.Read {
			read = o.wait
		}
		if problem := read(op); problem != "" {
			return nil, fmt.Errorf("%s: %s", op, problem)
		}
	}
	return o, nil
}

func (o *operations) change(op *history.Op) (problem string) {
	revision, keys := int64(0), map[string]bool{}
	for _, a := range op.Actions {
		value, hasValue := a.Arg.Int()
		r, hasRevision := a.Result.Int()
		switch {
		case a.F != history.Write && a.F != history.Delete:
			return "an operation either writes and deletes, or is one r of a watcher"
		case keys[a.Key]:
			return "a change names each key once"
		case a.F == history.Write && (!hasValue || o.writers[value] != nil):
			return "each write needs an integer that no other write has"
		case op.Outcome != history.OK, a.F == history.Delete && a.Result.IsAbsent():
		case !hasRevision || r <= 0 || revision != 0 && r != revision:
			return "each result is the revision of the change, above 0, or null for a deletion that found no key"
		default:
			revision = r
		}
		if keys[a.Key] = true; a.F == history.Write {
			o.writers[value] = op
		}
	}
	o.changes = append(o.changes, op)
	return ""
}

func (o *operations) wait(op *history.Op) (problem string) {
	do := op.Actions[0]
	after, ok := do.Arg.Int()
	if !ok {
		return "the arg of a watcher's r is the revision up to which it has seen the changes"
	}
	if o.waits = append(o.waits, op); op.Outcome != history.OK {
		return ""
	}
	if do.Result.Kind() != history.RowsKind {
		return `the result of a watcher's r is {"rows": [...]}`
	}
	a := answer{op: op, prefix: do.Key, after: after, upTo: after}
	complete := after // no event may follow that has this revision or a lower one
	for _, row := range do.Result.Rows() {
		revision, notice := row.Value.Int()
		switch list := row.Value.List(); {
		case notice:
			if revision < a.upTo && a.back == "" {
				a.back = fmt.Sprintf("a notice of progress up to revision %d comes after revision %d", revision, a.upTo)
			}
			complete = max(complete, revision)
		case len(list) == 1 || len(list) == 2:
			e := event{revision: list[0], key: row.Key, deleted: len(list) == 1}
			if revision = e.revision; !e.deleted {
				e.value = list[1]
			}
			if (revision <= complete || revision < a.upTo) && a.back == "" {
				a.back = fmt.Sprintf("%s comes after revision %d", e, a.upTo)
			}
			a.events = append(a.events, e)
		default:
			return "a row has [revision, value], [revision] for a deletion, or a revision for a notice of progress"
		}
		a.upTo = max(a.upTo, revision)
	}
	o.answers = append(o.answers, a)
	return ""
}

func (a *answer) covers(key string) bool { return strings.HasPrefix(key, a.prefix) }

// acknowledged are the events that the answer to a change tells of.
func acknowledged(op *history.Op) (events []event) {
	for _, a := range op.Actions {
		if revision, ok := a.Result.Int(); ok && op.Outcome == history.OK {
			events = append(events, eventOf(a, revision))
		}
	}
	return events
}

func eventOf(a history.Action, revision int64) event {
	if a.F == history.Delete {
		return event{revision: revision, key: a.Key, deleted: true}
	}
	value, _ := a.Arg.Int()
	return event{revision: revision, key: a.Key, value: value}
}
