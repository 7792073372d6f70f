package schema

import (
	"math/rand/v2"
	"regexp"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scram"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// passwordRunner is a Runner with the parts of a session that PASSWORD and VALID UNTIL need.
type passwordRunner interface {
	Runner
	// Salts returns a generator of env.Secrets.
	Salts() *rand.Rand
	// Format returns the session's time zone and date style.
	Format() *types.Format
}

var md5Hash = regexp.MustCompile(`^md5[0-9a-f]{32}$`)

// maxIterations bounds the work of checking whether a client's verifier is for the empty password.
const maxIterations = 1_000_000

// setCredential applies the option PASSWORD or VALID UNTIL of s to a role.
func (e *Editor) setCredential(r *catalog.Role, s *tree.CreateRole, o tree.Option) (err error) {
	run, ok := e.run.(passwordRunner)
	switch {
	case !ok:
		return sqlstate.New(sqlstate.FeatureNotSupported, "passwords cannot be stored without a session")
	case o.Name == "valid until":
		r.ValidUntil, err = parseExpiration(o.Value, run.Format())
	case s.PasswordParam != 0:
		return sqlstate.New(sqlstate.UndefinedParameter, "there is no parameter $%d", s.PasswordParam)
	case s.EmptyPassword && !e.session.Postgres:
		return sqlstate.New(sqlstate.InvalidPassword, "empty passwords are not permitted").WithHint("PASSWORD NULL removes the password.")
	case o.Value == "" && !s.EmptyPassword:
		r.Verifier = ""
	default:
		if r.Verifier, err = verifierFor(o.Value, run.Salts()); err == nil && r.Verifier == "" {
			run.Notice("empty string is not a valid password, clearing password")
		}
	}
	return err
}

// parseExpiration returns nil for an empty text, which stands for NULL.
func parseExpiration(text string, f *types.Format) (*types.TimestampTZ, error) {
	if text == "" {
		return nil, nil
	}
	d, err := types.ParseText(text, types.TimestampTZType, f)
	if err != nil {
		return nil, err
	}
	return new(d.(types.TimestampTZ)), nil
}

// verifierFor returns the verifier to store, or "" for the empty password. The argument may
// already be a verifier, as psql's \password sends it.
func verifierFor(password string, salts *rand.Rand) (string, error) {
	switch v, hashed := scram.ParseVerifier(password); {
	case md5Hash.MatchString(password):
		return "", sqlstate.New(sqlstate.FeatureNotSupported, "MD5 password hashes are not supported").
			WithHint(`Give the password itself or a SCRAM-SHA-256 verifier, or use \password in psql.`)
	case hashed && (v.Iterations < 1 || v.Iterations > maxIterations):
		return "", sqlstate.New(sqlstate.InvalidParameterValue, "the iteration count of a SCRAM verifier must be between 1 and %d", maxIterations)
	case password == "" || hashed && v.Matches(""):
		return "", nil
	case hashed:
		return password, nil
	}
	v, err := scram.NewVerifier(password, salts)
	return v.String(), err
}

// ReadRole returns a stored role, or nil. It bypasses the node's cached descriptors, which may be
// stale, and does not wait for changes of other objects. The initial roles are stored only with the
// first schema change.
func ReadRole(t env.Task, tx *kv.TxnHandle, name string) (*catalog.Role, error) {
	br, err := tx.Batch(t, kv.Header{}, &kv.GetRequest{Key: systemKey(roleTable, name)})
	if err != nil {
		return nil, err
	}
	found := map[string]*catalog.Role{}
	err = entry(found, name, br.Responses[0].(*kv.GetResponse))
	return found[name], err
}

// LoginSecret returns the cluster's secret for the salts of unknown users, and creates it on first use.
func LoginSecret(t env.Task, tx *kv.TxnHandle, secrets *rand.Rand) ([]byte, error) {
	key := systemKey(versionTable, "login secret")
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
