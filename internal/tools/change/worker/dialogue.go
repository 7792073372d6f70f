package main

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/internal/verdict/report"
)

// The keys of the two ranges in the cluster of db/server's dialogues. n1 holds the first lease, and n2 the second.
var dialogueKeys = [2]string{"abcdefghijkl", "nopqrstuvwxy"}

// draft translates the steps of a proof into the lines of a dialogue.
type draft struct {
	lines  []string
	keys   map[string]string
	ranges []int64 // of the run; they alternate between the two of the dialogue
	used   [2]int  // keys
	moves  [2]int  // of the leases
	txns   []string
	ended  map[string]bool
	values int
}

// draftDialogue returns a file for db/server/testdata that repeats the steps of a timeline's proof in their
// order. It returns "" if they have no write, or too many keys.
func draftDialogue(t *report.Timeline) string {
	d := &draft{keys: map[string]string{}, ended: map[string]bool{}}
	var faults strings.Builder
	for _, e := range t.Entries {
		if e.Step != nil && !d.add(e.Step) {
			return ""
		}
		if e.Kind == "fault" && !e.Minor {
			fmt.Fprintf(&faults, "# The run also had this fault: %s\n", e.Text)
		}
	}
	if d.values == 0 {
		return ""
	}
	for i, txn := range d.txns {
		if !d.ended[txn] {
			d.lines = append(d.lines, fmt.Sprintf("T%d commit", i+1))
		}
	}
	var before, after []string
	for i, keys := range dialogueKeys {
		for _, key := range keys[:d.used[i]] {
			before, after = append(before, fmt.Sprintf("n4 put %c 0", key)), append(after, fmt.Sprintf("n4 get %c", key))
		}
	}
	return fmt.Sprintf("# %s. Replace this line by the claim that the dialogue shows.\n%s\nnew\n----\n\ndo\n%s\n----\n",
		t.Title, &faults, strings.Join(slices.Concat(before, d.lines, after), "\n"))
}

// add appends the line of a step, if it has one. It reports false if the keys have run out.
func (d *draft) add(s *report.TxnStep) bool {
	if i := slices.Index(d.ranges, s.Range); s.Kind == report.StepLease && i >= 0 {
		i %= 2
		d.moves[i]++
		d.lines = append(d.lines, fmt.Sprintf("transfer r%d n%d", 2+i, 1+(i+d.moves[i])%3))
	}
	if s.Action == "" || d.ended[s.Txn] {
		return true
	}
	line := d.actor(s.Txn) + " " + string(s.Action)
	if s.Action == report.ActionCommit || s.Action == report.ActionRollback {
		d.lines, d.ended[s.Txn] = append(d.lines, line), true
		return true
	}
	if d.keys[s.Key] == "" {
		if !slices.Contains(d.ranges, s.Range) {
			d.ranges = append(d.ranges, s.Range)
		}
		i := slices.Index(d.ranges, s.Range) % 2
		if d.used[i] == len(dialogueKeys[i]) {
			return false
		}
		d.keys[s.Key] = dialogueKeys[i][d.used[i]:][:1]
		d.used[i]++
	}
	if line += " " + d.keys[s.Key]; s.Action == report.ActionPut {
		d.values++
		line += fmt.Sprint(" ", d.values)
	}
	d.lines = append(d.lines, line)
	return true
}

// actor returns the name of a transaction, which it begins if it is new. Requests without one come from n5.
func (d *draft) actor(txn string) string {
	if txn == "" {
		return "n5"
	}
	if !slices.Contains(d.txns, txn) {
		d.txns = append(d.txns, txn)
		d.lines = append(d.lines, fmt.Sprintf("begin T%d", len(d.txns)))
	}
	return fmt.Sprint("T", 1+slices.Index(d.txns, txn))
}
