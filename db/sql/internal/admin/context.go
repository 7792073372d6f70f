package admin

import (
	"math/rand/v2"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Topology is what the gateway knows about ranges and nodes. See conn.Topology.
type Topology interface {
	Holder(k keys.Key) kv.NodeID
	Locality(n kv.NodeID) string
	Places() []placement.Locality
	Usual() placement.Config
}

// Executor runs SQL on behalf of an administrative statement.
type Executor interface {
	// Runner runs statements as root in the current transaction.
	schema.Runner
	// Query runs a query with the privileges of the session's user.
	Query(q *tree.Select, emit func(*types.Batch) error) error
	// QueryAsOf runs a query as root in a separate, historical transaction.
	QueryAsOf(sql string, at hlc.Timestamp, emit func(*types.Batch) error) error
	// Evaluate computes scalar expressions and casts them to the given types.
	Evaluate(list []tree.Expr, want []*types.Type) ([]types.Datum, error)
}

// Context is the environment of one statement.
type Context struct {
	Task     env.Task
	Env      env.Env
	Rand     *rand.Rand
	DB       *kv.DB
	Topology Topology // nil if unknown
	// KnowsNode reports whether the gateway has heard of a node. If it is nil, every ID is accepted.
	KnowsNode func(kv.NodeID) bool

	Txn      *kv.TxnHandle
	TxnStart int64 // microseconds since 1970
	// PendingSplits are the keys at which ranges are to be split when the transaction commits.
	PendingSplits []keys.Key
	Catalog       *schema.Catalog
	Exec          Executor

	User, Database string
	Format         *types.Format
}

// Result is the result set of a statement.
type Result struct {
	Names []string
	Types []*types.Type
	Rows  [][]types.Datum
}

// TextResult returns a result whose columns all have type TEXT.
func TextResult(names []string, rows [][]string) *Result {
	r := &Result{Names: names, Rows: make([][]types.Datum, len(rows))}
	for range names {
		r.Types = append(r.Types, types.StringType)
	}
	for i, row := range rows {
		for _, text := range row {
			r.Rows[i] = append(r.Rows[i], types.String(text))
		}
	}
	return r
}

var (
	knobSampleRows = &env.Knob{Name: "sql.stats.sample.rows", Default: 10_000, Min: 4, Max: 10_000,
		Doc: "how many rows CREATE STATISTICS samples"}
	knobBuckets = &env.Knob{Name: "sql.stats.buckets", Default: 200, Min: 2, Max: 200,
		Doc: "how many buckets a histogram has at most"}
	knobRefreshRows = &env.Knob{Name: "sql.stats.refresh.rows", Default: 500, Min: 100, Max: 500,
		Doc: "how many rows of a table must change, at least, before its statistics are refreshed"}
	knobClearKeys = &env.Knob{Name: "sql.clear.keys", Default: kv.DefaultPage, Min: 8, Max: kv.DefaultPage,
		Doc: "how many keys of a dropped table or index one request deletes"}
)

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob {
	return []*env.Knob{knobSampleRows, knobBuckets, knobRefreshRows, knobClearKeys}
}
