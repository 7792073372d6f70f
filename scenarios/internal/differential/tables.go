package differential

import (
	"regexp"
	"slices"

	"simulacrum/db/sql/tree"
	"simulacrum/scenarios/internal/corpus"
)

// Databases calls visit for each episode whose indexes and constraints must agree with its rows at
// the end of a run. A replay cannot see that, and cannot judge a mixed contention at all.
func (w *workload) Databases(visit func(name string, postgres bool)) {
	for _, e := range w.episodes {
		if keepsConstraints(e.sent) && canBeQueried(e.sent) {
			visit(e.Database, e.Postgres)
		}
	}
}

// unstableWords make the value of an expression depend on more than its row.
var unstableWords = []string{"random", "now", "nextval", "current_date", "current_timestamp", "current_user", "current_setting", "tableoid", "timestamptz"}

// keepsConstraints reports whether the statements lack all means by which SQL lets a user invalidate
// an index or a constraint.
func keepsConstraints(statements []*corpus.Statement) bool {
	unstable := slices.Clone(unstableWords)
	var hasVeto, hasCascade bool
	for _, s := range statements {
		if _, ok := s.Tree.(*tree.CreateRoutine); ok {
			unstable = append(unstable, s.Defines())
		}
		if s.Mentions("session_replication_role") || s.Mentions("disable") && s.Mentions("trigger") {
			return false
		}
		if !s.IsDML() && s.Mentions("check", "index", "exclude") && s.Mentions(unstable...) {
			return false
		}
		// A BEFORE trigger can suppress or alter the action of a foreign key.
		hasVeto = hasVeto || s.Mentions("trigger") && s.Mentions("before")
		hasCascade = hasCascade || s.Mentions("references") && s.Mentions("cascade", "set")
	}
	return !hasVeto || !hasCascade
}

var (
	incomparableArray = regexp.MustCompile(`(?i)\b(box|point)\[\]`)
	extensionCast     = regexp.MustCompile(`(?i)::(citext|hstore|ltree)\b`)
)

// canBeQueried reports whether the checks can repeat the episode's constraints as queries. A definition
// may compare arrays whose elements have no equality, or cast to the type of a missing extension, but a
// query may not.
func canBeQueried(statements []*corpus.Statement) bool {
	var hasArray, hasUnique bool
	for i, s := range statements {
		hasArray = hasArray || s.Defines() != "" && incomparableArray.MatchString(s.SQL)
		hasUnique = hasUnique || s.Mentions("unique", "exclude", "primary")
		cast := extensionCast.FindStringSubmatch(s.SQL)
		if cast == nil || !s.Mentions("check", "index", "exclude") {
			continue
		}
		creates := func(earlier *corpus.Statement) bool {
			return earlier.Mentions("extension") && earlier.Mentions(cast[1])
		}
		if !slices.ContainsFunc(statements[:i], creates) {
			return false
		}
	}
	return !hasArray || !hasUnique
}
