package notify

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// PollInterval is the pause between two reads of a listener.
const PollInterval = 100 * time.Millisecond

// Limits of one listener.
const (
	maxChannels = 10000
	maxQueued   = 64 << 20 // bytes of notifications that the session has not taken
)

// Listener receives the notifications of one session. It runs a task while it has channels.
type Listener struct {
	Env env.Env
	DB  *kv.DB

	channels []subscription
	poller   env.Task
	polled   hlc.Timestamp // all notifications up to here have been read
	queue    []Notification
	due      []Notification // precede queue, and are delivered even after Unlisten
	queued   int            // bytes
	err      error
}

type subscription struct {
	database, channel string
	since             hlc.Timestamp
}

// Now returns a timestamp for Listen. Notifications that are sent after it returns are newer.
func (l *Listener) Now(t env.Task) (ts hlc.Timestamp, err error) {
	if len(l.channels) >= maxChannels {
		return ts, sqlstate.New(sqlstate.ProgramLimitExceeded, "a session can listen on at most %d channels", maxChannels)
	}
	_, ts, err = l.read(t, hlc.Timestamp{})
	return ts, err
}

// read returns the current timestamp, and the values that may have committed between since and then.
// A zero since stands for the present.
func (l *Listener) read(t env.Task, since hlc.Timestamp) (rows []kv.KeyValue, now hlc.Timestamp, err error) {
	err = l.DB.Txn(t, func(tx *kv.TxnHandle) (err error) {
		from := since
		if from.IsEmpty() {
			from = tx.ReadTimestamp()
		}
		rows, err = tx.Scan(t, timeKey(from.Add(-commitWindow)), prefix().PrefixEnd(), 0)
		now = tx.ReadTimestamp()
		return err
	})
	return rows, now, err
}

// Listen subscribes to the notifications of a channel that commit after a timestamp from Now.
func (l *Listener) Listen(database, channel string, since hlc.Timestamp) {
	if l.find(database, channel) < 0 {
		l.channels = append(l.channels, subscription{database, channel, since})
	}
	if l.poller == nil {
		l.polled, l.poller = since, l.Env.Go("sql: listen", l.poll)
	}
}

func (l *Listener) find(database, channel string) int {
	return slices.IndexFunc(l.channels, func(s subscription) bool { return s.database == database && s.channel == channel })
}

// Unlisten ends the subscription to a channel, or to all if it is "".
func (l *Listener) Unlisten(channel string) {
	l.channels = slices.DeleteFunc(l.channels, func(s subscription) bool { return channel == "" || s.channel == channel })
	if len(l.channels) == 0 && l.poller != nil {
		l.poller.Cancel(env.ErrCanceled)
		l.poller, l.queue, l.queued = nil, nil, 0
	}
}

// Channels returns the names of the subscribed channels, oldest first.
func (l *Listener) Channels() (names []string) {
	for _, s := range l.channels {
		names = append(names, s.channel)
	}
	return names
}

// Active reports whether the listener has a channel, or notifications from CatchUp.
func (l *Listener) Active() bool { return len(l.channels)+len(l.due) > 0 }

// Take returns and forgets the notifications that have arrived. An error means that later ones are lost.
func (l *Listener) Take() ([]Notification, error) {
	l.markDue()
	list := l.due
	l.due, l.queued = nil, 0
	return list, l.err
}

// CatchUp reads the notifications that have committed so far.
// Take returns them even after Unlisten, since a server that does not poll would have sent them already.
func (l *Listener) CatchUp(t env.Task) error {
	if len(l.channels) == 0 {
		return nil
	}
	if err := l.fetch(t); err != nil {
		return err
	}
	l.markDue()
	return nil
}

func (l *Listener) markDue() {
	subscribed := slices.DeleteFunc(l.queue, func(n Notification) bool { return l.find(n.Database, n.Channel) < 0 })
	l.due, l.queue = append(l.due, subscribed...), nil
}

func (l *Listener) poll(t env.Task) {
	for l.err == nil && t.Sleep(PollInterval) == nil {
		_ = l.fetch(t) // the next poll covers the same time
	}
}

// fetch queues the new notifications. The poller and the session may be in it at the same time.
func (l *Listener) fetch(t env.Task) error {
	rows, now, err := l.read(t, l.polled)
	switch err = cmp.Or(err, t.Err()); {
	case err != nil || l.err != nil:
	case l.polled.Add(retention/2).Less(now) || l.queued > maxQueued:
		l.err = sqlstate.New(sqlstate.AdminShutdown, "terminating connection because it has fallen too far behind its notifications")
	default:
		l.err = l.enqueue(slices.DeleteFunc(rows, func(r kv.KeyValue) bool { return r.Timestamp.LessEq(l.polled) }))
		l.polled = l.polled.Forward(now)
	}
	return err
}

func (l *Listener) enqueue(rows []kv.KeyValue) error {
	slices.SortStableFunc(rows, func(a, b kv.KeyValue) int { return a.Timestamp.Compare(b.Timestamp) })
	for _, r := range rows {
		var part []Notification
		if err := json.Unmarshal(r.Value, &part); err != nil {
			return sqlstate.New(sqlstate.Internal, "a notification cannot be read: %v", err)
		}
		for _, n := range part {
			if i := l.find(n.Database, n.Channel); i >= 0 && l.channels[i].since.Less(r.Timestamp) {
				l.queue, l.queued = append(l.queue, n), l.queued+n.Size()
			}
		}
	}
	return nil
}
