package conn

import (
	"simulacrum/db/hlc"
	"simulacrum/db/sql/internal/notify"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Limits of notifications, in bytes. The first two are PostgreSQL's.
const (
	maxChannelName = 63
	maxPayload     = 7999
	maxNotifyBytes = 32 << 20 // of one transaction
)

// notifyEffects are the LISTEN, UNLISTEN and NOTIFY statements of a transaction.
type notifyEffects struct {
	sent          []notify.Notification
	bytes         int
	subscriptions []subscriptionChange
}

type subscriptionChange struct {
	listen  bool
	channel string // "" is UNLISTEN *
}

// changeSubscription runs LISTEN and UNLISTEN, which take effect at commit.
func (c *Conn) changeSubscription(t env.Task, change subscriptionChange) error {
	if err := c.begin(t); err != nil {
		return err
	}
	if !change.listen {
		if err := c.listener.CatchUp(t); err != nil {
			return err
		}
	}
	c.txn.notify.subscriptions = append(c.txn.notify.subscriptions, change)
	return nil
}

// notify runs NOTIFY and pg_notify.
func (c *Conn) notify(t env.Task, channel, payload string) error {
	switch {
	case channel == "":
		return sqlstate.New(sqlstate.InvalidParameterValue, "channel name cannot be empty")
	case len(channel) > maxChannelName:
		return sqlstate.New(sqlstate.InvalidParameterValue, "channel name too long")
	case len(payload) > maxPayload:
		return sqlstate.New(sqlstate.InvalidParameterValue, "payload string too long")
	case c.vars.Modes().Historical:
		return sqlstate.New(sqlstate.ReadOnlyTransaction, "cannot execute NOTIFY in a historical transaction")
	}
	if err := c.begin(t); err != nil {
		return err
	}
	n, e := notify.Notification{Database: c.vars.Schema.Database, Channel: channel, Payload: payload, PID: c.ProcessID()}, &c.txn.notify
	if e.bytes += n.Size(); e.bytes > maxNotifyBytes {
		return sqlstate.New(sqlstate.ProgramLimitExceeded, "the notifications of a transaction may have at most %d MiB", maxNotifyBytes>>20)
	}
	e.sent = append(e.sent, n)
	c.txn.steps++ // a later point read must not end the transaction
	return nil
}

// notifyFunction runs pg_notify. The statement must then leave the commit to txnHandler.Commit.
func (e *evalSession) notifyFunction(args []types.Datum) (types.Datum, error) {
	e.exec.SeparateCommit()
	return types.String(""), e.c.notify(e.exec.Task, types.TextOf(args[0]), types.TextOf(args[1]))
}

func (c *Conn) listeningChannels() types.Datum {
	var names []types.Datum
	for _, name := range c.listener.Channels() {
		names = append(names, types.String(name))
	}
	return types.NewArray(types.StringType, names)
}

// prepareNotifications runs before a commit. It returns the timestamp from which new subscriptions
// apply, which precedes the transaction's own notifications.
func (c *Conn) prepareNotifications(t env.Task) (since hlc.Timestamp, err error) {
	e := &c.txn.notify
	for _, change := range e.subscriptions {
		if change.listen && since.IsEmpty() {
			if since, err = c.listener.Now(t); err != nil {
				return since, err
			}
		}
	}
	if len(e.sent) > 0 {
		err = c.s.notifier.Write(t, c.txn.tx, e.sent)
	}
	return since, err
}

// applySubscriptions runs after a commit.
func (c *Conn) applySubscriptions(x *txn) {
	for _, change := range x.notify.subscriptions {
		if change.listen {
			c.listener.Listen(c.vars.Schema.Database, change.channel, x.listenSince)
		} else {
			c.listener.Unlisten(change.channel)
		}
	}
}

// Listening reports whether notifications can arrive for the client, and may be sent now. As in
// PostgreSQL, they wait while a transaction is open.
func (c *Conn) Listening() bool { return c.listener.Active() && c.Status() == Idle }

// Notifications returns the notifications that have arrived since the last call. After an error
// the connection must close, because it has lost some.
func (c *Conn) Notifications() ([]notify.Notification, error) { return c.listener.Take() }
