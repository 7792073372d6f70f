// Package notify implements LISTEN and NOTIFY for a cluster.
//
// A transaction writes its notifications just before it commits, so they exist if and only if it
// has committed:
//
//	/table 0/4/time/transaction/part   [{database, channel, payload, pid}, ...]
//
// A Listener polls that span, and takes the versions that are newer than its previous read, in the
// order of their commit timestamps. A read keeps later writes above its timestamp, so none is
// missed. The writer's commit deadline is commitWindow after the time in its key, which bounds how
// far back a poll must look.
//
// Fault model: nodes crash and are cut off. A listener that cannot read retries, and receives
// everything later. If it falls so far behind that notifications may have been deleted, it fails.
package notify

import (
	"encoding/json"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

const (
	commitWindow = 10 * time.Second
	retention    = 10 * time.Minute
	partSize     = 128 << 10 // bytes of notifications in one value
)

// Notification is one message.
type Notification struct {
	Database, Channel, Payload string
	PID                        uint32 // of the sender
}

// Size returns the approximate number of bytes that the notification takes.
func (n Notification) Size() int { return 64 + len(n.Database) + len(n.Channel) + len(n.Payload) }

// prefix returns the start of all keys of notifications. They follow advisory locks in system table 0.
func prefix() keys.Key { return keys.IndexPrefix(0, 4) }

func timeKey(ts hlc.Timestamp) keys.Key { return keys.AppendUint(prefix(), uint64(max(ts.Wall, 0))) }

// Sender writes the notifications of one node.
type Sender struct {
	Env   env.Env
	DB    *kv.DB
	Clock *hlc.Clock

	cleaned hlc.Timestamp // when it last deleted old notifications
}

// Write adds notifications to a transaction that is about to commit. Of equal ones it keeps the first.
func (s *Sender) Write(t env.Task, tx *kv.TxnHandle, list []Notification) error {
	var parts [][]Notification
	seen, size := map[Notification]bool{}, partSize
	for _, n := range list {
		if seen[n] {
			continue
		}
		if size >= partSize {
			parts, size = append(parts, nil), 0
		}
		seen[n], size = true, size+n.Size()
		parts[len(parts)-1] = append(parts[len(parts)-1], n)
	}
	now, id := s.Clock.Now().Forward(tx.Txn().WriteTS), tx.Txn().ID
	for i, part := range parts {
		value, err := json.Marshal(part)
		if err == nil {
			err = tx.Put(t, keys.AppendUint(append(timeKey(now), id[:]...), uint64(i)), value)
		}
		if err != nil {
			return err
		}
	}
	tx.SetDeadline(hlc.Timestamp{Wall: now.Wall}.Add(commitWindow))
	s.deleteOld(now)
	return nil
}

// deleteOld starts the deletion of expired notifications, at most once a minute.
func (s *Sender) deleteOld(now hlc.Timestamp) {
	if now.Less(s.cleaned.Add(time.Minute)) {
		return
	}
	s.cleaned = now
	s.Env.Go("sql: delete old notifications", func(t env.Task) {
		const batch = 500
		for more := true; more; {
			err := s.DB.Txn(t, func(tx *kv.TxnHandle) error {
				rows, err := tx.Scan(t, prefix(), timeKey(now.Add(-retention)), batch)
				if more = len(rows) == batch; err == nil && len(rows) > 0 {
					_, err = tx.DelRange(t, prefix(), rows[len(rows)-1].Key.Next())
				}
				return err
			})
			more = more && err == nil // a later notification tries again
		}
	})
}
