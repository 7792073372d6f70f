package schema

import (
	"bytes"
	"encoding/json"
	"slices"

	"simulacrum/db/sql/schema/internal/records"
)

// HasLongName reports whether a role, a descriptor or a part of one has a name that TruncateName
// would change. Only the default dialect creates such names. It uses the newest cached descriptors.
func (c *Cache) HasLongName(name string) bool {
	quoted, _ := json.Marshal(name) // cannot fail for a string
	field := append([]byte(`"Name":`), quoted...)
	hasName := func(o *records.Object) bool { return !o.Header().Dropped && bytes.Contains(o.CachedJSON(), field) }
	return c.newest != nil && (c.newest.Roles[name] != nil || slices.ContainsFunc(c.newest.Ordered, hasName))
}
