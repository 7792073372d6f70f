package table

import (
	"bytes"
	"cmp"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/host/filecache"
)

// Seeds is a range of seeds that includes both ends.
type Seeds struct{ First, Last uint64 }

func (s Seeds) String() string { return fmt.Sprintf("%d-%d", s.First, s.Last) }

// Count returns the number of seeds.
func (s Seeds) Count() int { return int(s.Last - s.First + 1) }

// renewalSeed returns the first seed that is run for a scenario without a valid row. Some draws,
// such as whether messages are encoded, depend on the seed alone. If all scenarios had the same
// seed, the table would lack whatever that leaves off.
func renewalSeed(scenario string) uint64 { return 1 + uint64(digestOf([]byte(scenario))[0]%64) }

// cheapRun is the processor time below which a renewal runs a second seed. Half of the scenarios
// are slower. They take four fifths of the time, and one of their runs is a large sample already.
const cheapRun = 1500 * time.Millisecond

// rowsPerScenario limits the cached rows of a scenario, which belong to different versions of the code.
const rowsPerScenario = 6

// maxRuns is the largest sweep for which the command stores the result of each run.
const maxRuns = 9999

// ErrSelection marks an error in the requested scenarios or seeds.
var ErrSelection = errors.New("invalid selection")

// Config holds the options for measuring a table.
type Config struct {
	Root      string    // of the module
	Scenarios []string  // empty: those of -scenario all, and sql-corpus
	Jobs      int       // scenarios at the same time
	Log       io.Writer // receives the reason for a renewal, and its failed sweeps
}

// Table relates the functions of the working tree to the scenarios that execute them.
type Table struct {
	Rows []*Row
	tree *tree
}

// Row is what one sweep of a scenario executed.
type Row struct {
	Scenario string
	Seeds    Seeds
	CPU      time.Duration

	File   digest              // of the scenario
	Counts map[digest][]uint32 // for each block of the executed functions
	Data   map[string]digest   // of the packages of those functions
}

// span is the place of a block in its function.
type span struct {
	Start, End int // tokens; End is excluded
	Statements int
}

// Block is a sequence of statements without a branch.
type Block struct {
	span
	Function *Function
	index    int
}

// layout holds the facts about a version of the source that require a build.
type layout struct {
	All     []string // the default of Config.Scenarios
	Blocks  map[digest][]span
	Startup map[digest]bool // the functions that run even without a scenario
}

// Lines returns the first and the last line of the block.
func (b *Block) Lines() (first, last int) {
	tokens := b.Function.tokens
	return int(tokens[min(b.Start, b.End-1)].line), int(tokens[b.End-1].line)
}

// Count returns how often the row's runs executed a block.
func (r *Row) Count(b *Block) uint32 {
	if counts := r.Counts[b.Function.digest]; b.index < len(counts) {
		return counts[b.index]
	}
	return 0
}

// Executed reports whether any scenario executes the block.
func (t *Table) Executed(b *Block) bool {
	return slices.ContainsFunc(t.Rows, func(r *Row) bool { return r.Count(b) > 0 })
}

// Scenarios returns the scenarios that execute the block.
func (t *Table) Scenarios(b *Block) (names []string) {
	for _, r := range t.Rows {
		if r.Count(b) > 0 {
			names = append(names, r.Scenario)
		}
	}
	return names
}

// InDatabase reports whether a file is Go code of the database, and no test.
func InDatabase(file string) bool {
	isTest := strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/")
	return strings.HasPrefix(file, "db/") && strings.HasSuffix(file, ".go") && !isTest
}

// Functions returns the database's functions that have blocks, ordered by file and line.
func (t *Table) Functions() (functions []*Function) {
	for _, file := range slices.Sorted(maps.Keys(t.tree.files)) {
		for _, f := range t.tree.files[file] {
			if InDatabase(file) && len(f.Blocks) > 0 {
				functions = append(functions, f)
			}
		}
	}
	return functions
}

// isValid reports whether everything that a row depends on is unchanged.
func (t *tree) isValid(r *Row) bool {
	for function := range r.Counts {
		if t.functions[function] == nil {
			return false
		}
	}
	for dir, data := range r.Data {
		if t.data[dir] != data {
			return false
		}
	}
	return r.File == t.scenarios[r.Scenario]
}

// Open returns the table of the working tree. It first sweeps the scenarios that have no valid row,
// after it has logged what that will cost.
func Open(c Config) (*Table, error) {
	dir, err := os.MkdirTemp("", "coverage")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	m, err := newMeter(c, dir)
	if err != nil {
		return nil, err
	}
	m.printEstimate()
	if err := m.loadLayout(); err != nil {
		return nil, err
	}
	rows := make([]*Row, len(m.Scenarios))
	stale := 0
	for i, name := range m.Scenarios {
		for _, r := range m.cachedRows(name) {
			if m.tree.isValid(r) && (rows[i] == nil || r.Seeds.Count() > rows[i].Seeds.Count()) {
				rows[i] = r
			}
		}
		if rows[i] == nil {
			stale++
		}
	}
	if stale > 0 {
		fmt.Fprintf(c.Log, "the coverage of %d of %d scenarios is missing or stale: running one or two seeds of each\n", stale, len(rows))
		err = m.fill(rows, m.renew)
	}
	return &Table{rows, m.tree}, err
}

// Sweep runs the seeds of all configured scenarios, adds their rows to the cache, and returns the
// table of just these runs. It leaves the command at Binary(dir), and the results in dir as if that
// command had swept with -out dir. An interrupted sweep resumes with its unfinished scenarios.
func Sweep(c Config, seeds Seeds, dir string) (*Table, error) {
	m, err := newMeter(c, dir)
	if err != nil {
		return nil, err
	}
	if err := m.loadLayout(); err != nil {
		return nil, err
	}
	if most := maxRuns / len(m.Scenarios); seeds.Last-seeds.First >= uint64(most) {
		return nil, fmt.Errorf("%w: a sweep has at most %d runs, so give at most %d seeds", ErrSelection, maxRuns, most)
	}
	rows := make([]*Row, len(m.Scenarios))
	err = m.fill(rows, func(scenario string) (*Row, error) { return m.measure(scenario, seeds, 0) })
	return &Table{rows, m.tree}, err
}

// newMeter reads the source, and checks the names of the scenarios. It builds nothing.
func newMeter(c Config, dir string) (*meter, error) {
	cache, cacheErr := os.UserCacheDir()
	dir, dirErr := filepath.Abs(dir)
	source, err := readTree(c.Root)
	if err := errors.Join(cacheErr, dirErr, err); err != nil {
		return nil, err
	}
	m := &meter{Config: c, dir: dir, tree: source, cache: filecache.Dir(filepath.Join(cache, "simulacrum", "coverage"))}
	for i, name := range m.Scenarios {
		if _, ok := source.scenarios[name]; !ok || slices.Contains(m.Scenarios[:i], name) {
			return nil, fmt.Errorf("%w: scenario %q is unknown or named twice; simulate -list scenarios prints the names", ErrSelection, name)
		}
	}
	return m, nil
}

func (m *meter) layoutKey() string { return fmt.Sprintf("layout-%x", m.tree.digest) }

// loadLayout sets the blocks of all functions, and the default scenarios. It builds the command only
// if they are not cached.
func (m *meter) loadLayout() (err error) {
	l, ok := decode[layout](m.cache.Get(m.layoutKey()))
	if !ok {
		l, err = m.readLayout()
		if err != nil {
			return err
		}
		m.cache.Put(m.layoutKey(), encode(l))
	}
	for d, f := range m.tree.functions {
		f.startup = l.Startup[d]
		for i, s := range l.Blocks[d] {
			f.Blocks = append(f.Blocks, &Block{s, f, i})
		}
	}
	if len(m.Scenarios) == 0 {
		m.Scenarios = l.All
	}
	return nil
}

// rowsKey includes the version of Go, whose cover tool decides what a block is.
func (m *meter) rowsKey(scenario string) string {
	return fmt.Sprintf("rows-%x", digestOf(fmt.Appendln(nil, runtime.Version(), m.tree.module, scenario)))
}

// cachedRows returns the rows of a scenario, the newest first.
func (m *meter) cachedRows(scenario string) []*Row {
	rows, _ := decode[[]*Row](m.cache.Get(m.rowsKey(scenario)))
	return rows
}

// store adds a row to the cache. Of the rows that are valid, it keeps the one with the most seeds.
func (m *meter) store(r *Row) {
	rows := []*Row{r}
	for _, old := range m.cachedRows(r.Scenario) {
		if !m.tree.isValid(old) {
			rows = append(rows, old)
		} else if old.Seeds.Count() > rows[0].Seeds.Count() {
			rows[0] = old
		}
	}
	m.cache.Put(m.rowsKey(r.Scenario), encode(rows[:min(len(rows), rowsPerScenario)]))
}

func encode[T any](value T) []byte {
	var b bytes.Buffer
	if err := gob.NewEncoder(&b).Encode(value); err != nil {
		panic(err) // only an unsupported type fails
	}
	return b.Bytes()
}

// decode returns false for a missing or damaged entry.
func decode[T any](data []byte) (zero T, ok bool) {
	var value T
	if gob.NewDecoder(bytes.NewReader(data)).Decode(&value) != nil {
		return zero, false
	}
	return value, true
}

func compareSpans(a, b span) int { return cmp.Or(a.Start-b.Start, a.End-b.End) }
