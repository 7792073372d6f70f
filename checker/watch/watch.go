package watch

import (
	"fmt"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// Options say what a store may take.
type Options struct {
	// Grace is how long before the end of the history a change must have been acknowledged, for each watcher that still
	// waits then to owe it. The faults must have healed by that time.
	Grace time.Duration
}

// DefaultGrace is the time that a run allows for recovery by default.
const DefaultGrace = 5 * time.Second

// Check makes three verdicts:
//
//	watch-agreement  writers and watchers saw one sequence of changes, in real-time order, each asked for and done once
//	watch-order      each answer goes on where its watcher was: no event is missing, repeated, or out of order
//	watch-delivery   each watcher that still waits at the end has had the changes that were acknowledged
//
// A pass warns if most changes reached no watcher, or if a watcher has asked to skip some.
// An error says which operation is not of the form that the package describes.
func Check(h *history.History, o Options) ([]checker.Verdict, error) {
	ops, err := read(h)
	if err != nil {
		return nil, err
	}
	c, events := agree(ops), 0
	order := c.partial
	for i := range ops.answers {
		events += len(ops.answers[i].events)
		order = append(order, c.order(&ops.answers[i])...)
	}
	watchers, late := c.delivery(int64(o.Grace))
	verdicts := []checker.Verdict{
		verdict("watch-agreement", c.findings, len(c.events), "event", "clients agree on %s"),
		verdict("watch-order", order, events, "event", "watchers received %s in order, without a gap or a duplicate"),
		verdict("watch-delivery", late, watchers, "watcher", "%s received the acknowledged changes"),
	}
	if received, others := ops.countReceived(); others > received && verdicts[0].Valid == checker.OK {
		verdicts[0].Remarks.Add(checker.Detail, fmt.Sprintf("no watcher received %d of the %d acknowledged events", others, received+others))
	}
	if skip := c.firstSkip(); skip != "" && verdicts[1].Valid == checker.OK {
		verdicts[1].Summary = fmt.Sprintf("watchers received the %s that they asked for, in order", checker.Plural(events, "event"))
		verdicts[1].Remarks.Add(checker.Detail, skip)
	}
	return verdicts, nil
}

// firstSkip describes the first watcher that resumes beyond an event which it has not received, or
// returns "". A client does so after a compaction, once it has read the keys, which no history records.
func (c *changes) firstSkip() string {
	reached := map[[2]string]int64{} // by client and prefix
	for _, a := range c.answers {
		name := [2]string{a.op.Client, a.prefix}
		previous, resumes := reached[name]
		reached[name] = max(previous, a.upTo)
		if !resumes {
			continue
		}
		for _, k := range c.after(previous) {
			if k.revision > a.after {
				break
			}
			if a.covers(k.key) {
				return fmt.Sprintf("not checked: %s resumed after revision %d in op %d, and so skipped %s; that is a bug in the client unless it read the keys again",
					a.op.Client, a.after, a.op.ID, k)
			}
		}
	}
	return ""
}

// CountReceived returns the numbers of acknowledged events that some watcher received, and that none
// did. Both are 0 for a history that Check cannot read.
func CountReceived(h *history.History) (received, others int) {
	ops, err := read(h)
	if err != nil {
		return 0, 0
	}
	return ops.countReceived()
}

func (o *operations) countReceived() (received, others int) {
	delivered := map[event]bool{}
	for _, a := range o.answers {
		for _, e := range a.events {
			delivered[e] = true
		}
	}
	for _, op := range o.changes {
		for _, e := range acknowledged(op) {
			if delivered[e] {
				received++
			} else {
				others++
			}
		}
	}
	return received, others
}

// verdict is of a check that looked at n things.
func verdict(check string, findings []checker.Finding, n int, thing, passed string) checker.Verdict {
	v := checker.Verdict{Check: check, Valid: checker.OK, Summary: fmt.Sprintf(passed, checker.Plural(n, thing)), Counts: []checker.Count{{Name: thing + "s", N: int64(n)}}}
	if v.Report(findings); len(findings) > 0 {
		v.Valid = checker.Violation
		v.Summary, _, _ = strings.Cut(v.Details[0], ".\n")
	} else if n == 0 {
		v.Valid, v.Summary = checker.Vacuous, "there is no "+thing+" to check"
	}
	return v
}

// order finds the first thing that is wrong with an answer.
func (c *changes) order(a *answer) []checker.Finding {
	object := func(text string, ops ...*history.Op) []checker.Finding {
		return []checker.Finding{finding(text, append(ops, a.op)...)}
	}
	if a.back != "" {
		return object("A watch goes back: " + a.back + ".")
	}
	got := map[slot]bool{}
	for _, e := range a.events {
		if !a.covers(e.key) {
			return object(fmt.Sprintf("A watcher of %s received %s.", a.prefix, e))
		}
		if got[slot{e.revision, e.key}] {
			return object(fmt.Sprintf("A watcher received %s twice.", e))
		}
		got[slot{e.revision, e.key}] = true
	}
	for _, k := range c.after(a.after) {
		if k.revision > a.upTo {
			break
		}
		if a.covers(k.key) && !got[slot{k.revision, k.key}] {
			return object(fmt.Sprintf("A watcher went from revision %d to %d without %s.", a.after, a.upTo, k), k.by)
		}
	}
	return nil
}

// watcher is a client's watches of one prefix.
type watcher struct {
	first, last *history.Op
	reached     int64 // the highest revision up to which it has seen the changes
}

func (c *changes) watchers() []*watcher {
	var all []*watcher
	byName := map[[2]string]*watcher{}
	of := func(op *history.Op) *watcher {
		name := [2]string{op.Client, op.Actions[0].Key}
		if byName[name] == nil {
			byName[name] = &watcher{first: op}
			all = append(all, byName[name])
		}
		return byName[name]
	}
	for _, op := range c.waits {
		w := of(op)
		after, _ := op.Actions[0].Arg.Int()
		w.last, w.reached = op, max(w.reached, after)
	}
	for _, a := range c.answers {
		w := of(a.op)
		w.reached = max(w.reached, a.upTo)
	}
	return all
}

// delivery judges the watchers that were there a grace before the end, and still waited in the second half of that time.
func (c *changes) delivery(grace int64) (judged int, findings []checker.Finding) {
	due := c.end - grace
	for _, w := range c.watchers() {
		if w.first.Call > due || w.last.Return < due+grace/2 {
			continue
		}
		judged++
		for _, k := range c.after(w.reached) {
			if change := c.owners[k.revision]; change != nil && change.End() <= due && strings.HasPrefix(k.key, w.last.Actions[0].Key) {
				text := fmt.Sprintf("A watcher of %s had not received %s by %s.", w.last.Client, k, history.Clock(min(w.last.Return, c.end)))
				findings = append(findings, finding(text, change, w.last))
				break
			}
		}
	}
	return judged, findings
}
