package waits

import (
	"strings"
	"testing"
	"time"

	"simulacrum/sim"
)

func seconds(n int) sim.Time { return sim.Time(time.Duration(n) * time.Second) }

func newModel() *model {
	return &model{bounds: bounds{prompt: time.Second, deadlock: 3 * time.Second, disconnect: 4 * time.Second, schemaStep: 2 * time.Second}}
}

// addHolder adds a session that holds a key until a time.
func addHolder(m *model, key, until int) *sessionState {
	s := &sessionState{name: "holder", held: put(key).claims, activeUntil: seconds(until), mayHandOver: true}
	m.states = append(m.states, s)
	return s
}

// addWaiter adds a session that has asked for key 0 at a time.
func addWaiter(m *model, since int) *sessionState {
	s, op := &sessionState{name: "waiter"}, put(0)
	op.queue = "key 0"
	m.beginCall(s, op, seconds(since))
	m.states = append(m.states, s)
	return s
}

// In each case, a call begins at time 0 and never returns. By default it asks for key 0.
func TestFirstNeedlessWaitIsReported(t *testing.T) {
	for _, c := range []struct {
		name     string
		arrange  func(m *model, waiter *sessionState)
		deadline int
		rule     string
	}{
		{"another key", func(m *model, _ *sessionState) { addHolder(m, 1, 20) }, 1, "no session"},
		{"holder", func(m *model, _ *sessionState) { addHolder(m, 0, 20) }, 21, "no session"},
		{"another waiter", func(m *model, _ *sessionState) { addWaiter(m, 0) }, 1, "no session"},
		{"fault", func(m *model, _ *sessionState) { m.recoveredAt = seconds(7) }, 8, "no session"},
		{"unavailable gateway", func(m *model, _ *sessionState) { addHolder(m, 0, 20).cutOff = true }, 1, "no session"},
		{"client that crashed in a call", func(m *model, _ *sessionState) {
			addHolder(m, 0, 20)
			addWaiter(m, 0).clientCrashed = true
		}, 27, "no session"},
		{"chain", func(m *model, _ *sessionState) {
			m.beginCall(addHolder(m, 0, 0), put(1), 0)
			addHolder(m, 1, 20)
		}, 21, "no session"},
		{"deadlock", func(m *model, waiter *sessionState) {
			waiter.held = put(1).claims
			m.beginCall(addHolder(m, 0, 0), put(1), 0)
		}, 4, "deadlock"},
		{"compatible mode", func(m *model, waiter *sessionState) {
			waiter.pending.claims = lockTable(0, rowShare).claims
			addHolder(m, 0, 20).held = lockTable(0, share).claims
		}, 1, "no session"},
		{"statement beside a job", func(m *model, waiter *sessionState) {
			waiter.pending.operation = statement("SELECT 1")
			m.beginCall(addHolder(m, 1, 0), onlineChange("CREATE INDEX"), 0)
		}, 1, "no session"},
		{"job beside a transaction", func(m *model, waiter *sessionState) {
			m.beginCall(waiter, onlineChange("CREATE INDEX"), 0)
			addHolder(m, 1, 20).held = statement("SELECT 1").claims
		}, 23, "no session"},
		{"endless job", func(m *model, waiter *sessionState) {
			m.beginCall(waiter, onlineChange("CREATE INDEX"), 0)
			for i := range 20 {
				m.noteSchemaStep(seconds(1 + i))
			}
		}, schemaChangeSteps + 3, "no session"},
		{"leadership that never follows the lease", func(m *model, _ *sessionState) {
			m.election = 4 * time.Second
			for i := range 20 {
				m.noteLeadership(seconds(1+i), false)
			}
		}, 6, "no session"},
		{"stalled change", func(m *model, _ *sessionState) {
			m.stalled, m.schemaActiveUntil = true, seconds(5)
		}, 2, "no session"},
		{"stalled change and a renewed snapshot", func(m *model, waiter *sessionState) {
			m.stalled, m.schemaActiveUntil = true, seconds(5)
			m.beginCall(waiter, lockAdvisory("pg_advisory_lock", 0, false), 0)
		}, 7, "no session"},
		{"NOWAIT", func(m *model, waiter *sessionState) {
			addHolder(m, 0, 20)
			waiter.pending.noWait = true
		}, 1, "no session"},
		{"statement_timeout", func(m *model, waiter *sessionState) {
			addHolder(m, 0, 20)
			waiter.statementTimeout = 5 * time.Second
		}, 6, "its deadline"},
		{"lock_timeout with a later waiter", func(m *model, waiter *sessionState) {
			addHolder(m, 0, 20)
			addWaiter(m, 3)
			waiter.lockTimeout = 5 * time.Second
		}, 6, "lock_timeout"},
		{"lock_timeout with two holders", func(m *model, waiter *sessionState) {
			addHolder(m, 0, 20)
			addHolder(m, 0, 3)
			waiter.lockTimeout = 5 * time.Second
		}, 9, "lock_timeout"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newModel()
			c.arrange(m, addWaiter(m, 0))
			for now := range c.deadline + 1 {
				if err := m.check(seconds(now)); err != nil {
					t.Fatalf("at %d s: %v", now, err)
				}
			}
			if err := m.check(seconds(c.deadline + 1)); err == nil || !strings.Contains(err.Error(), c.rule) {
				t.Errorf("got %v, want an error with %q", err, c.rule)
			}
		})
	}
}

func TestOvertakingIsReported(t *testing.T) {
	for _, c := range []struct {
		name             string
		arrival, requeue int
		want             bool
	}{
		{"sent again during the wait", 5, 10, true},
		{"almost simultaneous", 1, 10, false},
		{"sent again at the arrival", 5, 0, false},
		{"sent again at the release", 5, 20, false},
	} {
		m := newModel()
		addWaiter(m, 0)
		m.requeues = []period{{seconds(c.requeue), seconds(c.requeue)}}
		if err := m.checkOrder(addWaiter(m, c.arrival), seconds(20)); (err != nil) != c.want {
			t.Errorf("%s: got %v", c.name, err)
		}
	}
}
