package isolation

import (
	"regexp"
	"slices"
	"strings"
)

// Results of statements.
const (
	deadlock  = "ERROR 40P01"
	reusedKey = "ERROR 40001 for a reused key"
)

// otherBlocker is the only listed difference after which the comparison continues. PostgreSQL names
// one holder of a row lock at a time, or the session that is first in the row's queue.
const otherBlocker = "listed: another session is named as the blocker of the same wait"

// sameHolders reports whether the same sessions wait, and each wait leads to a common session or, in
// PostgreSQL (b), to a waiter. That one can be first in the row's queue and wait for another holder.
func sameHolders(a, b *blockers) bool {
	for s := range maxSessions {
		common := slices.ContainsFunc(a.reachable(s), func(holder int) bool { return slices.Contains(b.reachable(s), holder) })
		queued := a[s] != nil && slices.ContainsFunc(b[s], func(first int) bool { return b[first] != nil })
		if !common && !queued && (a[s] != nil || b[s] != nil) {
			return false
		}
	}
	return true
}

// earlyTableLocks is the verdict if PostgreSQL agrees after lockRelatedTables.
const earlyTableLocks = "listed: tables that foreign keys relate are locked when the statement starts"

func locksTables(s script) bool {
	return slices.ContainsFunc(s.steps, func(st step) bool { return strings.HasPrefix(st.sql, "LOCK") || strings.HasPrefix(st.sql, "ALTER") })
}

var (
	changesParentKey = regexp.MustCompile(`^(DELETE FROM t|UPDATE t SET id|INSERT INTO t .* DO UPDATE) `)
	writesChild      = regexp.MustCompile(`^(?:INSERT INTO|UPDATE) (cascading|restricting) `)
)

// lockRelatedTables makes a statement first take the table locks that PostgreSQL takes only when it
// checks a row. The SELECT takes the snapshot of a REPEATABLE READ transaction.
func lockRelatedTables(sql string) string {
	if changesParentKey.MatchString(sql) {
		return "SELECT; LOCK t, cascading IN ROW EXCLUSIVE MODE; LOCK restricting IN ROW SHARE MODE; " + sql
	}
	if m := writesChild.FindStringSubmatch(sql); m != nil {
		return "SELECT; LOCK " + m[1] + " IN ROW EXCLUSIVE MODE; LOCK t IN ROW SHARE MODE; " + sql
	}
	return sql
}

// PostgreSQL ignores the wait policy while it follows a row to its newer versions.
var keyShareWithoutWait = regexp.MustCompile(`FOR KEY SHARE.* (NOWAIT|SKIP LOCKED)`)

var otherLocks = regexp.MustCompile(`: LOCK |: ALTER |_advisory_`)

// listedDifference returns the name of the known cause of a difference, or differ.
func listedDifference(c comparison) string {
	ours, theirs := c.ours[c.at], c.theirs[c.at]
	switch {
	case otherLocks.MatchString(c.theirs[:c.at+1].String()) && slices.Contains(ours.results[:], deadlock) && slices.Contains(theirs.results[:], deadlock) &&
		slices.Index(ours.results[:], deadlock) != slices.Index(theirs.results[:], deadlock):
		return "listed: another victim of a deadlock with table or advisory locks"
	case slices.Contains(ours.results[:], reusedKey):
		return "listed: REPEATABLE READ cannot reuse a key that was deleted after its snapshot"
	case keyShareWithoutWait.MatchString(theirs.sql) && theirs.waits[theirs.session] != nil && ours.waits[ours.session] == nil:
		return "listed: FOR KEY SHARE obeys NOWAIT and SKIP LOCKED where PostgreSQL waits"
	case resumesSeveral(c.theirs[:c.at+1]) || upsertResumedWithWriter(c):
		return "listed: sessions that resume together run in another order"
	case readsBesideWriter(c):
		return "listed: a read and a write that resume together run in another order"
	case racesForSecondKey(c):
		return "listed: a row that waits for its primary key meets a new duplicate of another key"
	case weakTableLockWithoutWait.MatchString(theirs.sql) && ours.results[ours.session] == "ERROR 55P03" && theirs.results[theirs.session] == "LOCK TABLE" &&
		slices.ContainsFunc(theirs.waits[:], func(holders []int) bool { return slices.Contains(holders, theirs.session) }):
		return "listed: NOWAIT does not count a weak table lock that a stronger one has made unnecessary"
	case repeatsChildUpdate(c.theirs[:c.at+1]):
		return "listed: PostgreSQL checks an unchanged foreign key when a transaction updates its row again"
	case failsBeforeKeyShare(c):
		return "listed: REPEATABLE READ fails without first waiting for FOR KEY SHARE"
	}
	return differ
}

var (
	weakTableLockWithoutWait = regexp.MustCompile(`IN (ACCESS SHARE|ROW SHARE|ROW EXCLUSIVE) MODE NOWAIT`)
	writesPrimaryKey         = regexp.MustCompile(`^(INSERT INTO t |UPDATE t SET id)`)
	writesUniqueKey          = regexp.MustCompile(`^(INSERT INTO t VALUES \(\d+, \d+, \d|UPDATE t SET u = \d)`)
)

// lastStatement returns the statement that a session has started last.
func (t transcript) lastStatement(session int) string {
	for _, e := range slices.Backward(t) {
		if e.session == session {
			return e.sql
		}
	}
	return ""
}

// readsBesideWriter reports whether the only difference is in the rows of plain reads that have
// resumed together with a write.
func readsBesideWriter(c comparison) (wrote bool) {
	ours, theirs := c.ours[c.at], c.theirs[c.at]
	for s := range maxSessions {
		a, b, writes := ours.results[s], theirs.results[s], locksRows.MatchString(c.theirs[:c.at].lastStatement(s))
		if a != b && (s == theirs.session || writes || !strings.HasPrefix(a, "SELECT") || !strings.HasPrefix(b, "SELECT")) {
			return false
		}
		wrote = wrote || s != theirs.session && writes && b != ""
	}
	return wrote && ours.results != theirs.results
}

// racesForSecondKey reports whether the databases disagree about a 23505, after one session has
// written a unique value while another waited to write a primary key.
func racesForSecondKey(c comparison) bool {
	const duplicate = "ERROR 23505"
	if slices.Index(c.ours[c.at].results[:], duplicate) == slices.Index(c.theirs[c.at].results[:], duplicate) {
		return false
	}
	for i := 1; i <= c.at; i++ {
		for s, holders := range c.theirs[i-1].waits {
			if holders != nil && writesPrimaryKey.MatchString(c.theirs[:i].lastStatement(s)) && writesUniqueKey.MatchString(c.theirs[i].sql) {
				return true
			}
		}
	}
	return false
}

var keepsParent = regexp.MustCompile(`^UPDATE (cascading SET t = 1|restricting SET t = 3) `)

// repeatsChildUpdate reports whether a session has twice assigned a child its initial parent.
func repeatsChildUpdate(run transcript) bool {
	for i, e := range run {
		if keepsParent.MatchString(e.sql) && slices.ContainsFunc(run[:i], func(earlier event) bool { return earlier.step == e.step }) {
			return true
		}
	}
	return false
}

var locksKeyShare = regexp.MustCompile(`FOR KEY SHARE|: (INSERT INTO|UPDATE) (cascading|restricting) `)

// failsBeforeKeyShare reports whether a session got 40001 here, while in PostgreSQL it met a lock of
// a script that takes FOR KEY SHARE.
func failsBeforeKeyShare(c comparison) bool {
	ours, theirs := c.ours[c.at], c.theirs[c.at]
	for s := range maxSessions {
		skipped := s == theirs.session && strings.Contains(theirs.sql, "SKIP LOCKED") && !strings.HasPrefix(theirs.results[s], "ERROR")
		if ours.results[s] == "ERROR 40001" && (theirs.waits[s] != nil || theirs.results[s] == "ERROR 55P03" || skipped) {
			return locksKeyShare.MatchString(c.theirs[:c.at].String())
		}
	}
	return false
}

var locksRows = regexp.MustCompile(`^(INSERT|UPDATE|DELETE|WITH|SELECT bump)| FOR `)

// resumesSeveral reports whether the last step has ended the waits of several sessions that write or
// lock rows. Their order is a race in PostgreSQL too. An earlier such step counts only if its results
// cannot show the order: two of the sessions have succeeded, or two wait again.
func resumesSeveral(run transcript) bool {
	var statements [maxSessions]string
	var before blockers
	for i, e := range run {
		var succeeded, failed, waiting int
		resumed := func(s int) bool {
			return before[s] != nil && locksRows.MatchString(statements[s]) && !slices.Equal(before[s], e.waits[s])
		}
		for s := range maxSessions {
			switch {
			case !resumed(s) && e.results[e.session] == "COMMIT" && locksRows.MatchString(statements[s]) && slices.ContainsFunc(before[s], resumed):
				waiting++ // PostgreSQL's queue does not carry over to the row's new version
			case !resumed(s):
			case e.waits[s] != nil:
				waiting++
			case strings.HasPrefix(e.results[s], "ERROR"):
				failed++
			default:
				succeeded++
			}
		}
		if e.results[e.session] != "" && (succeeded > 1 || waiting > 1 || i == len(run)-1 && succeeded+failed+waiting > 1) {
			return true
		}
		statements[e.session], before = e.sql, e.waits
	}
	return false
}

// upsertResumedWithWriter reports whether an ON CONFLICT DO UPDATE got 40001 here, after it had resumed
// together with the writer for which it then waited. It waits in either order, but fails only if it
// has found the row before the writer removed it.
func upsertResumedWithWriter(c comparison) bool {
	s := slices.Index(c.ours[c.at].results[:], "ERROR 40001")
	if s < 0 || !strings.HasPrefix(c.theirs[c.at].results[s], "INSERT") || !strings.Contains(c.theirs[:c.at].lastStatement(s), "DO UPDATE") {
		return false
	}
	for i := c.at - 1; i > 0 && c.theirs[i].waits[s] != nil && c.theirs[i-1].waits[s] != nil; i-- {
		if writer := c.theirs[i].waits[s][0]; c.theirs[i-1].waits[writer] != nil && !slices.Contains(c.theirs[i-1].waits[s], writer) {
			return true
		}
	}
	return false
}

var (
	notices     = regexp.MustCompile(`(?m)(^\w+: NOTICE: .*\n)+`)
	unsupported = regexp.MustCompile(`ERROR:  (MERGE is not supported|.* system catalog pg_class is not supported)|(ERROR:  system column "ctid" is not supported|NOTICE:  the position of rows in ctid is ignored)`)
	queryPlan   = regexp.MustCompile(`(?ms)^(QUERY PLAN|info) *\n.*? rows\)\n|^\w+: NOTICE:  parameter "enable_\w+" is accepted without effect\n`)
)

func sortLines(text string) string { return strings.Join(slices.Sorted(strings.Lines(text)), "") }

// listedPermutation returns the name of the known cause why a permutation's output differs, or differ.
func listedPermutation(got, want string) string {
	switch {
	case notices.ReplaceAllStringFunc(got, sortLines) == notices.ReplaceAllStringFunc(want, sortLines):
		return "listed: a step's notices follow the order of keys, not of PostgreSQL's heap"
	case unsupported.MatchString(got):
		return "listed: MERGE, ctid and writes to pg_class are not supported"
	case queryPlan.ReplaceAllString(got, "") == queryPlan.ReplaceAllString(want, ""):
		return "listed: EXPLAIN shows other plans"
	}
	return differ
}
