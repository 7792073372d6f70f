package main

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/BurntSushi/toml"
	"pgregory.net/rapid"

	"simulacrum/internal/host/soak"
	"simulacrum/scenarios"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/program/build"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// This file generates scenario files for the properties in tool_test.go. Keys come from the structs
// that decode them. Values come from their types, the built-in scenarios and the tool's own remedies.

// tomlTable is a decoded TOML table.
type tomlTable = map[string]any

const smallCluster = `name = "small"
duration = "8s"
settle = "20s"
checks.liveness = "4s"
faults = { from = "3s", to = "4s" }
topology = { ranges = 1, region = [{ name = "east", zones = ["a", "b", "c"], nodes = 1, disks = 1, clients = 3 }] }
`

const debitScripts = `[workload.pgbench]
schema = "schema.sql"
schema-text = "CREATE TABLE acct (id int PRIMARY KEY, bal int); INSERT INTO acct VALUES (1, 5), (2, 5);"
script = [{ file = "debit.sql", text = "UPDATE acct SET bal = bal - 1 WHERE id = 1;" }]
`

const smallProgram = `name = "small"
duration = "8s"
faults.families = []
topology.region = [{ name = "east", nodes = 1, disks = 1, clients = 2 }]
`

// guestWorkload stands for examples/store among the names of workloads.
const guestWorkload, guestFolder = "(guest)", "../../examples/store"

func decodeTable(text string) (t tomlTable) {
	if _, err := toml.Decode(text, &t); err != nil {
		panic(err)
	}
	return t
}

func encodeTable(t tomlTable) string {
	text, err := toml.Marshal(t)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// baseScenario returns a small scenario without faults.
func (m *scenarioMaker) baseScenario(workload string) tomlTable {
	switch workload {
	case guestWorkload:
		text, _ := os.ReadFile(guestFolder + "/store.toml")
		file := withKey(decodeTable(string(text)), []string{"program", "package"}, nil)
		maps.Copy(file, decodeTable(smallProgram))
		return withKey(file, []string{"program", "module"}, m.guestModule())
	case "pgbench":
		return decodeTable(smallCluster + "isolation = \"read-committed\"\n[workload]\nname = \"pgbench\"\n" + debitScripts)
	case "waits":
		return decodeTable(smallCluster + "workload.name = \"waits\"\nchecks.invariants = false\n")
	}
	return decodeTable(smallCluster + fmt.Sprintf("workload.name = %q\n", workload))
}

// Only soak runs draw most workloads, so a new one could break them unnoticed.
func TestEveryWorkloadHasABaseScenario(t *testing.T) {
	maker := newScenarioMaker(t)
	for _, workload := range scenarios.Workloads().Names() {
		if _, err := maker.keys(maker.baseScenario(workload)); err != nil {
			t.Errorf("%s: %v", workload, err)
		}
	}
}

// subTable returns a table, or the first of a list of tables.
func subTable(v any) (t tomlTable) {
	if list := reflect.ValueOf(v); list.Kind() == reflect.Slice && list.Len() > 0 {
		v = list.Index(0).Interface()
	}
	t, _ = v.(tomlTable)
	return t
}

// withKey returns a copy of a file with one key set, or removed if value is nil.
func withKey(file tomlTable, path []string, value any) tomlTable {
	file = decodeTable(encodeTable(file))
	t := file
	for _, name := range path[:len(path)-1] {
		if subTable(t[name]) == nil {
			t[name] = tomlTable{}
		}
		t = subTable(t[name])
	}
	t[path[len(path)-1]] = value
	return decodeTable(encodeTable(file))
}

func valueAt(file tomlTable, path []string) any {
	for _, name := range path[:len(path)-1] {
		file = subTable(file[name])
	}
	return file[path[len(path)-1]]
}

var builtInFiles = sync.OnceValue(func() (files []tomlTable) {
	for _, name := range scenarios.List() {
		if s, err := scenarios.Load(name); err == nil {
			files = append(files, decodeTable(s.String()))
		}
	}
	return files
})

// scenarioMaker writes generated scenarios into one file, and asks the tool about them.
type scenarioMaker struct {
	file        string
	guestModule func() string // builds it once
}

func newScenarioMaker(t *testing.T) *scenarioMaker {
	dir := t.TempDir()
	return &scenarioMaker{filepath.Join(dir, "small.toml"), sync.OnceValue(func() string {
		module := filepath.Join(dir, "store.wasm")
		if build.Main(&output.Console{Out: io.Discard, Err: os.Stderr}, []string{"-o", module, guestFolder}) != run.ExitOK {
			panic("cannot build the guest")
		}
		return module
	})}
}

// newRunner returns the runner of one command. A runner remembers guests by the name of their file.
func newRunner() run.Runner { return newRuns(&output.Console{}).Runner }

func (m *scenarioMaker) request(file tomlTable) run.Request {
	if err := os.WriteFile(m.file, []byte(encodeTable(file)), 0o666); err != nil {
		panic(err)
	}
	return run.Request{Scenario: m.file, Seed: 1}
}

// keys returns the keys of a file's system with their values, or the tool's reason to refuse it.
func (m *scenarioMaker) keys(file tomlTable) ([]spec.Key, error) {
	q := m.request(file)
	q.AsWritten = true
	setup, _, err := newRunner().(harness.Preparer).Prepare(q)
	if err != nil {
		return nil, err
	}
	return setup.Scenario.Keys(), nil
}

// pick draws an element uniformly. rapid's own generators favour the first few.
func pick[T any](t *rapid.T, label string, list []T) T {
	n := 0
	for _, bit := range rapid.SliceOfN(rapid.Bool(), 12, 12).Draw(t, label) {
		n *= 2
		if bit {
			n++
		}
	}
	return list[n%len(list)]
}

// drawWorkload returns a cheap workload. A soak run also draws all others, and a guest program.
func drawWorkload(t *rapid.T) string {
	names := []string{"mixed", "pgbench", "bank"}
	if soak.Enabled() {
		names = append(slices.Repeat(append(names, guestWorkload), 40), scenarios.Workloads().Names()...)
	}
	return pick(t, "workload", names)
}

// drawScenario returns a valid scenario of a workload with up to two changed keys.
func (m *scenarioMaker) drawScenario(t *rapid.T, workload string) tomlTable {
	file := m.baseScenario(workload)
	if _, err := m.keys(file); err != nil {
		t.Fatalf("the base scenario of %s is refused: %v", workload, err)
	}
	for range pick(t, "changes", []int{0, 0, 1, 2}) {
		_, changed := m.drawChange(t, file)
		if _, err := m.keys(changed); err == nil {
			file = changed
		}
	}
	return file
}

// drawChange sets a key of a valid file to another value, which need not be valid.
func (m *scenarioMaker) drawChange(t *rapid.T, file tomlTable) (spec.Key, tomlTable) {
	keys, err := m.keys(file)
	if err != nil {
		t.Fatal(err)
	}
	k := pick(t, "key", keys)
	return k, withKey(file, k.Path, pick(t, k.Name(), m.otherValues(file, k)))
}

// otherValues returns values of a key's type that differ from its present one. Numbers stay near the
// present one, since many of them multiply the cost of a run.
func (m *scenarioMaker) otherValues(file tomlTable, k spec.Key) (values []any) {
	v := k.Value
	if v.Kind() == reflect.Pointer {
		v = reflect.Indirect(v)
		if !v.IsValid() {
			v = reflect.Zero(k.Value.Type().Elem())
		}
	}
	switch now := v.Interface().(type) {
	case bool:
		values = []any{false, true}
	case spec.Duration:
		values = []any{now / 2, now * 2, -now, spec.Duration(30 * time.Millisecond), spec.Duration(2 * time.Second)}
	case spec.Percent:
		values = []any{now / 2, spec.Whole / 10, spec.Whole, 2 * spec.Whole}
	case spec.Bytes:
		values = []any{spec.Bytes(1 << 20), spec.Bytes(64 << 20), spec.Bytes(8 << 30)}
	case int:
		values = []any{-1, 0, 1, 2, 4, now / 2, now + 1, now * 2}
	default:
		values = m.exampleValues(file, k.Path, v.Type())
	}
	seen := map[string]bool{fmt.Sprint(v): true, fmt.Sprint(valueAt(file, k.Path)): true}
	var distinct []any
	for _, value := range values {
		if text := fmt.Sprint(value); !seen[text] {
			seen[text] = true
			distinct = append(distinct, value)
		}
	}
	return distinct
}

var wordPattern = regexp.MustCompile(`[\w.-]+`)

// exampleValues returns the values that built-in scenarios give a key, some that suit its type, and the
// words of the message that refuses a wrong one.
func (m *scenarioMaker) exampleValues(file tomlTable, path []string, t reflect.Type) (values []any) {
	wrap := func(v any) any { return v }
	switch t.Kind() {
	case reflect.Slice:
		wrap = func(v any) any { return []any{v} }
	case reflect.Map:
		wrap = func(v any) any { return tomlTable{"other": v} }
	}
	values = []any{wrap("other"), wrap("3s"), wrap(2), wrap(3)}
	if _, err := m.keys(withKey(file, path, wrap("other"))); err != nil {
		_, remedy, _ := strings.Cut(err.Error(), " use ")
		for _, word := range wordPattern.FindAllString(remedy, 12) {
			values = append(values, wrap(word))
		}
	}
	for _, example := range builtInFiles() {
		if v := valueAt(example, path); v != nil {
			values = append(values, v)
		}
	}
	return values
}
