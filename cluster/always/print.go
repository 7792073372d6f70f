package always

import (
	"fmt"
	"strings"

	"simulacrum/db/keys"
)

// String names the commit.
func (c *Commit) String() string {
	if c.Timestamp == emptyDatabase {
		return "the creation of the empty database"
	}
	if c.Txn == (keys.TxnID{}) {
		return fmt.Sprintf("the commit at %s", c.Timestamp)
	}
	return fmt.Sprintf("the commit of transaction %x at %s", c.Txn[:4], c.Timestamp)
}

// String tells what became of the invariant.
func (r *Result) String() string {
	switch {
	case r.Broken != nil && len(r.Changes) == 0:
		return fmt.Sprintf("%s\ngives %s after %s", r.Query, r.Gave, r.Broken)
	case r.Broken != nil:
		return fmt.Sprintf("%s\ngives %s after %s, which wrote\n%s", r.Query, r.Gave, r.Broken, strings.Join(r.Changes, "\n"))
	case r.Err != nil:
		return fmt.Sprintf("%s\nwas not judged to the end: %v", r.Query, r.Err)
	}
	return fmt.Sprintf("%s\nheld at each of %d commits", r.Query, r.Commits)
}
