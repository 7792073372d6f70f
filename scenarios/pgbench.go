package scenarios

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/BurntSushi/toml"

	"simulacrum/db/server"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/nemesis"
	"simulacrum/scenarios/internal/scripts"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/driver"
	"simulacrum/workloads/pgbench"
)

// Pgbench configures the workload "pgbench": see driver.Pgbench. Load copies the files into the
// scenario, so that a pinned or shrunk scenario is complete wherever it is stored.
type Pgbench struct {
	Schema      string                     `toml:"schema,omitempty" effect:"file"` // a file, relative to the scenario's
	SchemaText  SQLText                    `toml:"schema-text,omitempty"`          // if given, Schema is only a name
	MaxTries    int                        `toml:"max-tries,omitzero" effect:"limit"`
	AllowErrors []string                   `toml:"allow-errors,omitempty" effect:"event"`
	Schedule    []string                   `toml:"schedule,omitempty"` // such as "T+7.2s c1 seed=42 book.sql"
	Variables   map[string]PgbenchVariable `toml:"variables,omitempty" effect:"event"`
	Scripts     []PgbenchScript            `toml:"script"`

	files []string // that Load has read
}

// PgbenchScript is one transaction script.
type PgbenchScript struct {
	File   string  `toml:"file" effect:"file"`   // relative to the scenario's
	Weight *int    `toml:"weight" effect:"draw"` // omitted: 1
	Text   SQLText `toml:"text,omitempty"`       // if given, File is only a name
}

// PgbenchVariable is the value of a variable, written as a TOML string, number or boolean.
type PgbenchVariable string

// UnmarshalTOML implements toml.Unmarshaler.
func (v *PgbenchVariable) UnmarshalTOML(value any) error {
	switch value.(type) {
	case string, int64, float64, bool:
		*v = PgbenchVariable(fmt.Sprint(value))
		return nil
	}
	return errors.New("a variable must be a string, number or boolean")
}

// SQLText is the contents of a file, which a scenario prints with its line breaks.
type SQLText string

// MarshalTOML implements toml.Marshaler.
func (t SQLText) MarshalTOML() ([]byte, error) {
	s := string(t)
	needsEscape := func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }
	if strings.Contains(s+"''", "'''") || strings.ContainsFunc(s, needsEscape) {
		return toml.Marshal(s)
	}
	return []byte("'''\n" + s + "'''"), nil
}

// maxPgbenchBytes limits the schema and scripts together, so that a scenario with them can be read.
const maxPgbenchBytes = 2 << 20

// readFiles reads the schema and scripts that have no text, and checks their syntax.
func (p *Pgbench) readFiles(dir string) error {
	size := 0
	read := func(name string, text *SQLText) error {
		if name == "" || *text != "" {
			return nil
		}
		if !filepath.IsAbs(name) {
			name = filepath.Join(dir, name)
		}
		contents, err := nemesis.ReadText(name)
		if err != nil {
			return fmt.Errorf("%v: the files of [workload.pgbench] are relative to the scenario's folder", err)
		}
		if size += len(contents); size > maxPgbenchBytes {
			return fmt.Errorf("%s: the schema and scripts exceed %d MiB together: generate rows with generate_series", name, maxPgbenchBytes>>20)
		}
		if !utf8.ValidString(contents) {
			return fmt.Errorf("%s is not valid UTF-8: convert it", name)
		}
		*text, p.files = SQLText(contents), append(p.files, name)
		return pgbench.Validate(name, contents)
	}
	err := read(p.Schema, &p.SchemaText)
	for i := 0; err == nil && i < len(p.Scripts); i++ {
		err = read(p.Scripts[i].File, &p.Scripts[i].Text)
	}
	return err
}

// hasUnreadFiles reports whether the scenario names files that Load has yet to read.
func (p *Pgbench) hasUnreadFiles() bool {
	return p != nil && (p.Schema != "" && p.SchemaText == "" || slices.ContainsFunc(p.Scripts, func(s PgbenchScript) bool { return s.Text == "" }))
}

// inputs returns the files that Load has read.
func (p *Pgbench) inputs() []string {
	if p == nil {
		return nil
	}
	return slices.Clone(p.files)
}

func (p *Pgbench) params() *driver.Pgbench {
	if p == nil {
		return nil
	}
	out := &driver.Pgbench{MaxTries: p.MaxTries, AllowErrors: p.AllowErrors, Variables: map[string]string{}}
	if p.Schema != "" || p.SchemaText != "" {
		out.Schema = &driver.ScriptFile{Name: cmp.Or(p.Schema, "schema-text"), Text: string(p.SchemaText)}
	}
	for _, s := range p.Scripts {
		file := driver.ScriptFile{Name: s.File, Text: string(s.Text), Weight: 1}
		if s.Weight != nil {
			file.Weight = *s.Weight
		}
		out.Scripts = append(out.Scripts, file)
	}
	for _, name := range slices.Sorted(maps.Keys(p.Variables)) {
		out.Variables[name] = string(p.Variables[name])
	}
	for _, line := range p.Schedule {
		start, _ := scripts.ParseStart(line) // validatePgbench reports it
		out.Schedule = append(out.Schedule, start)
	}
	return out
}

// validatePgbench checks what the workload cannot: the form of the keys, and the schedule's clients.
func (s *Scenario) validatePgbench() (toml.Key, error) {
	p := s.Workload.Pgbench
	if p == nil {
		return nil, nil
	}
	if s.Workload.Name != pgbench.Name {
		return toml.Key{"workload", "pgbench"}, fmt.Errorf(`[workload.pgbench] has no effect on the workload %q: set name = "pgbench" in [workload]`, s.Workload.Name)
	}
	for i, script := range p.Scripts {
		if script.File == "" {
			return toml.Key{"workload", "pgbench", "script", spec.Element(i)}, errors.New(`the script has no name: add file = "NAME.sql"`)
		}
	}
	clients := clientNames(s.places())
	for i, line := range p.Schedule {
		key := toml.Key{"workload", "pgbench", "schedule", spec.Element(i)}
		if start, ok := scripts.ParseStart(line); !ok {
			return key, fmt.Errorf(`the schedule has %q: write a time, client, seed and script, such as "T+7.2s c1 seed=42 book.sql"`, line)
		} else if !slices.Contains(clients, start.Client) {
			return key, fmt.Errorf("the schedule names the client %s, but the topology has only %d", start.Client, len(clients))
		}
	}
	return nil, nil
}

func clientNames(t nemesis.Topology) (names []string) {
	for _, c := range t.Clients {
		names = append(names, c.Name)
	}
	return names
}

// attachPgbench connects the workload "pgbench" to the cluster.
func (x *run) attachPgbench() {
	w, ok := x.workload.(*pgbench.Workload)
	if !ok {
		return
	}
	x.scripts = scripts.NewConnector(x.Scenario.SessionDefaults(), x.Scenario.speaksPostgres())
	storesDefaults := scripts.MayStoreDefaults(string(x.Scenario.Workload.Pgbench.SchemaText))
	connect := func(t env.Task, c *driver.Client) (pgbench.Conn, error) {
		// The loader cannot log in: after a fault it may have dropped the database.
		_, loaded := w.Loaded()
		x.scripts.LogIn = loaded && storesDefaults
		return x.scripts.Connect(t, x.sessions[c.Name()])
	}
	w.Attach(pgbench.Cluster{
		Connect: connect, Clients: clientNames(x.Topology), Seed: x.Seed, Timeout: time.Duration(x.Scenario.Workload.Timeout),
		OpenReference: x.openScriptReference,
	})
}

// openScriptReference starts a cluster with the run's regions, which a schema may name, and with
// the default knobs.
func (x *run) openScriptReference() (pgbench.Reference, error) {
	resolved, _, err := ResolveCluster(repro.Cluster{Regions: x.scriptCluster().Regions}, 1)
	if err != nil {
		return nil, err
	}
	resolved.Scenario.Isolation = x.Scenario.Isolation
	stage := NewStage(resolved, Options{})
	return x.scripts.OpenReference(stage.Sim, stage.Cluster, stage.Close)
}

// shrinkScripts reduces the workload "pgbench" to the script runs that the failure needs. Clients
// normally start a script when the previous one has ended, so removing one would move all later ones.
// A schedule with fixed times and seeds keeps the others where they were.
func shrinkScripts(try func(change func(*spec.Scenario)) bool) {
	var smallest *Scenario
	try(func(s *spec.Scenario) { smallest = FromSpec(s) }) // an unchanged scenario is not run
	keep := func(starts []driver.ScriptStart) bool {
		return len(starts) > 0 && try(func(s *spec.Scenario) {
			spec.SectionOf[*section](s).Workload.Pgbench.Schedule = scripts.FormatSchedule(starts)
		})
	}
	starts := smallest.Workload.Pgbench.params().Schedule
	if starts == nil {
		starts = recordSchedule(smallest)
		if !keep(starts) {
			return
		}
	}
	scripts.ShrinkSchedule(starts, clientNames(smallest.places()), keep)
}

// recordSchedule runs a pinned scenario and returns its script runs, or nil if it cannot be run.
func recordSchedule(s *Scenario) []driver.ScriptStart {
	r, err := s.Resolve(s.Seed, server.Knobs(), server.Probes())
	if err != nil {
		return nil
	}
	life, err := harness.Start(r.setup(Options{}), harness.Options{})
	if err != nil {
		return nil
	}
	defer life.Close()
	life.Work()
	return life.Deployment.(*run).workload.(*pgbench.Workload).Schedule()
}
