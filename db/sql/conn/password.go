package conn

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"regexp"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scram"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// OpenWithPassword is Open for a client that must know its user's password. It passes an exchange
// to authenticate, which runs it with the client. A wrong, missing or expired password and an
// unknown user all fail with 28P01 after the same messages.
func (s *Server) OpenWithPassword(t env.Task, o Options, authenticate func(*scram.Exchange) error) (*Conn, error) {
	role, err := s.readLoginRole(t, o.User)
	if err != nil {
		return nil, translate(err, false)
	}
	err = authenticate(scram.NewExchange(s.loginVerifier(role), env.Secrets(s.cfg.Env, "sql/nonces")))
	switch {
	case errors.Is(err, scram.ErrWrongProof):
		return nil, sqlstate.New(sqlstate.InvalidPassword, "password authentication failed for user %q", o.User)
	case err != nil:
		return nil, err
	}
	// Open checks this too, but it may read an older catalog to avoid waiting for a schema change.
	if err := schema.CheckLogin(role); err != nil {
		return nil, err
	}
	o.User, o.authenticated = role.Name, true
	return s.Open(t, o)
}

// readLoginRole returns the newest version of a user's role. For an unknown user it returns a role
// without a password.
func (s *Server) readLoginRole(t env.Task, user string) (role *catalog.Role, err error) {
	short, secret := schema.TruncateName(user), s.loginSecret
	err = s.cfg.DB.Txn(t, func(tx *kv.TxnHandle) (err error) {
		if role, err = schema.ReadRole(t, tx, user); err == nil && role == nil && short != user {
			role, err = schema.ReadRole(t, tx, short) // as the PostgreSQL dialect has created it
		}
		if secret = s.loginSecret; err == nil && secret == nil {
			secret, err = schema.LoginSecret(t, tx, env.Secrets(s.cfg.Env, "sql/salts"))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	s.loginSecret = secret
	return cmp.Or(role, &catalog.Role{Name: short}), nil
}

// loginVerifier returns the role's verifier, or one that accepts no password.
func (s *Server) loginVerifier(role *catalog.Role) scram.Verifier {
	mock := scram.MockVerifier(role.Name, s.loginSecret) // for all users, so that they take equally long
	v, ok := scram.ParseVerifier(role.Verifier)
	if !ok || role.ValidUntil != nil && int64(*role.ValidUntil) < s.now() {
		return mock
	}
	return v
}

// Salts returns the generator for the salts of new passwords.
func (r *runner) Salts() *rand.Rand { return env.Secrets(r.c.s.cfg.Env, "sql/salts") }

// Format returns the session's format, in which VALID UNTIL is parsed.
func (r *runner) Format() *types.Format { return r.c.Format() }

// bindPassword replaces the placeholder of PASSWORD $n with its argument, if there is one.
func bindPassword(s *tree.CreateRole, args []types.Datum) {
	if s.PasswordParam == 0 || s.PasswordParam > len(args) {
		return
	}
	arg, password := args[s.PasswordParam-1], ""
	if arg != nil {
		password = types.FormatText(arg, nil, nil)
	}
	s.Options = slices.Clone(s.Options)
	s.Options[slices.IndexFunc(s.Options, isPassword)].Value = password
	s.PasswordParam, s.EmptyPassword = 0, arg != nil && password == ""
}

func isPassword(o tree.Option) bool { return o.Name == "password" }

func setsPassword(s tree.Statement) bool {
	role, ok := s.(*tree.CreateRole)
	return ok && slices.ContainsFunc(role.Options, isPassword)
}

// embeddedPassword matches a statement with a password inside another, such as DO or PREPARE.
var embeddedPassword = regexp.MustCompile(`(?is)\b(create|alter)\s+(role|user|group)\b.*\bpassword\b`)

// shownStatement returns the running or last statement for SHOW SESSIONS and pg_stat_activity, or
// "" if there is none. It hides a text that may contain a password, because the members of a role
// can see its sessions.
func (c *Conn) shownStatement() string {
	s := c.activity.statement
	if s == nil || s.Tree == nil {
		return ""
	}
	text := s.Text
	if text == "" {
		text = tree.String(s.Tree)
	}
	if execute, ok := s.Tree.(*tree.Execute); ok {
		if prepared, err := c.portals.Statement(execute.Name); err == nil {
			s = prepared
		}
	}
	if c.activity.setsPassword || setsPassword(s.Tree) || embeddedPassword.MatchString(text) {
		return "<statement with a password>"
	}
	return text
}
