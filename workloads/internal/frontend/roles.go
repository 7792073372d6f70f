package frontend

import (
	"fmt"

	"simulacrum/internal/sqlgen/sqlname"
)

// roles checks which roles a session can assume, that a rollback undoes the change, and that a role
// without connections cannot log in.
func (t *trial) roles() {
	user, group, stranger := t.roleName("user"), t.roleName("group"), t.roleName("stranger")
	t.root.exec(fmt.Sprintf("CREATE USER %s; CREATE ROLE %s; CREATE ROLE %s; GRANT %[2]s TO %[1]s; CREATE TABLE t (k INT); GRANT SELECT ON t TO %[1]s", user, group, stranger))
	c := t.connect("root", t.database)
	c.exec("SET SESSION AUTHORIZATION " + user)
	current := user
	t.repeat(8, func() {
		next := t.oneOf(user, group)
		set := "SET ROLE " + next
		if next == user {
			set = t.oneOf(set, "RESET ROLE", "SET ROLE NONE")
		}
		switch t.IntN(4) {
		case 0:
			c.rows("BEGIN; "+set+"; SELECT current_user; ROLLBACK", sqlname.Stored(next))
		case 1:
			c.expect("42501", "SET ROLE "+stranger)
			c.expect("22023", "SET ROLE "+t.roleName("missing"))
		default:
			c.exec(set + t.oneOf("", "; RESET ALL"))
			current = next
		}
		c.rows("SELECT session_user, current_user", sqlname.Stored(user)+" "+sqlname.Stored(current))
		c.expect(map[string]string{group: "42501"}[current], "TABLE t")
	})
	c.exec(t.oneOf("RESET SESSION AUTHORIZATION", "DISCARD ALL"))
	c.rows("SELECT session_user, current_user", "root root")
	c.close()
	t.root.exec("ALTER ROLE " + user + " CONNECTION LIMIT 0")
	refusal := t.dial().login(version30, "user", sqlname.Stored(user), "database", sqlname.Stored(t.database))
	t.check(refusal.Code == "53300", "a login above the limit got %q %s, want 53300", refusal.Code, refusal.Message)
	t.root.exec(fmt.Sprintf("DROP TABLE t; DROP ROLE %s, %s, %s", user, group, stranger))
}
