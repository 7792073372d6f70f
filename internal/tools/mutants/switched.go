package main

import (
	"bytes"
	"cmp"
	"fmt"
	"go/ast"
	goparser "go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/host/status"
	"simulacrum/internal/tools/patch"
)

// A switched build contains several mutants, of which the environment selects one. Each mutated
// function has the mutated body in front of its own, so that a run can change from one to the other
// at any event.
const (
	switchPackage = "internal/mutantswitch"
	// runFile contains the function in which the switch learns of the current simulation.
	runFile, runFunction = "simtest/harness/run.go", "Run.Work"
)

// switchSource is the package that a switched build adds. MUTANT selects a mutant, or two of different
// functions as "A+B". From the event MUTANT_REPAIR on, the original code runs.
// MUTANT_LOG receives the event of each execution of a
// mutated line in the first run. The file MUTANT_REACHED is created when the change of an automatic
// mutant is first executed. From then on memory is limited, since such a mutant may allocate forever.
// MUTANT_ENTERED receives the ID of each mutant whose function is called, or whose condition Force
// would have changed.
const switchSource = `package mutantswitch

import (
	"fmt"
	"os"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync"
	"time"
)

var (
	selected, second, _ = strings.Cut(os.Getenv("MUTANT"), "+")

	repair, _ = strconv.ParseUint(os.Getenv("MUTANT_REPAIR"), 10, 64)
	log, _    = os.Create(os.Getenv("MUTANT_LOG"))
	event     func() uint64
	reached   sync.Once

	enteredLog, _ = os.OpenFile(os.Getenv("MUTANT_ENTERED"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o666)
	enteredMu     sync.Mutex
	entered       = map[string]bool{}
)

func Watch(events func() uint64) {
	if log == nil && repair == 0 {
		return // several runs may execute at once
	}
	if event != nil {
		log = nil
	}
	event = events
}

func On(id string) bool {
	if enteredLog != nil {
		enter(id)
	}
	return (id == selected || id == second) && (repair == 0 || event == nil || event() < repair)
}

func Force[Bool ~bool](id string, constant bool, value Bool) Bool {
	if bool(value) != constant && On(id) {
		Reached()
		return Bool(constant)
	}
	return value
}

func enter(id string) {
	enteredMu.Lock()
	defer enteredMu.Unlock()
	if !entered[id] {
		entered[id] = true
		fmt.Fprintln(enteredLog, id)
	}
}

func Executed() {
	if log == nil || event == nil {
		return
	}
	fmt.Fprintln(log, event())
}

func Reached() bool {
	reached.Do(func() {
		os.WriteFile(os.Getenv("MUTANT_REACHED"), nil, 0o666)
		limitMemory()
	})
	return true
}

func limitMemory() {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	if metrics.Read(heap); heap[0].Value.Uint64() > 3<<30 {
		fmt.Fprintln(os.Stderr, "the mutant uses more than 3 GiB of memory")
		os.Exit(1)
	}
	time.AfterFunc(100*time.Millisecond, limitMemory)
}
`

// switchEnv returns the environment that selects a mutant, or none if id is empty. marker is the
// file for MUTANT_REACHED.
func switchEnv(id, marker string) []string {
	return append(os.Environ(), "MUTANT="+id, "MUTANT_REACHED="+marker)
}

// insertion adds text to a file at a byte offset.
type insertion struct {
	offset int
	text   string
}

// minShared is the least number of mutants for which one switched build is cheaper than one each.
const minShared = 4

// shareBuild makes one build for the mutants that have no stored score and can be switched. The
// others, or all if that build fails, get their own, which reports what is wrong with a patch.
func (l *Lab) shareBuild(mutants []Mutant) {
	mutants = slices.DeleteFunc(l.unscored(mutants), func(m Mutant) bool {
		if switchable(l.Root, m) {
			return false
		}
		l.say("%s is built separately: it does not apply, or changes more than the bodies of functions", m.ID)
		return true
	})
	if len(mutants) < minShared {
		return
	}
	if err := l.buildShared(mutants); err != nil {
		l.say("each mutant is built separately: %v", err)
	}
}

// switchedSource returns the folder of the module's copy that contains all shared mutants.
func (l *Lab) switchedSource() string { return filepath.Join(l.scratch, "switched-source") }

// buildShared makes the switched build of the mutants, and sets l.switched. If only tests run, it
// compiles the mutated packages and no command.
func (l *Lab) buildShared(mutants []Mutant) error {
	var bin Binary
	err := writeSwitched(l.Root, l.switchedSource(), mutants, false)
	switch {
	case err != nil:
	case l.TestsOnly:
		err = compileSwitched(l.switchedSource(), os.DevNull, mutatedPackages(mutants)...)
	default:
		bin, err = l.build(l.switchedSource(), l.scratch, "switched", nil)
	}
	if err != nil {
		return err
	}
	l.switched = map[string]Binary{}
	for _, m := range mutants {
		l.switched[m.ID] = Binary{Path: bin.Path, From: bin.From, Hash: bin.Hash + "-" + m.ID, Mutant: m.ID}
	}
	return nil
}

// mutatedPackages returns the packages that the mutants change, as arguments of the go command.
func mutatedPackages(mutants []Mutant) (pkgs []string) {
	for _, m := range mutants {
		for _, d := range m.Files {
			pkgs = append(pkgs, "./"+filepath.ToSlash(filepath.Dir(d.Name)))
		}
	}
	slices.Sort(pkgs)
	return slices.Compact(pkgs)
}

// switchable reports whether a patch applies, and changes only the bodies of functions.
func switchable(root string, m Mutant) bool {
	return !slices.ContainsFunc(m.Files, func(d patch.FileDiff) bool {
		original, err := os.ReadFile(filepath.Join(root, d.Name))
		if err != nil {
			return true
		}
		mutated, _, err := d.Apply(m.File, string(original))
		if err == nil {
			_, err = switchMutant(m.ID, string(original), mutated)
		}
		return err != nil
	})
}

// writeSwitched copies the module at root to dir, and adds the mutants. MUTANT_REPAIR and MUTANT_LOG
// work only with watch.
func writeSwitched(root, dir string, mutants []Mutant, watch bool) error {
	insertions := map[string][]insertion{}
	read := func(name string) (string, error) {
		text, err := os.ReadFile(filepath.Join(root, name))
		return string(text), err
	}
	for _, m := range mutants {
		for _, d := range m.Files {
			original, err := read(d.Name)
			if err != nil {
				return err
			}
			mutated, _, err := d.Apply(m.File, original)
			if err != nil {
				return err
			}
			if m.generated != nil {
				mutated = m.generated.instrumented
			}
			more, err := switchMutant(m.ID, original, mutated)
			if err != nil {
				return fmt.Errorf("%s: %s: %w", m.File, d.Name, err)
			}
			insertions[d.Name] = append(insertions[d.Name], more...)
		}
	}
	if watch {
		text, err := read(runFile)
		if err != nil {
			return err
		}
		run, err := parseSource(text)
		if err != nil || run.functions[runFunction] == nil {
			return fmt.Errorf("%s has no function %s (%v)", runFile, runFunction, err)
		}
		insertions[runFile] = append(insertions[runFile], insertion{run.bodyStart(runFunction), "mutantswitch.Watch(r.Sim.Events);"})
	}
	return copyWithInsertions(root, dir, insertions)
}

// copyWithInsertions copies the module at root to dir, and adds the package mutantswitch. The files
// that have insertions import it.
func copyWithInsertions(root, dir string, insertions map[string][]insertion) error {
	if err := copyModule(root, dir); err != nil {
		return err
	}
	list := exec.Command("go", "list", "-m")
	list.Dir = root
	module, err := list.Output()
	if err != nil {
		return fmt.Errorf("go list -m: %w", err)
	}
	switchImport := fmt.Sprintf("; import %q", string(bytes.TrimSpace(module))+"/"+switchPackage)
	files := map[string]string{switchPackage + "/switch.go": switchSource}
	for name, list := range insertions {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return err
		}
		s, err := parseSource(string(text))
		if err != nil {
			return err
		}
		files[name] = insert(s.text, append(list, insertion{s.offset(s.file.Name.End()), switchImport}))
	}
	for name, text := range files {
		if err := writeFile(filepath.Join(dir, name), []byte(text)); err != nil {
			return err
		}
	}
	return nil
}

// compileSwitched builds packages of the switched source in dir.
func compileSwitched(dir, output string, pkgs ...string) error {
	defer status.Begin("building the source with all mutants").End()
	cmd := exec.Command("go", append([]string{"build", "-buildvcs=false", "-trimpath", noDebugInfo, "-o", output}, pkgs...)...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("the source with all mutants does not build (%v):\n%s", err, bytes.TrimSpace(out))
	}
	return nil
}

// copyModule copies the files that a build or a test can need.
func copyModule(root, dir string) error {
	return fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (d.Name() == ".git" || d.Name() == "simulate-out" || filepath.Join(root, name) == dir):
			return fs.SkipDir
		case !d.Type().IsRegular():
			return nil
		}
		content, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return err
		}
		return writeFile(filepath.Join(dir, name), content)
	})
}

func writeFile(name string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
		return err
	}
	return os.WriteFile(name, content, 0o666)
}

// switchMutant returns the insertions that add a mutant to the original text of a file.
func switchMutant(id, original, mutated string) (insertions []insertion, err error) {
	before, err := parseSource(original)
	if err != nil {
		return nil, err
	}
	after, err := parseSource(mutated)
	if err != nil {
		return nil, err
	}
	if before.withoutBodies() != after.withoutBodies() {
		return nil, fmt.Errorf("a mutant that changes more than the bodies of functions cannot be switched")
	}
	for _, name := range after.names {
		f, old, body := after.functions[name], before.body(name), after.body(name)
		if old == body {
			continue
		}
		var marks []insertion
		for _, offset := range changedOffsets(old, body) {
			start := after.bodyStart(name)
			mark := insertion{after.statementAt(f.Body, start+offset) - start, ";mutantswitch.Executed();"}
			// An automatic mutant has its own, exact mark.
			if !slices.Contains(marks, mark) && !strings.Contains(body, reached) {
				marks = append(marks, mark)
			}
		}
		call := fmt.Sprintf("func() {%s}(); return", insert(body, marks))
		if results := f.Type.Results; results != nil {
			// A mark may follow the last return, and the function must still end in a terminating statement.
			call = fmt.Sprintf("return func() %s {%s; panic(0)}()", mutated[after.offset(results.Pos()):after.offset(results.End())], insert(body, marks))
		}
		insertions = append(insertions, insertion{before.bodyStart(name), fmt.Sprintf("if mutantswitch.On(%q) { %s };", id, call)})
	}
	return insertions, nil
}

// changedOffsets returns where the first and the last changed line of a text begin, after their
// indentation. A removed line is represented by the one that follows it.
func changedOffsets(old, changed string) (offsets []int) {
	a, b := strings.SplitAfter(old, "\n"), strings.SplitAfter(changed, "\n")
	first, common := 0, 0
	for first < min(len(a), len(b))-1 && a[first] == b[first] {
		first++
	}
	for common < min(len(a), len(b))-first && a[len(a)-1-common] == b[len(b)-1-common] {
		common++
	}
	for _, line := range []int{first, max(first, len(b)-1-common)} {
		indent := len(b[line]) - len(strings.TrimLeft(b[line], " \t"))
		offsets = append(offsets, len(strings.Join(b[:line], ""))+indent)
	}
	return offsets
}

// insert returns the text with the insertions.
func insert(text string, insertions []insertion) string {
	slices.SortStableFunc(insertions, func(a, b insertion) int { return cmp.Compare(b.offset, a.offset) })
	for _, i := range insertions {
		text = text[:i.offset] + i.text + text[i.offset:]
	}
	return text
}

// goSource is a parsed file.
type goSource struct {
	text      string
	file      *ast.File
	names     []string // of its functions, in order; "Type.Method" for a method
	functions map[string]*ast.FuncDecl
}

func parseSource(text string) (*goSource, error) {
	file, err := goparser.ParseFile(token.NewFileSet(), "", text, goparser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	s := &goSource{text: text, file: file, functions: map[string]*ast.FuncDecl{}}
	for _, decl := range file.Decls {
		f, ok := decl.(*ast.FuncDecl)
		if !ok || f.Body == nil {
			continue
		}
		name := f.Name.Name
		if f.Recv != nil {
			receiver := f.Recv.List[0].Type
			name = strings.TrimPrefix(text[s.offset(receiver.Pos()):s.offset(receiver.End())], "*") + "." + name
		}
		s.names, s.functions[name] = append(s.names, name), f
	}
	return s, nil
}

func (s *goSource) offset(p token.Pos) int { return int(p - s.file.FileStart) }

// bodyStart returns the offset after the opening brace of a function.
func (s *goSource) bodyStart(name string) int { return s.offset(s.functions[name].Body.Lbrace) + 1 }

// body returns the text between the braces of a function.
func (s *goSource) body(name string) string {
	return s.text[s.bodyStart(name):s.offset(s.functions[name].Body.Rbrace)]
}

func (s *goSource) withoutBodies() string {
	var b strings.Builder
	done := 0
	for _, decl := range s.file.Decls {
		if f, ok := decl.(*ast.FuncDecl); ok && f.Body != nil {
			b.WriteString(s.text[done:s.offset(f.Body.Lbrace)])
			done = s.offset(f.Body.Rbrace)
		}
	}
	return b.String() + s.text[done:]
}

// statementAt returns the start of the innermost statement of a function that contains an offset or
// follows it in the same block, or else the end of that block. The conditions of a switch belong to
// the switch statement. If the block ends with a return, it returns the start of that, because a
// function literal must keep its terminating statement.
func (s *goSource) statementAt(body *ast.BlockStmt, offset int) (start int) {
	at := s.file.FileStart + token.Pos(offset)
	ast.Inspect(body, func(n ast.Node) bool {
		var list []ast.Stmt
		var from, to token.Pos
		switch n := n.(type) {
		case *ast.BlockStmt:
			list, from, to = n.List, n.Lbrace, n.Rbrace
		case *ast.CaseClause:
			list, from, to = n.Body, n.Colon, n.End()
		}
		if at <= from || at > to {
			return true
		}
		if len(list) > 0 {
			if _, isSwitch := list[0].(*ast.CaseClause); isSwitch {
				return true
			}
		}
		if i := slices.IndexFunc(list, func(stmt ast.Stmt) bool { return at < stmt.End() }); i >= 0 {
			to = list[i].Pos()
		} else if len(list) > 0 {
			if last, returns := list[len(list)-1].(*ast.ReturnStmt); returns {
				to = last.Pos()
			}
		}
		start = s.offset(to)
		return true
	})
	return start
}
