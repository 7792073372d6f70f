package disk

import (
	"slices"

	"simulacrum/internal/base/fsmodel"
)

// With Config.Ordered the journal behaves like that of ext4: all directory operations go through
// one sequence of transactions, so the durable ones are always a prefix. Package fsmodel has the rules.

// emptyVolume returns a volume with the kind of journal that the disk is configured for.
func (d *Disk) emptyVolume() *volume {
	v := newVolume(d.cfg.JournalLimit)
	v.journal.ordered, v.journal.now = d.cfg.Ordered, d.sim.Now
	return v
}

// commitExpired commits the operations that the commit timer has reached. It is called whenever
// that could matter, so that an idle disk needs no events.
func (d *Disk) commitExpired() {
	if d.cfg.Ordered && len(d.faults.stall) == 0 {
		d.volume.journal.commitWhile(func(op *operation) bool { return d.sim.Now().Sub(op.at) > fsmodel.CommitInterval })
	}
}

// commitTransaction commits the journal up to the last change that a sync makes durable.
func (d *Disk) commitTransaction(r *request) {
	d.commitExpired()
	j, end := &d.volume.journal, r.resizedSeq
	for i := range j.ops {
		if op := &j.ops[i]; op.seq < r.upTo && fsmodel.Ext4.Commits(r.data.call, op.changeOf(r.inode)) {
			end = max(end, op.seq+1)
		}
	}
	j.commitWhile(func(op *operation) bool { return op.seq < end })
}

// resizedSeq returns the journal's position at the last change of size that a sync covers.
func (c *content) resizedSeq(call fsmodel.Sync) uint64 {
	if call.CoversData(c.grownAt) {
		return max(c.truncatedSeq, c.grownSeq)
	}
	return c.truncatedSeq
}

// commitWhile commits the oldest operations, up to the first that is not due.
func (j *journal) commitWhile(due func(*operation) bool) {
	n := 0
	for ; n < len(j.ops) && due(&j.ops[n]); n++ {
		j.ops[n].persist()
	}
	j.ops = slices.Delete(j.ops, 0, n)
}

// survivors returns which pending operations reach the medium before a power loss.
func (j *journal) survivors(r chooser) []bool {
	if !j.ordered {
		return r.survivors(len(j.ops))
	}
	kept := make([]bool, len(j.ops))
	for i := range r.IntN(len(j.ops) + 1) {
		kept[i] = true
	}
	return kept
}
