package node

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// A journal lists the commands that the nodes of a test apply, for the checkers. All nodes append to
// one file, so its order is causal. Each entry has a line break before and after it, which isolates
// one that SIGKILL has cut short. Its command was not durable yet, and is applied again.

// journalEntry is one line of a journal.
type journalEntry struct {
	Range     kv.RangeID
	Index     uint64
	Command   []byte
	Rejection replica.Rejection
}

// journalWriter implements replica.Observer.
type journalWriter struct {
	file *os.File
	fail func(error)
}

func (j journalWriter) Applied(r *replica.Replica, index uint64, c *replica.Command, why replica.Rejection) {
	line, err := json.Marshal(journalEntry{r.RangeID(), index, c.Encode(nil), why})
	if err == nil {
		_, err = fmt.Fprintf(j.file, "\n%s\n", line)
	}
	if err != nil {
		j.fail(err)
	}
}

func (journalWriter) LeaseApplied(*replica.Replica, kv.Lease, kv.Lease)        {}
func (journalWriter) LeaderChanged(*replica.Replica, uint64, kv.ReplicaID)     {}
func (journalWriter) Promised(*replica.Replica, uint64, kv.ReplicaID)          {}
func (journalWriter) Served(*replica.Replica, keys.Span, hlc.Timestamp, int64) {}
func (journalWriter) Read(*replica.Replica, keys.Span, hlc.Timestamp, *kv.Txn) {}
func (journalWriter) SnapshotApplied(*replica.Replica, uint64)                 {}
func (journalWriter) SplitApplied(_, _ *replica.Replica)                       {}
func (journalWriter) MergeApplied(_, _ *replica.Replica)                       {}

// JournalReader follows the file of Config.Journal.
type JournalReader struct {
	r    *bufio.Reader
	line []byte // the part of the next line that has been written
}

// NewJournalReader returns a reader of a journal that may still grow.
func NewJournalReader(r io.Reader) *JournalReader { return &JournalReader{r: bufio.NewReader(r)} }

// ReadNew calls applied for each entry that was added since the last call.
func (j *JournalReader) ReadNew(applied func(kv.RangeID, uint64, *replica.Command, replica.Rejection)) error {
	for ; ; j.line = j.line[:0] {
		more, err := j.r.ReadBytes('\n')
		if j.line = append(j.line, more...); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		var e journalEntry
		if json.Unmarshal(j.line, &e) != nil { // empty or cut short
			continue
		}
		var c replica.Command
		if err := c.Decode(e.Command); err != nil {
			return err
		}
		applied(e.Range, e.Index, &c, e.Rejection)
	}
}
