package conn

import (
	"strings"

	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/version"
)

// finalization is a change of the cluster version that follows the commit of its statement, so that
// the session holds no lease or lock meanwhile.
type finalization struct{ from, to version.Version }

// setVersion runs SET CLUSTER SETTING version for an administrator. value is nil for RESET.
func (c *Conn) setVersion(cat *schema.Catalog, value *string) error {
	current := cat.ClusterVersion()
	if value == nil || isCockroachRelease(*value) {
		c.vars.Notice("accepted without effect: the cluster version remains %s, and this build supports up to %s", current, version.Newest)
		return nil
	}
	switch v, err := version.Parse(*value); {
	case err != nil || v.IsFence() || v > version.Newest:
		return sqlstate.New(sqlstate.InvalidParameterValue, "invalid cluster version %q: this build supports %s to %s", *value, version.Oldest, version.Newest)
	case v < current:
		return sqlstate.New(sqlstate.InvalidParameterValue, "the cluster version cannot decrease from %s to %s", current, v)
	case v > current:
		c.txn.finalization = &finalization{current, v}
	}
	return nil
}

// isCockroachRelease reports whether a version looks like "20.1", which scripts for CockroachDB set.
func isCockroachRelease(text string) bool {
	year, _, dotted := strings.Cut(text, ".")
	return dotted && len(year) == 2 && strings.Trim(year, "0123456789") == ""
}
