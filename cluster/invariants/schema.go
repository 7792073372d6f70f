package invariants

import (
	"cmp"
	"fmt"

	"simulacrum/checker"
	"simulacrum/db/hlc"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/plan"
)

// Schema holds the versions of descriptors that SQL transactions used against those that were there when they committed: two that follow each
// other are in use at once, and no more. Nodes with older descriptors would not maintain what they do not know.
type Schema struct {
	made   map[catalog.ID][]published
	uses   []use
	tables map[plan.Version]*catalog.Table // looked up only
	// backfills has the commit timestamp of the earliest backfill under each version of a table; looked up only.
	backfills map[plan.Version]hlc.Timestamp

	// Events, if set, returns the number of the event that is being executed.
	Events func() uint64
}

var _ conn.SchemaObserver = (*Schema)(nil)

// published is a version, and when it was committed.
type published struct {
	version uint64
	at      hlc.Timestamp
}

type use struct {
	node  string
	at    hlc.Timestamp
	of    plan.Version
	event uint64
}

// NewSchema returns a Schema that has seen nothing.
func NewSchema() *Schema {
	return &Schema{made: map[catalog.ID][]published{}, tables: map[plan.Version]*catalog.Table{}, backfills: map[plan.Version]hlc.Timestamp{}}
}

// Committed implements conn.SchemaObserver.
func (s *Schema) Committed(node string, at hlc.Timestamp, used, made []plan.Version) {
	for _, v := range made {
		s.made[v.ID] = append(s.made[v.ID], published{v.Version, at})
	}
	var event uint64
	if s.Events != nil {
		event = s.Events()
	}
	for _, v := range used {
		if v.Version > 0 { // others are computed
			s.uses = append(s.uses, use{node, at, v, event})
		}
	}
}

// Verdict is that on all that was committed.
func (s *Schema) Verdict() checker.Verdict {
	v := checker.Verdict{Check: "descriptors", Valid: checker.OK}
	older := 0
	for _, u := range s.uses {
		newest := u.of.Version
		for _, m := range s.made[u.of.ID] {
			if m.at.Less(u.at) {
				newest = max(newest, m.version)
			}
		}
		switch {
		case newest == u.of.Version:
		case newest == u.of.Version+1:
			older++
			if problem := cmp.Or(s.unmaintainedIndex(u.of), s.backfillBefore(u)); problem != "" {
				v.Details = append(v.Details, fmt.Sprintf("%s committed at %s with version %d of descriptor %d, but %s", u.node, u.at, u.of.Version, u.of.ID, problem))
			}
		default:
			v.Details = append(v.Details, fmt.Sprintf("%s committed at %s with version %d of descriptor %d, when version %d existed", u.node, u.at, u.of.Version, u.of.ID, newest))
		}
		if len(v.Details) > 0 && v.Event == 0 {
			v.Event = u.event
		}
	}
	v.Summary = fmt.Sprintf("all %d uses of descriptors were of the newest version or its predecessor; %d used the predecessor", len(s.uses), older)
	if len(v.Details) > 0 {
		v.Valid, v.Summary = checker.Violation, v.Details[0]
	}
	return v
}
