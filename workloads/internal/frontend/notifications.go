package frontend

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/sqlgen/sqlname"
)

const (
	// markerChannel carries the notification that ends a round. The listener never leaves it.
	markerChannel = "marker"
	// maxDeliveryPolls bounds the wait for a marker. Each poll proves that the listener's node can
	// reach the stored notifications, so faults do not use up the bound.
	maxDeliveryPolls = 200
)

// notification is a channel and a payload.
type notification struct{ channel, payload string }

// notifications checks that a listener receives exactly the committed notifications of its
// channels, in order, and none during a transaction.
func (t *trial) notifications() {
	listener, sender := t.root, t.root
	if t.chance(75) {
		sender = t.connect("root", t.database)
	}
	otherDatabase := t.connect("root", "defaultdb")
	listener.exec("LISTEN " + markerChannel)
	channels := []string{markerChannel}
	t.repeat(4, func() {
		t.repeat(3, func() { channels = t.changeSubscription(listener, channels) })
		t.equal("channels", sorted(listener.exec("SELECT pg_listening_channels()").Column(0)), sorted(channels))
		inTransaction := listener != sender && t.chance(30)
		if inTransaction {
			listener.exec("BEGIN")
		}
		otherDatabase.exec("NOTIFY " + markerChannel + ", 'other database'")
		var want []notification
		t.repeat(3, func() { want = append(want, t.sendNotifications(sender)...) })
		want = slices.DeleteFunc(want, func(n notification) bool { return !slices.Contains(channels, n.channel) })
		marker := notification{markerChannel, ""}
		sender.exec("NOTIFY " + markerChannel)
		if inTransaction {
			t.server.Sleep(300 * time.Millisecond)
			listener.exec("SELECT 1")
			t.check(len(listener.notifications) == 0, "received %q during a transaction", listener.notifications)
			listener.exec(t.oneOf("COMMIT", "ROLLBACK"))
		}
		for i := 0; i < maxDeliveryPolls && !t.over() && !slices.Contains(listener.notifications, marker); i++ {
			t.server.Sleep(100 * time.Millisecond)
			listener.exec("NOTIFY unheard")
		}
		want = append(want, marker)
		t.check(slices.Equal(listener.notifications, want), "received %q, want %q", listener.notifications, want)
		listener.notifications = nil
	})
	sender.expect("22023", t.oneOf("SELECT pg_notify('', 'a')", "SELECT pg_notify('a', repeat('x', 8000))"))
	listener.exec("UNLISTEN *")
	listener.rows("SELECT pg_listening_channels()")
}

// channel returns the stored name of a random channel.
func (t *trial) channel() string { return sqlname.Stored(t.names.Of(t.oneOf("ch1", "ch2", "ch3"))) }

// changeSubscription runs LISTEN or UNLISTEN, perhaps rolls it back, and returns the new channels.
func (t *trial) changeSubscription(c *conn, channels []string) []string {
	channel, verb := t.channel(), t.oneOf("LISTEN", "LISTEN", "UNLISTEN")
	if t.chance(20) {
		c.exec(fmt.Sprintf("BEGIN; %s %s; ROLLBACK", verb, sqlname.Quote(channel)))
		return channels
	}
	c.exec(verb + " " + sqlname.Quote(channel))
	channels = slices.DeleteFunc(channels, func(s string) bool { return s == channel })
	if verb == "LISTEN" {
		channels = append(channels, channel)
	}
	return channels
}

// sendNotifications runs one transaction and returns the notifications that it has committed.
func (t *trial) sendNotifications(c *conn) (sent []notification) {
	c.exec("BEGIN")
	t.repeat(1+t.IntN(4), func() {
		n := notification{t.channel(), t.oneOf("", "same", t.awkwardText(), strings.Repeat("x", 7999))}
		sql := t.oneOf("NOTIFY "+sqlname.Quote(n.channel)+", "+quote(n.payload), "SELECT pg_notify("+quote(n.channel)+", "+quote(n.payload)+")")
		if t.chance(20) {
			c.exec("SAVEPOINT s; " + sql + "; ROLLBACK TO s")
			return
		}
		if c.exec(sql); !slices.Contains(sent, n) { // a transaction delivers equal notifications once
			sent = append(sent, n)
		}
	})
	switch t.IntN(5) {
	case 0:
		c.exec("ROLLBACK")
		return nil
	case 1:
		c.expect("22012", "SELECT 1 / 0")
		sent = nil
	}
	c.exec("COMMIT")
	return sent
}
