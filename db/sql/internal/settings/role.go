package settings

import (
	"cmp"

	"simulacrum/db/sql/schema"
)

// Names of the variables that decide whose privileges a session has.
const (
	roleVariable          = "role"
	authorizationVariable = "session_authorization"
)

// ReplicationRoleVariable turns off foreign keys and triggers, so only administrators may set it.
const ReplicationRoleVariable = "session_replication_role"

// NeedsAdmin reports whether only superusers may set a variable, as in PostgreSQL.
func NeedsAdmin(variable string) bool {
	switch variable {
	case ReplicationRoleVariable, "deadlock_timeout", "lc_messages", "log_min_duration_statement", "log_min_messages", "log_statement", "max_stack_depth":
		return true
	}
	return false
}

// LoginUser returns the user that the client connected as.
func (s *Session) LoginUser() string { return s.loginUser }

// SessionUser returns the value of session_user, which SET SESSION AUTHORIZATION changes.
func (s *Session) SessionUser() string { return s.sessionUser }

// Role returns the role of SET ROLE, or "" if there is none.
func (s *Session) Role() string { return s.role }

func applyRole(s *Session, text string) (string, error) {
	if s.role = text; text == "none" {
		s.role = ""
	}
	s.updateCurrentUser()
	return text, nil
}

func applySessionUser(s *Session, text string) (string, error) {
	s.sessionUser = text
	s.Schema.SessionUser = text
	s.updateCurrentUser()
	return text, nil
}

func (s *Session) updateCurrentUser() {
	if s.userFixed {
		return
	}
	user := cmp.Or(s.role, s.sessionUser, s.loginUser)
	s.Schema.User, s.Eval.User = user, user
}

func showSuperuser(s *Session) string {
	return onOff(s.Schema.User == schema.Root || s.IsAdmin != nil && s.IsAdmin(s.Schema.User))
}

// authorize returns an error if the session may not become the user that a variable selects,
// or may not set the variable.
func (s *Session) authorize(v *variable, text string) error {
	switch {
	case v.name == "database" && s.AuthorizeDatabase != nil && text != s.Schema.Database:
		return s.AuthorizeDatabase(text)
	case NeedsAdmin(v.name) && s.AuthorizeAdmin != nil:
		return s.AuthorizeAdmin(v.name)
	case s.Authorize == nil:
	case v.name == roleVariable && text != "none":
		return s.Authorize(text, false)
	case v.name == authorizationVariable && text != s.loginUser:
		return s.Authorize(text, true)
	}
	return nil
}

// ResetUser undoes SET ROLE and SET SESSION AUTHORIZATION, which ResetAll keeps.
func (s *Session) ResetUser() {
	s.store(lookup(authorizationVariable), value{}, false)
	s.store(lookup(roleVariable), value{}, false)
}

// userEntries returns the entries of the variables that ResetUser resets.
func (s *Session) userEntries() map[string]entry {
	entries := map[string]entry{}
	for _, name := range []string{roleVariable, authorizationVariable} {
		if e := s.current.entries[name]; e != (entry{}) {
			entries[name] = e
		}
	}
	return entries
}
