package main

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/soak"
)

// adaptation describes how to run a sample that needs the reader's own files or machines, or hours.
type adaptation struct {
	// replace holds pairs of a text in the sample and its replacement.
	replace []string
	// before and after are shell commands around the sample. $CHECKOUT is the repository.
	before, after string
	// needs lists programs. With pg_dump, $REAL_URL is a temporary PostgreSQL server.
	needs []string
	exit  int
	// prints is a text that the output must contain.
	prints string
}

// nodeApplication sets up examples/node as the reader's application, with an audit and a migration.
const nodeApplication = `rm examples # npm test would run the tests behind this link too
cp -R "$CHECKOUT"/examples/node/. .
[ -d node_modules ] || npm install --silent --no-audit --no-fund --ignore-scripts
statement() { echo "import { query } from './database.js'; await query('$1')"; }
statement 'SELECT 1 / (sum(balance) = 100)::int FROM accounts' >audit.js
statement 'CREATE TABLE IF NOT EXISTS t (k int PRIMARY KEY)' >migrate.js
npm pkg set scripts.migrate='node migrate.js'`

// backgroundServers defines "start FILE PATTERN COMMAND...", which returns when the command has
// printed the pattern. The servers stop when the script ends.
const backgroundServers = `trap 'kill $(jobs -p); wait' EXIT
start() {
  "${@:3}" >"$1" 2>&1 &
  until grep -qs "$2" "$1"; do kill -0 $! || { cat "$1"; exit 1; }; sleep 0.1; done
}
`

// adaptations are named by the option adapt=NAME of their blocks.
var adaptations = map[string]adaptation{
	"first-commands": { // .ci/run runs the tests of all packages
		before:  `out=$PWD; cd "$CHECKOUT"`,
		replace: []string{"-seed 1", `-seed 1 -out "$out"`, "./...", "./internal/host/soak"},
		prints:  "seed 1: ok",
	},
	"exec":      {before: nodeApplication, replace: []string{"1-50", "1-2"}, needs: []string{"npm"}, prints: "ok"},
	"audit":     {before: nodeApplication, needs: []string{"npm"}, prints: "ok"},
	"migration": {before: nodeApplication, needs: []string{"npm"}, prints: "ok"},
	"upstream": { // .ci/drivers runs Django itself
		before: `psql "$REAL_URL" -c 'CREATE DATABASE shop'
echo "psql -c 'CREATE TABLE t (k int)' -c 'INSERT INTO t VALUES (1)' || true" >suite.sh`,
		replace: []string{"postgres://me@localhost/shop", `"$REAL_URL dbname=shop"`, "python manage.py test", "sh suite.sh"},
		needs:   []string{"psql", "pg_dump"},
		prints:  "2 runs: ok",
	},
	"dump": {
		before: backgroundServers + `start serve.txt postgres://root@127.0.0.1:15430/ simulate serve -dialect postgresql
psql "$REAL_URL" -c "CREATE TABLE t (k text PRIMARY KEY); INSERT INTO t VALUES ('restored row')"`,
		after:  `psql postgres://root@127.0.0.1:15430/defaultdb -c 'TABLE t'`,
		needs:  []string{"psql", "pg_dump"},
		prints: "restored row",
	},
	"debugger": {
		before: `export GOFLAGS=-buildvcs=false # with debug information
printf 'continue\nstack\nexit\n' >commands`,
		replace: []string{"go build", `go build -C "$CHECKOUT" -o "$PWD"`, "dlv exec", "dlv exec --allow-non-terminal-interactive --init commands"},
		needs:   []string{"dlv"},
		prints:  "simulacrum/sim.(*Sim)",
	},
	"analysis": { // the rows and columns that the page promises; field 7 is the total outage
		after: `grep -E '^. (Serializability|No stale reads|Linearizability|Durability|Recovery) ' simulate-out/summary.md |
  cut -d '|' -f 2-6,8-11 | grep -cv untested | sed 's/$/ full rows/'`,
		prints: "5 full rows",
	},
	"database-bug": { // each part of each line that docs/tutorial.md shows must be in the output
		before: `git -C "$CHECKOUT" ls-files -z | tar -C "$CHECKOUT" --null -T - -cf source.tar
mkdir source; cd source; tar -xf ../source.tar; git init -q`,
		replace: []string{"-jobs 1", "-jobs 1 || [ $? = 3 ]", "-budget 1m", "-budget 1m >explained.txt || [ $? = 3 ]"},
		after: `cat explained.txt
sed -n '/^finding 1, at T+[.]/,/ANOMALY/p' docs/tutorial.md | sed 's/\.\.\./\n/g' | while read -r part; do grep -qF -- "$part" explained.txt || { echo "missing: $part"; exit 1; }; done`,
		prints: "Timeline of",
	},
	"search": {replace: []string{"1-2000", "1-4 -round 2"}, prints: "4 runs"},
	"cluster": {
		before: backgroundServers,
		replace: []string{
			"simulate node -store data -certs certs/db1", "start n1.txt psql simulate node -store data1 -certs certs/db1",
			"simulate node -store data -certs certs/db2", "start n2.txt psql simulate node -store data2 -certs certs/db2",
			"simulate node -store data -certs certs/db3", "start n3.txt psql simulate node -store data3 -certs certs/db3",
			"db1.example.com", "127.0.0.21", "db2.example.com", "127.0.0.22", "db3.example.com", "127.0.0.23",
		},
		after:  "simulate node status -host 127.0.0.22:26257 -certs certs/127.0.0.22",
		prints: "127.0.0.21:26257",
	},
	"real":    {prints: ": ok"},
	"upgrade": {before: `out=$PWD; cd "$CHECKOUT"`, replace: []string{"1-100", `1-4 -out "$out"`}, prints: "4 runs"},
	"module": {
		before:  `rm mine_test.go; cp "$CHECKOUT"/examples/property/shop{,_test}.go .`,
		replace: []string{"HOST/PATH@VERSION", `"$CHECKOUT"`},
		after:   "go list -deps -test .",
		prints:  "simulacrum/simtest/dbtest",
	},
	"property": {
		before:  `export TMPDIR=$PWD; cd "$CHECKOUT"`,
		replace: []string{"-bug", "-rapid.nofailfile -rapid.seed 1 -rapid.shrinktime 0s -bug"},
		exit:    1,
		prints:  "the shop has",
	},
	"commit-seeds": {
		before:  `cp "$CHECKOUT"/scenarios/files/calm.toml mine.toml; GITHUB_SHA=0123456789abcdef0123456789abcdef01234567`,
		replace: []string{"200@", "2@"},
		after:   "cat results.xml",
		prints:  "<testcase",
	},
	"schedulers": { // TestSchedulerExamples checks the options of sbatch
		before:  `sbatch() { SLURM_ARRAY_TASK_ID=1 sh -c "${@: -1}"; }`,
		replace: []string{"1-250000 -scenario all -out /sweep", "1-4 -scenario calm -out sweep", "/1000", "/2", "{0..999}", "0"},
		after:   "simulate -seeds 1-4 -scenario calm -out sweep -jobs 0",
		needs:   []string{"parallel"},
		prints:  "4 runs",
	},
}

// unadapted returns the block as a reader runs it.
func (b block) unadapted() block {
	b.options = maps.Clone(b.options)
	delete(b.options, "adapt")
	return b
}

// script returns the commands that run a block.
func (a adaptation) script(b block) (string, error) {
	sample := b.text()
	for pair := range slices.Chunk(a.replace, 2) {
		if !strings.Contains(sample, pair[0]) {
			return "", fmt.Errorf("the sample does not contain %q: update its adaptation", pair[0])
		}
		sample = strings.ReplaceAll(sample, pair[0], pair[1])
	}
	return strings.Join([]string{"set -eo pipefail", a.before, sample, a.after}, "\n"), nil
}

// run runs a script in a new folder, and checks its result.
func (a adaptation) run(t *testing.T, script string) {
	needPrograms(t, a.needs...)
	checkout, err := filepath.Abs(repositoryRoot)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("CHECKOUT", checkout)
	if slices.Contains(a.needs, "pg_dump") {
		t.Setenv("REAL_URL", postgres.StartAny(t).ConnString())
	}
	dir := newcomerFolder(t)
	saveIn(t, dir, "sample.sh", script)
	out := example{command: "bash sample.sh"}.run(t, dir, a.exit)
	t.Log(out)
	if !strings.Contains(out, a.prints) {
		t.Errorf("the output does not contain %q", a.prints)
	}
}

// TestAdaptedSamples checks that each adaptation fits its block. A soak run also runs the blocks.
func TestAdaptedSamples(t *testing.T) {
	unused := maps.Clone(adaptations)
	for _, page := range manualPages(t) {
		for _, b := range page.blocks {
			if b.kind() != "adapt" {
				continue
			}
			name := b.options["adapt"]
			a, found := unused[name]
			delete(unused, name)
			t.Run(name, func(t *testing.T) {
				if !found {
					t.Fatalf("%s:%d needs an adaptation of its own", page.name, b.first)
				}
				script, err := a.script(b)
				if err != nil {
					t.Fatalf("%s:%d: %v", page.name, b.first, err)
				}
				if soak.Enabled() {
					a.run(t, script)
				}
			})
		}
	}
	if len(unused) > 0 {
		t.Errorf("no block uses %v", slices.Sorted(maps.Keys(unused)))
	}
}
