package roles

import (
	"math/rand/v2"
	"regexp"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scram"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// passwordRunner is a Runner with the parts of a session that PASSWORD and VALID UNTIL need.
type passwordRunner interface {
	ddl.Runner
	// Salts returns a generator of env.Secrets.
	Salts() *rand.Rand
	// Format returns the session's time zone and date style.
	Format() *types.Format
}

var md5Hash = regexp.MustCompile(`^md5[0-9a-f]{32}$`)

// maxIterations bounds the work of checking whether a client's verifier is for the empty password.
const maxIterations = 1_000_000

// setCredential applies the option PASSWORD or VALID UNTIL of s to a role.
func setCredential(e *ddl.Statement, r *catalog.Role, s *tree.CreateRole, o tree.Option) (err error) {
	run, ok := e.Runner.(passwordRunner)
	switch {
	case !ok:
		return sqlstate.New(sqlstate.FeatureNotSupported, "passwords cannot be stored without a session")
	case o.Name == "valid until":
		r.ValidUntil, err = parseExpiration(o.Value, run.Format())
	case s.PasswordParam != 0:
		return sqlstate.New(sqlstate.UndefinedParameter, "there is no parameter $%d", s.PasswordParam)
	case s.EmptyPassword && !e.Session.Postgres:
		return sqlstate.New(sqlstate.InvalidPassword, "empty passwords are not permitted").WithHint("PASSWORD NULL removes the password.")
	case o.Value == "" && !s.EmptyPassword:
		r.Verifier = ""
	default:
		r.Verifier, err = verifierFor(o.Value, run.Salts())
		if err == nil && r.Verifier == "" {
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
