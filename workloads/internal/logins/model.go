package logins

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"simulacrum/checker/history"
)

// state is what decides a user's logins. The zero value is a user that does not exist.
type state struct {
	exists, canLogin, expired bool
	password                  string // "" if there is none
}

// drawChange returns statements that set a user's whole state, and that state. The password is new.
func drawChange(r *rand.Rand, user, password string, exists bool) (string, state) {
	if exists && r.IntN(8) == 0 {
		return "DROP ROLE " + user, state{}
	}
	s := state{exists: true, canLogin: r.IntN(8) > 0, expired: r.IntN(6) == 0, password: password}
	verb, option, value, until := "CREATE", "LOGIN", "'"+password+"'", []string{"infinity", "9000-01-01"}[r.IntN(2)]
	if exists {
		verb = "ALTER"
	}
	if !s.canLogin {
		option = "NOLOGIN"
	}
	if s.expired {
		until = []string{"-infinity", "1970-01-01 00:00Z"}[r.IntN(2)]
	}
	switch n := r.IntN(8); {
	case n == 0:
		value, s.password = "NULL", ""
	case n == 1: // SASLprep removes the soft hyphen and expands the ligature
		value, s.password = "'"+password+"\u00ad\ufb01'", password+"fi"
	case n < 6:
		value = "'" + verifier(password, 1+r.IntN(20)) + "'"
	}
	return fmt.Sprintf("%s ROLE %s %s PASSWORD %s VALID UNTIL '%s'", verb, user, option, value, until), s
}

// drawLogin returns a login that is usually correct, apart from the password.
func drawLogin(r *rand.Rand, user, password string) *login {
	l := &login{user: user, password: password}
	switch r.IntN(10) {
	case 0:
		l.password = []string{"", password + "x"}[r.IntN(2)]
	case 1, 2:
		l.flaw = flaws[r.IntN(len(flaws))]
	case 3:
		l.becomeRoot = [][]string{{"role", "root"}, {"options", "-c role=root"}, {"session_authorization", "root"}}[r.IntN(3)]
	}
	return l
}

// outcomes returns those that a login may have if its user is in one of the states.
func (l *login) outcomes(states []state) (all []string) {
	if l.flaw != "" && l.flaw != damagedProof {
		return []string{malformed}
	}
	for _, s := range states {
		if l.flaw == damagedProof || s.password == "" || s.password != l.password || s.expired {
			all = append(all, wrongPassword)
			continue
		}
		// The server reads the role again after the exchange.
		if slices.ContainsFunc(states, func(later state) bool { return !later.canLogin }) {
			all = append(all, noLogin)
		}
		if s.canLogin && l.becomeRoot != nil {
			all = append(all, "42501")
		} else if s.canLogin {
			all = append(all, loggedIn)
		}
	}
	return all
}

// change is an attempt to give a user a state.
type change struct {
	state
	op *history.Op
}

// possibleStates returns the states that an operation may see. With stale, those include replaced ones.
func possibleStates(changes []change, op *history.Op, stale bool) (all []state) {
	replacedBefore := int64(-1) // changes that ended earlier are overwritten
	for _, c := range changes {
		if c.op.Outcome == history.OK && c.op.Return < op.Call && !stale {
			replacedBefore = max(replacedBefore, c.op.Call)
		}
	}
	if replacedBefore < 0 {
		all = append(all, state{})
	}
	for _, c := range changes {
		replaced := c.op.Outcome == history.OK && c.op.Return < replacedBefore
		if c.op.Outcome != history.Fail && c.op.Call <= op.Return && !replaced {
			all = append(all, c.state)
		}
	}
	return all
}
