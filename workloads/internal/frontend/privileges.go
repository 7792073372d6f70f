package frontend

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"simulacrum/internal/sqlgen/sqlname"
)

// protectedStatements lists a privilege on the table t and a statement that needs only that one.
var protectedStatements = [][2]string{
	{"SELECT", "SELECT count(*) FROM t"}, {"SELECT", "COPY t TO STDOUT"}, {"SELECT", "SELECT a FROM t WHERE k = 1"}, {"SELECT", "EXPLAIN SELECT * FROM t"},
	{"SELECT", "CREATE STATISTICS s FROM t"}, {"SELECT", "SHOW KEYS FROM TABLE t"}, {"SELECT", "WITH q AS (TABLE t) SELECT (SELECT count(*) FROM q)"},
	{"INSERT", "INSERT INTO t VALUES (2)"}, {"INSERT", "COPY t FROM STDIN"}, {"TRUNCATE", "TRUNCATE t"},
}

// privilegeModel predicts who holds which privilege on one table.
type privilegeModel struct {
	granted map[[2]string]bool // by role and privilege
	member  map[[2]string]bool // by role and the role that it is in
	roles   []string           // the user first; a role can be a member only of later ones
}

func (m *privilegeModel) isMember(role, of string) bool {
	return role == of || of == "public" || slices.ContainsFunc(m.roles, func(r string) bool { return m.member[[2]string{role, r}] && m.isMember(r, of) })
}

func (m *privilegeModel) has(role, privilege string) bool {
	return slices.ContainsFunc(m.roles, func(r string) bool { return m.granted[[2]string{r, privilege}] && m.isMember(role, r) })
}

// privileges grants and revokes at random, and checks what another session may do.
func (t *trial) privileges() {
	c, name := t.root, t.roleName("user")
	m := &privilegeModel{granted: map[[2]string]bool{}, member: map[[2]string]bool{}, roles: []string{name, t.roleName("a"), t.roleName("b"), "public"}}
	c.exec(fmt.Sprintf("CREATE USER %s; CREATE ROLE %s; CREATE ROLE %s; GRANT CONNECT ON DATABASE %s TO public", m.roles[0], m.roles[1], m.roles[2], t.database))
	c.exec("CREATE TABLE t (k INT PRIMARY KEY, a INT); CREATE VIEW v AS SELECT k FROM t; CREATE SEQUENCE s; GRANT SELECT ON v TO " + name)
	refused := t.dial().login(pgproto3.ProtocolVersion30, "user", sqlname.Stored(m.roles[1]), "database", sqlname.Stored(t.database))
	t.check(refused.Code == "28000", "the login of a role without LOGIN gave %q, want 28000", refused.Code)
	user := t.connect(name, t.database)
	t.repeat(14, func() {
		t.changePrivileges(m)
		t.repeat(2, func() {
			s := pick(t.Rand, protectedStatements)
			has := m.has(name, s[0])
			user.expect(map[bool]string{false: "42501"}[has], "BEGIN; "+s[1])
			user.exec("ROLLBACK")
			c.rows(fmt.Sprintf("SELECT has_table_privilege(%s, 't', '%s')::TEXT", sqlname.Literal(name), s[0]), fmt.Sprint(has))
		})
		// Outside a transaction, this query uses a cached plan and the node's cached descriptors.
		user.expect(map[bool]string{false: "42501"}[m.has(name, "SELECT")], "SELECT a FROM t WHERE k = 1")
		role := pick(t.Rand, m.roles[1:3])
		user.rows("SELECT pg_has_role("+sqlname.Literal(role)+", 'MEMBER')::TEXT", fmt.Sprint(m.isMember(name, role)))
	})
	var want []string
	for _, role := range m.roles {
		for _, privilege := range []string{"INSERT", "SELECT", "TRUNCATE"} {
			if m.granted[[2]string{role, privilege}] {
				want = append(want, sqlname.Stored(role)+" "+privilege)
			}
		}
	}
	for _, from := range []string{"[SHOW GRANTS ON t]", "information_schema.table_privileges"} {
		c.rows("SELECT grantee, privilege_type FROM "+from+" WHERE table_name = 't' AND grantee NOT IN ('root', 'admin') AND privilege_type <> 'CONNECT' ORDER BY 1, 2", sorted(want)...)
	}
	user.rows("SELECT count(*) FROM v", "0")
	user.rows("SELECT pg_get_userbyid(relowner), has_schema_privilege('public', 'CREATE') FROM pg_class WHERE relname = 'v'", "root f")
	t.repeat(6, func() {
		user.expect("42501", t.oneOf("DROP TABLE t", "ALTER TABLE t ADD COLUMN x INT", "CREATE INDEX ON t (a)", "CREATE TABLE n ()", "CREATE DATABASE n", "CREATE ROLE n",
			"GRANT admin TO "+name, "GRANT ALL ON t TO "+name, "UPDATE t SET a = 1", "DELETE FROM t", "SELECT nextval('s')", "ALTER TABLE t OWNER TO "+name,
			"SET CLUSTER SETTING cluster.organization = 'x'", "SHOW CLUSTER SETTINGS", "TABLE system.users", "SHOW CREATE s", "ALTER TABLE t INJECT STATISTICS '[]'",
			"ALTER TABLE t EXPERIMENTAL_RELOCATE LEASE VALUES (1, 1)", "ALTER TABLE t CONFIGURE ZONE USING num_replicas = 3", "COMMENT ON TABLE t IS 'x'"))
	})
	c.expect("2BP01", "DROP ROLE "+name)
	roles := strings.Join(m.roles[:3], ", ")
	c.exec("REVOKE ALL ON t, v, s FROM " + roles + "; DROP ROLE " + roles)
	r := t.dial().login(version30, "user", sqlname.Stored(name), "database", sqlname.Stored(t.database))
	t.check(r.Code == "28000", "the login of a dropped user gave %q", r.Code)
}

// changePrivileges runs one GRANT or REVOKE. Some are rolled back.
func (t *trial) changePrivileges(m *privilegeModel) {
	grant, i := t.chance(55), t.IntN(len(m.roles))
	privilege := pick(t.Rand, protectedStatements)[0]
	what, set, key := privilege+" ON t", m.granted, [2]string{m.roles[i], privilege}
	if i < 2 && t.chance(50) {
		what = pick(t.Rand, m.roles[i+1:3])
		set, key = m.member, [2]string{m.roles[i], what}
	}
	sql := "REVOKE " + what + " FROM " + m.roles[i]
	if grant {
		sql = "GRANT " + what + " TO " + m.roles[i]
	}
	if t.chance(15) {
		t.root.exec("BEGIN; " + sql + "; ROLLBACK")
		return
	}
	t.root.exec(sql)
	set[key] = grant
}
