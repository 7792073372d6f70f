package bench

import (
	"fmt"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/base/sampling"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// friends is a social graph. A friendship is two rows, one for each way, and counts for both people. Each follower stands in two tables, one for
// each way in which it is asked:
//
//	people    id, friends, followers     the numbers of them
//	friends   a, b, since                and the same row with b and a; found by a, and by b with an index
//	follows   a, b, since                a follows b
//	followers b, a, since                the same, by b
//
// At no commit is an edge there one way only, or a number wrong. A client whose transaction sees that tells at once.
type friends struct {
	*driver.Conditions
	made map[string][][2]int64 // edges that were acknowledged, by what made them: to be ended
}

// Kinds of what is done to people.
const (
	kindBefriend = "befriend"
	kindPart     = "end of a friendship"
	kindFollow   = "follow"
	kindUnfollow = "unfollow"
	kindProfile  = "profile"
	kindCommon   = "friends in common"
	kindLeave    = "all friendships of a person ended"
)

func newSocialGraph(b *driver.Base) *friends {
	return &friends{&driver.Conditions{Base: b}, map[string][][2]int64{}}
}

func (w *friends) Setup(t env.Task, c *driver.Client) error {
	if err := driver.AwaitNodes(t, c); err != nil {
		return err
	}
	third, two := w.Keys/3, w.Keys*2/3
	splits := fmt.Sprintf(" SPLIT AT VALUES (%d), (%d)", third, two)
	return w.ExecSetup(t, c, []string{
		"CREATE TABLE IF NOT EXISTS people (id INT PRIMARY KEY, friends INT NOT NULL CHECK (friends >= 0), followers INT NOT NULL CHECK (followers >= 0))",
		"CREATE TABLE IF NOT EXISTS friends (a INT, b INT, since INT NOT NULL, PRIMARY KEY (a, b), INDEX by_b (b), CHECK (a <> b))",
		"CREATE TABLE IF NOT EXISTS follows (a INT, b INT, since INT NOT NULL, PRIMARY KEY (a, b))",
		"CREATE TABLE IF NOT EXISTS followers (b INT, a INT, since INT NOT NULL, PRIMARY KEY (b, a))",
		fmt.Sprintf("INSERT INTO people SELECT g, 0, 0 FROM generate_series(0, %d) AS s(g) ON CONFLICT DO NOTHING", w.Keys-1),
		"ALTER TABLE people" + splits, "ALTER TABLE friends" + splits, "ALTER TABLE followers" + splits,
	})
}

// pair draws two people, a few of them far more often than the others.
func (w *friends) pair(c *driver.Client) (a, b int64) {
	i := driver.HotOr(c.Rand, w.Keys, w.Hot, w.HotPercent)
	return int64(i), int64((i + 1 + c.Rand.IntN(w.Keys-1)) % w.Keys)
}

func (w *friends) Once(t env.Task, c *driver.Client) driver.Outcome {
	a, b := w.pair(c)
	duties := w.duties()
	d := duties[w.Choose(c, sampling.Weighted(c.Rand, 30, 14, 16, 10, 16, 12, 2), duties)]
	if all := w.made[map[string]string{kindPart: kindBefriend, kindUnfollow: kindFollow}[d.Kind]]; len(all) > 0 {
		edge := all[len(all)-1-c.Rand.IntN(min(len(all), 20))]
		a, b = edge[0], edge[1]
	}
	o := w.Transact(t, c, driver.TxnOptions{Name: d.Kind, Priority: w.DrawPriority(c)}, func(txn *driver.Transaction) error {
		x := &graphTxn{txn, sqlclient.Runner{Send: statementsOf(t, txn)}}
		switch d.Kind {
		case kindBefriend:
			x.befriend(a, b)
		case kindPart:
			x.part(a, b)
		case kindFollow:
			x.follow(a, b)
		case kindUnfollow:
			x.unfollow(a, b)
		case kindProfile:
			x.profile(a)
		case kindCommon:
			x.common(a, b)
		case kindLeave:
			x.leave(a)
		}
		return x.sql.Err
	})
	if o.Op.Kind = d.Kind; o.OK() && (d.Kind == kindBefriend || d.Kind == kindFollow) {
		w.made[d.Kind] = append(w.made[d.Kind], [2]int64{a, b})
	}
	return o
}

// graphTxn is one attempt of a transaction on the social graph.
type graphTxn struct {
	*driver.Transaction
	sql sqlclient.Runner
}

// lock locks the friendships of two people. Otherwise most transactions that read many friendships
// would have to retry.
func (x *graphTxn) lock(a, b int64) {
	x.sql.Exec("SELECT id FROM people WHERE id IN ($1, $2) FOR UPDATE", a, b)
}

// recordChange counts a change and records it as a write to each of the people.
func (x *graphTxn) recordChange(kind string, people ...int64) {
	x.Count(kind)
	for _, id := range people {
		x.RecordWrite(history.Write, "people", id)
	}
}

// changeEdges runs a statement for each direction, and reports whether any edge has changed. Both
// statements must change the same number of rows.
func (x *graphTxn) changeEdges(first, second string, args ...any) bool {
	one, other := x.sql.Exec(first, args...), x.sql.Exec(second, args...)
	if x.sql.Err == nil && one.Changed != other.Changed {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("an edge existed in one direction only: %s changed %d rows, and %s changed %d", driver.FormatStatement(first, args), one.Changed, driver.FormatStatement(second, args), other.Changed))
	}
	return x.sql.Err == nil && one.Changed > 0
}

func (x *graphTxn) befriend(a, b int64) {
	x.lock(a, b)
	const insert = "INSERT INTO friends (a, b, since) VALUES "
	if x.sql.Err == nil && x.changeEdges(insert+"($1, $2, $3) ON CONFLICT DO NOTHING", insert+"($2, $1, $3) ON CONFLICT DO NOTHING", a, b, x.NextValue()) {
		x.recordChange(kindBefriend, a, b)
		x.sql.Exec("UPDATE people SET friends = friends + 1 WHERE id IN ($1, $2)", a, b)
	}
}

func (x *graphTxn) part(a, b int64) {
	x.lock(a, b)
	res := x.sql.Exec("DELETE FROM friends WHERE (a, b) IN (($1, $2), ($2, $1))", a, b)
	if res.Changed == 0 {
		return
	}
	if res.Changed != 2 {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("%d and %d were friends one way only", a, b))
	}
	x.recordChange(kindPart, a, b)
	x.sql.Exec("UPDATE people SET friends = friends - 1 WHERE id = $1 OR id = $2", a, b)
}

func (x *graphTxn) follow(a, b int64) {
	const row = " (a, b, since) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING"
	if x.changeEdges("INSERT INTO follows"+row, "INSERT INTO followers"+row, a, b, x.NextValue()) {
		x.recordChange(kindFollow, b)
		x.sql.Exec("UPDATE people SET followers = followers + 1 WHERE id = $1", b)
	}
}

func (x *graphTxn) unfollow(a, b int64) {
	if x.changeEdges("DELETE FROM follows WHERE a = $1 AND b = $2", "DELETE FROM followers WHERE a = $1 AND b = $2", a, b) {
		x.recordChange(kindUnfollow, b)
		x.sql.Exec("UPDATE people SET followers = followers - 1 WHERE id = $1", b)
	}
}

// profile checks a person's counts of friends and followers against the edges.
func (x *graphTxn) profile(a int64) {
	x.Count(kindProfile)
	x.Op.Actions = append(x.Op.Actions, history.Action{F: history.Read, Key: fmt.Sprintf("%speople/%d", driver.SlotPrefix(int(a)%x.Slots), a)})
	const count = "SELECT p.friends, (SELECT count(*) FROM friends WHERE a = p.id), (SELECT count(*) FROM friends@by_b WHERE b = p.id), " +
		"p.followers, (SELECT count(*) FROM followers WHERE b = p.id) FROM people AS p WHERE id = $1"
	res := x.sql.Exec(count, a)
	if x.sql.Err != nil {
		return
	}
	if len(res.Rows) != 1 || res.Rows[0][0] != res.Rows[0][1] || res.Rows[0][0] != res.Rows[0][2] || res.Rows[0][3] != res.Rows[0][4] {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("the friend or follower count of person %d is wrong: %v", a, res.Rows))
	}
}

// common checks that two people agree on the number of their common friends.
func (x *graphTxn) common(a, b int64) {
	x.Count(kindCommon)
	const query = "SELECT count(*) FROM friends AS f JOIN friends AS g ON g.a = f.b AND g.b = $2 WHERE f.a = $1"
	from, to := x.sql.Exec(query, a, b), x.sql.Exec(query, b, a)
	if x.sql.Err == nil && from.Rows[0][0] != to.Rows[0][0] {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("%d and %d have %s friends in common, or %s", a, b, from.Rows[0][0], to.Rows[0][0]))
	}
}

// leave ends all friendships of a person.
func (x *graphTxn) leave(a int64) {
	x.recordChange(kindLeave, a)
	x.lock(a, a)
	x.sql.Exec("UPDATE people SET friends = friends - 1 WHERE id IN (SELECT b FROM friends WHERE a = $1)", a)
	x.sql.Exec("UPDATE people SET friends = 0 WHERE id = $1", a)
	// One statement with OR would read the whole table while it is small, and fail for each friendship that begins meanwhile.
	x.changeEdges("DELETE FROM friends WHERE a = $1", "DELETE FROM friends WHERE b = $1", a)
}

func (w *friends) ReadBack(t env.Task, c *driver.Client, slot int) error {
	return w.EvaluateAtEnd(t, c, slot, []driver.Condition{
		{Description: "a friendship exists in both directions", Query: "SELECT f.a, f.b FROM friends AS f LEFT JOIN friends AS g ON g.a = f.b AND g.b = f.a AND g.since = f.since WHERE g.a IS NULL LIMIT 3"},
		{Description: "each followed person lists the follower", Query: "SELECT f.a, f.b, g.a, g.b FROM follows AS f FULL JOIN followers AS g ON g.a = f.a AND g.b = f.b AND g.since = f.since WHERE f.a IS NULL OR g.a IS NULL LIMIT 3"},
		{Description: "friend counts match the friendships", Query: "SELECT id, friends, n FROM people LEFT JOIN (SELECT a, count(*) AS n FROM friends GROUP BY a) AS f ON a = id WHERE friends <> coalesce(n, 0) LIMIT 3"},
		{Description: "follower counts match the followers", Query: "SELECT id, followers, n FROM people LEFT JOIN (SELECT b, count(*) AS n FROM followers GROUP BY b) AS f ON b = id WHERE followers <> coalesce(n, 0) LIMIT 3"},
	})
}

func (w *friends) duties() []driver.Requirement {
	return []driver.Requirement{{Kind: kindBefriend, Choice: 0}, {Kind: kindPart, Choice: 1}, {Kind: kindFollow, Choice: 2}, {Kind: kindUnfollow, Choice: 3}, {Kind: kindProfile, Choice: 4}, {Kind: kindCommon, Choice: 5}, {Kind: kindLeave, Choice: 6}}
}

func (w *friends) Wants() []string { return driver.KindsOf(w.duties()) }

func (w *friends) Check(*history.History, driver.Context) []checker.Verdict {
	return []checker.Verdict{w.Verdict("graph")}
}
