package frontend

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/smith"
	"simulacrum/internal/sqlgen/sqlname"
	"simulacrum/workloads/sessions"
)

// exercise is one kind of trial.
type exercise struct {
	name string
	run  func(*trial)
}

// objectNames returns the words in an exercise's statements that a trial replaces with names that
// need quotes. Other exercises draw such names themselves, or from their grammar.
func objectNames(exercise string) []string {
	return strings.Fields(map[string]string{
		"administration": "t i s k a b", "privileges": "t v s k a", "roles": "t k", "cursors": "t k v cur", "prepared-lookups": "t u v",
		"session-objects": "t k child fk s brief sc", "extensions": "names aliases", "structured-types": "bookings room slots caseless nodes place pairs",
		"other-databases": "t k", "rewritten-rows": "t k v w",
	}[exercise])
}

func exercises() []exercise {
	return []exercise{
		{"syntax", (*trial).syntax}, {"statements", (*trial).statements}, {"copy", (*trial).copyData}, {"formats", (*trial).formats},
		{"protocol", (*trial).protocol}, {"variables", (*trial).variables}, {"cluster-settings", (*trial).clusterSettings},
		{"catalogs", (*trial).catalogs}, {"privileges", (*trial).privileges}, {"administration", (*trial).administration},
		{"extensions", (*trial).extensions}, {"cursors", (*trial).cursors}, {"roles", (*trial).roles},
		{"session-objects", (*trial).sessionObjects}, {"prepared-lookups", (*trial).preparedLookups}, {"notifications", (*trial).notifications},
		{"structured-types", (*trial).structuredTypes}, {"spellings", (*trial).spellings}, {"other-databases", (*trial).otherDatabases},
		{"rewritten-rows", (*trial).rewrittenRows}, {"stored-expressions", (*trial).storedMeanings},
	}
}

// environment is what trials share.
type environment struct {
	server  sessions.Server
	grammar *Grammar
	catalog *smith.Catalog
	regions []string
	// pause is called with the text of each request before it is sent. The trial ends if it returns false.
	pause func(text string) bool
	// settingsInDoubt is set once a change of a cluster setting may still commit at any time.
	settingsInDoubt bool
}

// trial is one run of an exercise. After a fault or a mismatch it is over: requests return empty
// responses and checks do nothing, so exercises need not handle errors.
type trial struct {
	*rand.Rand
	*environment
	exercise string
	// stem is unique in the run. database is the identifier of the trial's own database.
	stem, database string
	// names renames the objects in all statements.
	names *sqlname.Names
	root  *conn // to database
	conns []*conn
	log   []string

	checked  int
	mismatch string
	lastOps  []int // the operation in which the trial ended, once it has
	fault    error
}

// run creates the trial's database, runs the exercise and drops the database.
func (t *trial) run(e exercise) {
	t.exercise, t.names = e.name, sqlname.New(t.Uint64(), objectNames(e.name)...)
	t.database = t.databaseName("db")
	defer t.disconnect()
	admin := t.connect("root", "defaultdb")
	t.describeCluster(admin)
	admin.exec("CREATE DATABASE " + t.database)
	t.root = t.connect("root", t.database)
	if !t.over() {
		e.run(t)
	}
	t.root.close()
	admin.exec("DROP DATABASE " + t.database + " CASCADE")
}

// databaseName returns an identifier that no other trial uses.
func (t *trial) databaseName(kind string) string { return t.names.Containing(t.stem + "_" + kind) }

// roleName returns an identifier that no other trial uses.
func (t *trial) roleName(kind string) string { return sqlname.Role(t.stem + "_" + kind) }

func (t *trial) disconnect() {
	for _, c := range t.conns {
		c.close()
	}
	t.conns, t.root = nil, nil
}

// describeCluster reads the catalog and the regions, unless an earlier trial has.
func (t *trial) describeCluster(c *conn) {
	if t.catalog != nil {
		return
	}
	regions := c.exec("SELECT region FROM [SHOW REGIONS FROM CLUSTER]").Column(0)
	catalog, err := smith.LoadCatalog(func(sql string) ([][]string, error) { return c.exec(sql).Texts(), nil })
	if t.check(err == nil && len(regions) > 0, "regions %q, catalog: %v", regions, err) {
		t.catalog, t.regions = catalog, regions
	}
}

func (t *trial) over() bool { return t.fault != nil || t.mismatch != "" }

// reportedRequests is how many requests a mismatch shows.
const reportedRequests = 25

// check records a mismatch unless ok. It reports whether the trial continues.
func (t *trial) check(ok bool, format string, args ...any) bool {
	switch {
	case t.over():
	case ok:
		t.checked++
	default:
		t.mismatch = fmt.Sprintf(format, args...) + ", after\n  " + strings.Join(t.log[max(len(t.log)-reportedRequests, 0):], "\n  ")
	}
	return !t.over()
}

// equal checks that two lists are the same.
func (t *trial) equal(what string, got, want []string) {
	t.check(slices.Equal(got, want), "%s: got %q, want %q", what, got, want)
}

// repeat calls fn n times, or until the trial is over.
func (t *trial) repeat(n int, fn func()) {
	for i := 0; i < n && !t.over(); i++ {
		fn()
	}
}

func (t *trial) chance(percent int) bool { return t.IntN(100) < percent }

func (t *trial) oneOf(choices ...string) string { return pick(t.Rand, choices) }

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

// generator returns a generator of schemas and values.
func (t *trial) generator(disable smith.Feature) *smith.Generator {
	return smith.New(t.catalog, smith.Options{Seed: t.Uint64(), Enable: smith.EdgeValues, Disable: disable, Deterministic: true, MaxRows: 4,
		Names: smith.KeywordNames})
}

// awkwardText returns a short text of characters that need quoting or escaping somewhere.
func (t *trial) awkwardText() string {
	var b strings.Builder
	for range t.IntN(6) {
		b.WriteString(t.oneOf("a", "N", "7", " ", ",", "|", ";", "'", `"`, `\`, `\.`, `\N`, "\t", "\n", "\r", "\b", "\f", "\v", "\x01", "$", "--", "/*", "é", "😀", "NULL"))
	}
	return b.String()
}

func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

func sorted(list []string) []string { return slices.Sorted(slices.Values(list)) }
