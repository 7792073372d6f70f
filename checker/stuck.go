package checker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

const (
	// maxListed is how many operations an explanation prints in full. It names the others by id.
	maxListed = 100
	// maxGuesses is how many other results an explanation tries for a read.
	maxGuesses = 24
)

// explain returns the text and the operations of a counterexample to k, the wrong operation first.
func (k *searchKey) explain(maxSteps int) (text string, ids []int) {
	c := k.findCounterexample()
	listed, explained := k.reduced().list(c)
	wrong := inputOf(c.wrong).op
	text = fmt.Sprintf("%s:\n  %s", c.reason, wrong)
	if c.first && !k.isLong() {
		if could := k.couldFind(c.wrong, min(maxSteps, defaultMaxSteps)); could != "" {
			text += "\n" + could
		}
	}
	var others []*history.Op
	for _, o := range listed[1:] {
		others = append(others, inputOf(o).op)
	}
	lines, ids := listOps(others)
	if len(ids) > 0 {
		text += "\nIt contradicts these operations, whatever the others did:" + lines
	}
	if !explained {
		text += "\nThe earlier updates that led to their values are not listed."
	}
	return text, append([]int{wrong.ID}, slices.DeleteFunc(ids, func(id int) bool { return id == wrong.ID })...)
}

// listOps sorts operations by id, and returns an indented line for each, and their ids.
func listOps(ops []*history.Op) (lines string, ids []int) {
	slices.SortStableFunc(ops, func(a, b *history.Op) int { return a.ID - b.ID })
	var b strings.Builder
	for i, op := range ops {
		ids = append(ids, op.ID)
		switch {
		case i < maxListed:
			b.WriteString("\n  " + op.String())
		case i == maxListed:
			fmt.Fprintf(&b, "\n  and op %d", op.ID)
		default:
			fmt.Fprintf(&b, ", op %d", op.ID)
		}
	}
	return b.String(), slices.Compact(ids)
}

// findCounterexample returns a counterexample to k, which is known to be invalid.
func (k *searchKey) findCounterexample() *counterexample {
	if k.refutation != nil {
		return k.refutation()
	}
	// Porcupine found the violation, and does not say where it is.
	small := k.reduced()
	if c, _ := small.uniqueQueue(); c != nil {
		return c
	}
	if found := small.follow(shrinkSteps); found.valid == Violation {
		return small.shrink(found)
	}
	if c, _ := small.decideByValues(); c != nil {
		return c
	}
	return &counterexample{reason: "No smaller counterexample was found. The last operation is", wrong: small.ops[len(small.ops)-1], others: small.ops, selfContained: true}
}

// couldFind tries what else a read could have found, among all that was written
// before it ended.
func (k *searchKey) couldFind(last porcupine.Operation, maxSteps int) string {
	in := last.Input.(*searchInput)
	if len(in.actions) != 1 || in.actions[0].F != history.Read {
		return ""
	}
	guesses := []history.Value{k.inits}
	tried := map[string]bool{k.inits.String(): true}
	for _, o := range k.ops {
		for _, a := range o.Input.(*searchInput).actions {
			switch {
			case o.Call > last.Return:
			case a.F == history.Increment, a.F == history.Append:
				return "" // what there was is a sum of many, and no single one's
			case a.F.Writes() && !tried[a.Arg.String()]:
				tried[a.Arg.String()] = true
				guesses = append(guesses, a.Arg)
			}
		}
	}
	if len(guesses) > maxGuesses {
		return ""
	}
	p := k.until(last.Return)
	var could []string
	for _, g := range guesses {
		a := in.actions[0]
		if g.Equal(a.Result) {
			continue // that is what it did find, and it fits nowhere
		}
		a.Result = g
		with := &searchKey{key: p.key, inits: p.inits, ops: slices.Clone(p.ops)}
		for i := range with.ops {
			if with.ops[i].Input.(*searchInput).op.ID == in.op.ID {
				with.ops[i].Input = &searchInput{in.op, []history.Action{a}}
			}
		}
		steps := 0
		if with = with.reduced(); porcupine.CheckOperations(with.model(&steps, maxSteps), with.ops) {
			could = append(could, g.String())
		}
	}
	if len(could) == 0 {
		return ""
	}
	return "It could have returned " + strings.Join(could, " or ") + "."
}
