package logins

import (
	"errors"
	"fmt"
	"slices"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/wire"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/sessions"
)

const (
	name = "logins"
	// activeUsers is how many users the clients share at a time. Each gets changesPerUser changes.
	activeUsers, changesPerUser = 2, 6
	// minOutcomes is how many logins must succeed, and how many must be refused, in a run that is not vacuous.
	minOutcomes = 10
)

// Definition returns the workload "logins".
func Definition() driver.Definition {
	return driver.Definition{
		Name: name, Reads: "think", SQL: true,
		Doc: "SQL: logins with right, wrong, changed and expired passwords, and broken exchanges; a model predicts each outcome",
		New: func(b *driver.Base) (driver.Workload, error) {
			return &workload{Opaque: driver.Opaque{Base: b, Key: name}}, nil
		},
	}
}

type workload struct {
	driver.Opaque
	ready    bool
	users    [activeUsers]*user
	attempts []attempt
	errors   []checker.Finding // of changes, which no fault explains
}

type user struct {
	name    string
	exists  bool // as far as the clients know
	changes []change
}

// attempt is a login that has an outcome.
type attempt struct {
	*login
	account *user
	op      *history.Op
	outcome string
}

// RequiresPasswords implements driver.Authenticating.
func (w *workload) RequiresPasswords() {}

// Setup implements driver.Workload.
func (w *workload) Setup(t env.Task, c *driver.Client) error {
	err := driver.AwaitNodes(t, c)
	w.ready = err == nil
	return err
}

// Run implements driver.Workload.
func (w *workload) Run(t env.Task, c *driver.Client) {
	for !c.Done() && t.Sleep(w.Backoff(c)+c.Pause(w.Think)) == nil {
		i := c.Rand.IntN(activeUsers)
		if w.users[i] == nil || len(w.users[i].changes) >= changesPerUser {
			w.users[i] = w.newUser()
		}
		switch u := w.users[i]; {
		case !w.ready:
		case c.Rand.IntN(10) == 0:
			sql, next := drawChange(c.Rand, u.name, fmt.Sprint("secret", w.NextValue()), u.exists)
			_ = w.change(t, c, u, sql, next) // the history has the error
		default:
			password := "secret"
			if n := len(u.changes) - max(1, c.Rand.IntN(3)); n >= 0 { // the newest, or the one before
				password = u.changes[n].password
			}
			_ = w.login(t, c, u, drawLogin(c.Rand, u.name, password))
		}
	}
}

func (w *workload) newUser() *user { return &user{name: fmt.Sprint("u", w.NextValue())} }

// change runs a statement as root, over the trusted internal protocol.
func (w *workload) change(t env.Task, c *driver.Client, u *user, sql string, next state) error {
	op := c.BeginOpaque(name)
	op.Text, u.changes = sql, append(u.changes, change{next, op})
	_, err := c.KV.(driver.SQL).Exec(t, sql)
	tolerated := c.Tolerate(op, err)
	const duplicate, missing = "42710", "42704"
	switch code := driver.SQLState(err); {
	case err == nil:
		u.exists = next.exists
	case code == duplicate || code == missing:
		u.exists = code == duplicate
		fallthrough
	case code == "40001":
		c.EndOpaque(op, history.Fail, err.Error(), history.Timestamp{})
		return err
	case !tolerated:
		w.errors = append(w.errors, checker.Finding{Ops: []int{op.ID}, Text: fmt.Sprintf("%s failed with %v", sql, err)})
	}
	c.FinishOpaque(op, err)
	return err
}

// login records an attempt to log in. It returns an error if a fault prevents an outcome.
func (w *workload) login(t env.Task, c *driver.Client, u *user, l *login) error {
	stream, err := sessions.Simulated(t, c).Dial()
	if err != nil {
		return err
	}
	defer stream.Close()
	op := c.BeginOpaque(name)
	op.Text = fmt.Sprintf("login of %s with password %q, flaw %q and parameters %q", l.user, l.password, l.flaw, l.becomeRoot)
	outcome, err := l.run(wire.NewConn(stream), "defaultdb")
	if wire.Transient(outcome) {
		err = &driver.SQLError{Code: outcome, Err: errors.New("the login failed")}
	}
	c.Tolerate(op, err)
	if c.FinishOpaque(op, err); err == nil {
		w.attempts = append(w.attempts, attempt{l, u, op, outcome})
		w.Count(outcome)
	}
	return err
}

// Final implements driver.Workload. It creates a user and logs in.
func (w *workload) Final(t env.Task, c *driver.Client) driver.Final {
	return driver.RetryFinal(t, "the roles", func() error {
		u, s := w.newUser(), state{exists: true, canLogin: true, password: "final"}
		if err := w.change(t, c, u, "CREATE USER "+u.name+" PASSWORD 'final'", s); err != nil {
			return err
		}
		return w.login(t, c, u, &login{user: u.name, password: s.password})
	})
}

// BelowQuota implements driver.Quota.
func (w *workload) BelowQuota(*history.History) bool {
	return min(w.Succeeded[loggedIn], w.Succeeded[wrongPassword]) < minOutcomes
}

// Check implements driver.Workload.
func (w *workload) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	wrong, nonces, mockSalts := slices.Clone(w.errors), map[string]bool{}, map[string]string{}
	for _, a := range w.attempts {
		report := func(format string, args ...any) {
			wrong = append(wrong, checker.Finding{Ops: []int{a.op.ID}, Text: fmt.Sprintf("op %d, %s: %s", a.op.ID, a.op.Text, fmt.Sprintf(format, args...))})
		}
		states := possibleStates(a.account.changes, a.op, ctx.Skewed)
		if want := a.outcomes(states); !slices.Contains(want, a.outcome) {
			report("got %s, want one of %v for the states %+v", a.outcome, want, states)
		}
		if a.nonce == "" {
			continue
		}
		if nonces[a.nonce] {
			report("the server has sent the nonce %s before", a.nonce)
		}
		nonces[a.nonce] = true
		if !slices.ContainsFunc(states, func(s state) bool { return s.password != "" }) {
			if salt, seen := mockSalts[a.user]; seen && salt != a.salt {
				report("the salt has changed, which reveals that the user has no password")
			}
			mockSalts[a.user] = a.salt
		}
	}
	summary := fmt.Sprintf("%d logins had the predicted outcome; %d of them succeeded", len(w.attempts), w.Succeeded[loggedIn])
	return []checker.Verdict{driver.ModelVerdict(name, summary, wrong, w.BelowQuota(h))}
}
