package house

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"simulacrum/internal/host/source"
)

// importRule forbids packages of one room to import something.
type importRule struct {
	room   string   // module-relative, with everything inside; "" is the whole module
	except []string // parts of the room that the rule does not bind
	only   []string // if set, everything else of the same kind is forbidden
	ban    []string // imports forbidden, each with all below it
	why    string
	use    string // what to do instead
}

const hostHelpers = "it runs under simulation, and these helpers may read the host"

// importRules forbid imports that the picture in ARCHITECTURE.md would allow. Packages of this
// module are written with a leading "./", so that "./db" is never confused with a library.
var importRules = []importRule{
	{
		room: "sim/env", except: []string{"sim/env/envtest"},
		only: []string{"github.com/cockroachdb/pebble/v2/vfs"}, ban: []string{"./", "*"},
		why: "the seam is the leaf that both halves share",
		use: "the standard library, or a room above the seam",
	},
	{
		room: "", except: []string{"simtest/internal/guest"}, ban: []string{"github.com/tetratelabs/wazero"},
		why: "one package knows how guests are run",
		use: "simtest/internal/guest, or simtest/program above it",
	},
	{
		room: "db", only: []string{"./sim/env"},
		ban: []string{"./sim", "./checker", "./internal"},
		why: "the database could run anywhere",
		use: "sim/env, the one thing both halves know",
	},
	{
		room: "db", ban: []string{"os", "net", "crypto/rand", "sync", "log", "os/exec", "os/signal"},
		why: "the database asks its environment",
		use: "env.Env: FS for files, Dial and Listen for peers, Rand for chance, Log for lines",
	},
	{
		room: "db", ban: []string{"github.com/cockroachdb/pebble/v2"}, only: []string{"github.com/cockroachdb/pebble/v2/vfs"},
		why: "pebble works on goroutines of its own, and is our oracle",
		use: "db/storage; compare with pebble in tests only",
	},
	{
		room: "db/session", ban: []string{"./db/storage", "./db/mvcc", "./db/concurrency", "./db/replica", "./db/store"},
		why: "a session hands on to whoever coordinates its transaction",
		use: "kv.TxnStarter, which it is given",
	},
	{
		room: "db/kvclient", ban: []string{"./db/storage", "./db/mvcc", "./db/concurrency", "./db/replica", "./db/store"},
		why: "a client reaches data through messages alone",
		use: "db/kv for the vocabulary, db/rpc for the way",
	},
	{
		room: "db/batcheval", ban: []string{"go.etcd.io/raft/v3", "./db/rpc", "./db/gossip", "./db/liveness", "./db/placement", "./db/replica", "./db/store"},
		why: "an evaluation reads the state of one replica, and says what is to be changed",
		use: "batcheval.EvalContext for what it reads, batcheval.Result for what db/replica is to propose or do",
	},
	{
		room: "db/gossip", ban: []string{"./db/storage", "./db/mvcc", "./db/concurrency"},
		why: "what everyone may know travels in messages and rests on no disk",
		use: "db/rpc for the way, db/kv for the names of nodes and stores",
	},
	{
		room: "db/liveness", ban: []string{"./db/storage", "./db/mvcc", "./db/concurrency"},
		why: "liveness records are values of the database like any other, wherever their range is",
		use: "kv.DB, which it is handed, and db/gossip to tell what it read",
	},
	{
		room: "db/sql", ban: []string{"./db/storage", "./db/mvcc", "./db/concurrency", "./db/replica", "./db/store", "./db/kvclient"},
		why: "SQL reaches data through kv alone",
		use: "kv.DB, which it is handed",
	},
	{
		room: "db/sql", except: []string{"db/sql/fetch", "db/sql/exec", "db/sql/flow", "db/sql/lease", "db/sql/internal/gateways", "db/sql/internal/largeobject", "db/sql/internal/advisory", "db/sql/internal/notify", "db/sql/schema", "db/sql/virtual", "db/sql/jobs", "db/sql/internal/admin", "db/sql/memdb", "db/sql/conn", "db/sql/pgwire", "db/sql/client"},
		ban: []string{"./db/kv", "./db/rpc"},
		why: "the optimizer is a function of catalog, statistics and statement, tested without a cluster",
		use: "catalog.Reader, which db/sql/conn implements",
	},
	{
		room: "db/placement", ban: []string{"./db/storage", "./db/mvcc", "./db/concurrency", "./db/replica", "./db/store", "./db/rpc", "./db/gossip", "./db/liveness"},
		why: "placement is pure functions from state to decision: where the state came from, and how old it is, is the caller's affair",
		use: "arguments: placement.Store, Range and Liveness, which a queue of db/store fills in",
	},
	{
		room: "scenarios/internal/corpus", ban: []string{"./db", "./nemesis"},
		only: []string{"./db/sql/parser", "./db/sql/tree", "./db/sql/builtins", "./db/sql/conn/testdata", "./db/sql/memdb/testdata", "./db/sql/search/testdata"},
		why:  "the corpus needs only the database's syntax, signatures and examples",
		use:  "a query in the episode's session",
	},
	{
		room: "scenarios/internal/differential", ban: []string{"./db", "./nemesis"},
		only: []string{"./db/sql/parser", "./db/sql/tree"},
		why:  "an oracle may need the database's syntax, but must not share its evaluation",
		use:  "a connection that the scenario supplies",
	},
	{
		room: "workloads", ban: []string{"./nemesis"},
		why: "a workload could run against anybody's system",
		use: "the small client interface that the workload declares",
	},
	{
		room: "cluster", ban: []string{"./simtest"}, only: []string{"./simtest/world"},
		why: "a cluster needs machines, not runs",
		use: "simtest/world",
	},
	{room: "cluster", ban: []string{"./internal/host"}, why: hostHelpers, use: "env.Env"},
	{room: "scenarios", except: []string{"scenarios/internal/differential"}, ban: []string{"./internal/host"}, why: hostHelpers, use: "env.Env"},
}

// layers orders the rooms of the database: each may import only rooms with a
// smaller number. A room that is not named may be imported by db/server alone.
var layers = map[string]int{
	"db/codec": 0, "db/rules": 0, "db/version": 0, "db/hlc": 1, "db/keys": 2, "db/internal": 2, "db/kv": 3, "db/rpc": 4, "db/storage": 5, "db/mvcc": 6,
	"db/internal/support": 6,
	"db/concurrency":      7, "db/placement": 8, "db/gossip": 9, "db/liveness": 10, "db/batcheval": 11, "db/replica": 12, "db/store": 13,
	"db/kvclient": 14, "db/session": 15, "db/sql": 15, "db/server": 20,
}

// schemaLayers orders the internal packages of db/sql/schema. Each may import those before it.
var schemaLayers = []string{
	"records", "lookup", "privileges", "sqltext", "tabledesc", "ddl", "validate", "sequences", "views", "roles", "indexes",
	"usertypes", "routines", "regions", "constraints", "columns", "partitions", "tables", "databases", "steps",
}

// sqlLayers orders the packages of db/sql in the same way. What is not named may be imported by none of them.
var sqlLayers = map[string]int{
	"sqlstate": -1, "internal/jsonpath": 0, "internal/tsearch": 0, "internal/ltree": 0, "internal/trigram": 0, "internal/scram": 0,
	"internal/compact": 0, "types": 1, "tree": 2, "parser": 3, "internal/scalar": 4, "builtins": 5, "catalog": 6,
	"internal/copydata": 7, "internal/plpgsql": 7, "row": 7, "internal/stats": 8, "plan": 9, "internal/distribute": 10,
	"internal/memo": 10, "internal/norm": 11, "internal/build": 12, "search": 13, "fetch": 14, "exec": 15, "flow": 16, "lease": 17,
	"internal": 17, "internal/advisory": 18, "internal/notify": 19, "schema": 19, "virtual": 20, "internal/txnstate": 21,
	"internal/settings": 21, "internal/portal": 21, "jobs": 21, "internal/routine": 21, "internal/admin": 22, "conn": 23,
	"pgwire": 24, "client": 25,
}

// libraries are the modules outside the standard library that code other than
// tests may use.
var libraries = []string{
	"go.etcd.io/raft/v3",
	"github.com/cockroachdb/pebble/v2/vfs",
	"github.com/anishathalye/porcupine",
	"pgregory.net/rapid",
	"github.com/cockroachdb/datadriven",
	"github.com/tidwall/btree",
	"github.com/HdrHistogram/hdrhistogram-go",
	"github.com/prometheus/client_golang",
	"github.com/google/pprof/profile",
	"github.com/klauspost/compress",
	"github.com/cespare/xxhash/v2",
	"github.com/cockroachdb/apd/v3",
	"github.com/google/uuid",
	"github.com/BurntSushi/toml",
	"github.com/blevesearch/snowballstem", // the English stemmer of full-text search
	"golang.org/x/text/encoding/unicode",
	"golang.org/x/text/unicode/norm",
	"golang.org/x/text/collate", // the sort keys of collations
	"golang.org/x/text/language",
	"github.com/chromedp/chromedp",
	"github.com/jackc/pgx/v5",
	"github.com/go-crypt/x",         // password hashes of pgcrypto
	"github.com/xdg-go/stringprep",  // the tables of SASLprep
	"github.com/peterh/liner",       // line editing at the SQL prompt
	"github.com/mattn/go-runewidth", // how wide a terminal shows a text
	"github.com/nats-io",
	"github.com/gomodule/redigo",    // sends the commands of Redis to guests
	"github.com/tetratelabs/wazero", // runs guests
	"golang.org/x/text/transform",
	"github.com/yuin/goldmark/v2",         // the author's text in an analysis
	"github.com/sourcegraph/go-diff/diff", // the patches of mutants
	"gonum.org/v1/gonum/mathext",          // confidence intervals
	"golang.org/x/term",
	"golang.org/x/tools",
	"golang.org/x/mod", // versions, and the path for make rename
	"golang.org/x/sys",
}

// importProblems checks the imports of one package against importRules, the layers of db and the libraries.
func importProblems(rel string, imports []string) []string {
	var out []string
	for _, imp := range imports {
		name := imp
		if in := source.Rel(imp); in != imp {
			name = "./" + in
		}
		for _, r := range importRules {
			if r.binds(rel) && r.forbids(rel, name) {
				out = append(out, fmt.Sprintf("%s imports %s: %s; use %s", rel, name, r.why, r.use))
			}
		}
		out = append(out, layerProblem(rel, name)...)
		out = append(out, libraryProblem(rel, name)...)
	}
	return out
}

// binds reports whether the rule applies to a package.
func (r importRule) binds(rel string) bool {
	if r.room != "" && folderOf(rel) != folderOf(r.room) {
		return false
	}
	for _, e := range r.except {
		if source.In(rel, e) {
			return false
		}
	}
	return r.room == "" || source.In(rel, r.room)
}

func (r importRule) forbids(rel, name string) bool {
	for _, o := range r.only {
		if source.In(name, o) {
			return false
		}
	}
	for _, b := range r.ban {
		switch {
		case b == "./":
			if strings.HasPrefix(name, "./") && !source.In(name, "./"+rel) {
				return true
			}
		case b == "*":
			if isLibrary(name) {
				return true
			}
		case source.In(name, b):
			return true
		}
	}
	return false
}

// isLibrary reports whether an import is neither ours nor the standard library's,
// whose first element has no dot.
func isLibrary(name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return first != "." && strings.Contains(first, ".")
}

// dbRoom returns the layer of db that a module-relative path lies in, such as "db/sql".
func dbRoom(rel string) string {
	if _, listed := layers[rel]; listed {
		return rel
	}
	parts := strings.SplitN(rel, "/", 3)
	if len(parts) < 2 || parts[0] != "db" {
		return ""
	}
	return parts[0] + "/" + parts[1]
}

func layerProblem(rel, name string) []string {
	from, to := dbRoom(rel), dbRoom(strings.TrimPrefix(name, "./"))
	if from == "" || to == "" {
		return nil
	}
	if from == to {
		return sqlLayerProblem(rel, name)
	}
	lower, known := layers[to]
	upper, ok := layers[from]
	if !ok {
		upper = layers["db/server"]
	}
	if known && lower < upper || !known && from == "db/server" {
		return nil
	}
	return []string{fmt.Sprintf("%s imports %s: rooms of db import lower rooms only (%s); use an interface declared where it is needed, which db/server fills in", rel, name, layerOrder())}
}

// schemaLayerProblem checks an import between two internal packages of db/sql/schema.
func schemaLayerProblem(rel, name string) []string {
	imported := slices.Index(schemaLayers, lastElement(name))
	if imported >= 0 && imported < slices.Index(schemaLayers, lastElement(rel)) {
		return nil
	}
	return []string{fmt.Sprintf("%s imports %s: these packages import those before them in schemaLayers of internal/tools/house/imports.go; use ddl.Cascade, or move the shared code down", rel, name)}
}

func sqlLayerProblem(rel, name string) []string {
	if source.In(rel, "db/sql/schema/internal") && source.In(name, "./db/sql/schema/internal") {
		return schemaLayerProblem(rel, name)
	}
	from, inSQL := strings.CutPrefix(rel, "db/sql/")
	to, ofSQL := strings.CutPrefix(name, "./db/sql/")
	from, to = sqlLayerName(from), sqlLayerName(to)
	if !inSQL || !ofSQL || from == to {
		return nil
	}
	lower, known := sqlLayers[to]
	if upper, ok := sqlLayers[from]; known && (!ok || lower < upper) {
		return nil
	}
	return []string{fmt.Sprintf("%s imports %s: packages of db/sql import those before them in sqlLayers of internal/tools/house/imports.go; use an interface declared where it is needed", rel, name)}
}

// sqlLayerName returns the key in sqlLayers for a path below db/sql: the innermost listed folder that
// contains it, or else its first folder.
func sqlLayerName(rel string) string {
	for strings.Contains(rel, "/") {
		if _, listed := sqlLayers[rel]; listed {
			break
		}
		rel = path.Dir(rel)
	}
	return rel
}

func layerOrder() string {
	var names []string
	for n := 0; n <= layers["db/server"]; n++ {
		var same []string
		for _, room := range sortedKeys(layers) {
			if layers[room] == n {
				same = append(same, strings.TrimPrefix(room, "db/"))
			}
		}
		if len(same) > 0 {
			names = append(names, strings.Join(same, ", "))
		}
	}
	return strings.Join(names, " < ")
}

func libraryProblem(rel, name string) []string {
	if !isLibrary(name) {
		return nil
	}
	for _, l := range libraries {
		if source.In(name, l) {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s imports %s: not a library of this house; use one of the table, or add it to internal/tools/house/imports.go in the commit that gives its reason", rel, name)}
}
