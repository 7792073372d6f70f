package decision

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const (
	// recorderPackage is the folder that an instrumented build adds to the module.
	recorderPackage = "internal/decisionrecorder"
	// runFile has the function that makes one run. Its parameter q is the run's request.
	runFile, runFunction = "scenarios/runner/runner.go", "Scenarios.Run"
)

// logNameSuffix follows the path of an instrumented build in the name of the file that names its log.
const logNameSuffix = ".decisions"

// recorderSource is the package that an instrumented build adds.
//
// A sweep makes several runs at once, and most code has no reference to its run. Profiler labels
// identify it: a goroutine inherits them from its creator, and so do the coroutines of tasks. The
// set of labels is empty, so it does not appear in stack traces, and only its address matters.
// Package pprof cannot read the labels of a goroutine, but the runtime keeps its own function for
// that available to other packages.
//
// The source does not depend on the decisions, so unchanged packages stay in Go's build cache.
const recorderSource = `package decisionrecorder

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"
)

//go:linkname currentLabels runtime/pprof.runtime_getProfLabel
func currentLabels() unsafe.Pointer

type run struct {
	labels  unsafe.Pointer
	decided []atomic.Bool
}

var (
	mu     sync.Mutex // held while active is replaced
	active atomic.Pointer[[]*run]
)

func init() { active.Store(new([]*run)) }

var logFile = sync.OnceValue(func() string {
	command, _ := os.Executable()
	name, err := os.ReadFile(command + "` + logNameSuffix + `")
	if err != nil {
		return ""
	}
	return filepath.Join(filepath.Dir(command), string(name))
})

func Decided(i int) bool {
	labels := currentLabels()
	for _, r := range *active.Load() {
		if r.labels == labels && !r.decided[i].Load() {
			r.decided[i].Store(true)
		}
	}
	return true
}

func Begin(scenario string, seed uint64, decisions int) (end func()) {
	log := logFile()
	if log == "" {
		return func() {}
	}
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels()))
	r := &run{currentLabels(), make([]atomic.Bool, decisions)}
	mu.Lock()
	defer mu.Unlock()
	with := append(slices.Clone(*active.Load()), r)
	active.Store(&with)
	return func() {
		mu.Lock()
		defer mu.Unlock()
		without := slices.DeleteFunc(slices.Clone(*active.Load()), func(other *run) bool { return other == r })
		active.Store(&without)
		if err := r.write(log, scenario, seed); err != nil {
			fmt.Fprintln(os.Stderr, "recording the decisions of a run:", err)
			os.Exit(1)
		}
	}
}

func (r *run) write(log, scenario string, seed uint64) error {
	line := struct {
		Scenario string
		Seed     uint64
		Decided  []int
	}{Scenario: scenario, Seed: seed}
	for i := range r.decided {
		if r.decided[i].Load() {
			line.Decided = append(line.Decided, i)
		}
	}
	file, err := os.OpenFile(log, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o666)
	if err != nil {
		return err
	}
	defer file.Close()
	return json.NewEncoder(file).Encode(line)
}
`

// insertion adds text to a file at a byte offset.
type insertion struct {
	offset int
	text   string
	length int // of the condition that the text closes; inner conditions are closed first
}

// Instrument returns the files, by their names in the module, that an overlay needs to count decisions.
// module is the module's path, and read returns one of its files. A log names each decision by its
// index in the list.
func Instrument(module string, decisions []Decision, read func(file string) ([]byte, error)) (map[string]string, error) {
	text, err := read(runFile)
	if err != nil {
		return nil, fmt.Errorf("%w: correct runFile in internal/tools/coverage/decision", err)
	}
	runner, err := parse(runFile, string(text))
	if err != nil {
		return nil, err
	}
	run := runner.function(runFunction)
	if run == nil {
		return nil, fmt.Errorf("%s has no function %s: correct runFunction in internal/tools/coverage/decision", runFile, runFunction)
	}
	begin := fmt.Sprintf("defer decisionrecorder.Begin(q.Scenario, q.Seed, %d)();", len(decisions))
	files := withCalls(module+"/"+recorderPackage, decisions, map[string]*source{runFile: runner},
		map[string][]insertion{runFile: {{offset: runner.offset(run.Body.Lbrace) + 1, text: begin}}})
	files[recorderPackage+"/recorder.go"] = recorderSource
	return files, nil
}

// WithCalls returns the files of the decisions, with a call of a package's function Decided at each. That takes
// the decision's index, and must return true. Line numbers stay the same.
func WithCalls(importPath string, decisions []Decision) map[string]string {
	return withCalls(importPath, decisions, map[string]*source{}, map[string][]insertion{})
}

func withCalls(importPath string, decisions []Decision, sources map[string]*source, insertions map[string][]insertion) map[string]string {
	for i, d := range decisions {
		if d.Kind != Declaration {
			sources[d.File] = d.source
			insertions[d.File] = append(insertions[d.File], d.mark.insertions(fmt.Sprintf("decisionrecorder.Decided(%d)", i))...)
		}
	}
	files := map[string]string{}
	for file, s := range sources {
		importRecorder := insertion{offset: s.offset(s.syntax.Name.End()), text: fmt.Sprintf("; import decisionrecorder %q", importPath)}
		files[file] = insert(s.text, append(insertions[file], importRecorder))
	}
	return files
}

// Guarded returns the files of the decisions that have an expression after "when", with just those
// expressions added. Type-checking these files verifies all code that a header contributes.
func Guarded(decisions []Decision) map[string]string {
	files := map[string]string{}
	insertions := map[string][]insertion{}
	for _, d := range decisions {
		if d.mark.when != "" {
			insertions[d.File] = append(insertions[d.File], d.mark.insertions("")...)
			files[d.File] = insert(d.source.text, insertions[d.File])
		}
	}
	return files
}

// insertions returns the code that makes a call at the mark. The call returns true.
func (m mark) insertions(call string) []insertion {
	switch {
	case m.when != "":
		return []insertion{{offset: m.start, text: fmt.Sprintf("if (%s) { %s };", m.when, call)}}
	case m.end == 0:
		return []insertion{{offset: m.start, text: call + ";"}}
	}
	// The call happens only for the deciding value, and does not change it. A comparison is untyped,
	// so a condition of a named boolean type keeps that type.
	closing := ") && " + call + " == true)"
	if !m.value {
		closing = ") || " + call + " == false)"
	}
	return []insertion{{offset: m.start, text: "(("}, {offset: m.end, text: closing, length: m.end - m.start}}
}

func insert(text string, insertions []insertion) string {
	slices.SortStableFunc(insertions, func(a, b insertion) int { return cmp.Or(a.offset-b.offset, a.length-b.length) })
	var b strings.Builder
	done := 0
	for _, i := range insertions {
		b.WriteString(text[done:i.offset])
		b.WriteString(i.text)
		done = i.offset
	}
	return b.String() + text[done:]
}
