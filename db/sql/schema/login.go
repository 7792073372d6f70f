package schema

import (
	"math/rand/v2"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scram"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// StoredDefaults returns the defaults of session variables for a user in the session's database:
// those of the database, of the role, and of the role in the database. Later lists take precedence.
func (c *Catalog) StoredDefaults(user string) [][]catalog.Field {
	r := c.view.Snapshot.Roles[user]
	if r == nil {
		return nil
	}
	db, err := c.view.Database(c.view.Session.Database)
	if err != nil {
		return [][]catalog.Field{r.Settings[0]}
	}
	return [][]catalog.Field{db.Settings, r.Settings[0], r.Settings[db.ID]}
}

// ReadRole returns a stored role, or nil. It bypasses the node's cached descriptors, which may be
// stale, and does not wait for changes of other objects. The initial roles are stored only with the
// first schema change.
func ReadRole(t env.Task, tx *kv.TxnHandle, name string) (*catalog.Role, error) {
	br, err := tx.Batch(t, kv.Header{}, &kv.GetRequest{Key: records.SystemKey(records.RoleTable, name)})
	if err != nil {
		return nil, err
	}
	found := map[string]*catalog.Role{}
	err = records.DecodeEntry(found, name, br.Responses[0].(*kv.GetResponse))
	return found[name], err
}

// LoginSecret returns the cluster's secret for the salts of unknown users, and creates it on first use.
func LoginSecret(t env.Task, tx *kv.TxnHandle, secrets *rand.Rand) ([]byte, error) {
	key := records.SystemKey(records.VersionTable, "login secret")
	br, err := tx.Batch(t, kv.Header{}, &kv.GetRequest{Key: key})
	if err != nil {
		return nil, err
	}
	if stored := br.Responses[0].(*kv.GetResponse); stored.Exists {
		return stored.Value, nil
	}
	secret := scram.RandomBytes(secrets, 32)
	return secret, tx.Put(t, key, secret)
}

// Sees reports whether a role has any privilege on a table.
func (c *Catalog) Sees(role string, t *catalog.Table) bool {
	return t.Kind == catalog.VirtualKind || role == Root || c.view.Principal(role).Privileges(&t.Header) != 0
}

// Admit fails if the session's user or database does not exist, or may not be used.
func (c *Catalog) Admit() error {
	if c.view.Snapshot.Roles[c.view.Session.User] == nil {
		return sqlstate.New(sqlstate.InvalidAuthorization, "password authentication failed for user %s", c.view.Session.User)
	}
	if err := CheckLogin(c.view.Snapshot.Roles[c.view.Session.User]); err != nil {
		return err
	}
	if c.view.Session.Database == "" {
		return nil
	}
	db, err := c.view.Database(c.view.Session.Database)
	if err != nil {
		return err
	}
	return c.view.CheckPrivilege(&db.Header, catalog.Connect, "database")
}

// CheckLogin returns an error unless a role has the option LOGIN, and not NOSQLLOGIN.
func CheckLogin(r *catalog.Role) error {
	if !r.Login || r.HasOption("NOSQLLOGIN") {
		return sqlstate.New(sqlstate.InvalidAuthorization, "role %q is not permitted to log in", r.Name).WithHint("Use ALTER ROLE ... LOGIN.")
	}
	return nil
}
