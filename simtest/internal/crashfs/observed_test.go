package crashfs

import (
	"flag"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/internal/base/fsmodel"
	"simulacrum/internal/base/fsmodel/trial"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/sim/disk"
)

var observed = flag.String("observed", "../../../internal/base/fsmodel/trial/testdata/ext4.txt", "the output of internal/tools/powercut")

// executeStep makes the calls that package guest makes for a step.
func executeStep(fs vfs.FS, s trial.Step) {
	name, newName := path.Join("/r/d", s.Name), path.Join("/r/d", s.NewName)
	switch s.Verb {
	case "create":
		must(fs.Create(name, ""))
	case "mkdir":
		must(0, fs.MkdirAll(name, 0o755))
	case "remove":
		must(0, fs.Remove(name))
	case "rename":
		must(0, fs.Rename(name, newName))
	case "link":
		must(0, fs.Link(name, newName))
	case "truncate":
		must(0, must(fs.OpenReadWrite(name, "")).(handle).Truncate(s.Offset))
	case "write", "osync", "store":
		must(must(fs.OpenReadWrite(name, "")).WriteAt(s.Data(), s.Offset))
	}
	if s.IsSync() {
		syncPart(must(fs.Open(name)), fsmodel.Sync{DataOnly: s.Verb != "fsync", Offset: s.Offset, Length: s.Length})
	}
}

func syncPart(f vfs.File, call fsmodel.Sync) {
	if recorded, ok := f.(*file); ok {
		must(0, recorded.BeginSync(call)())
		return
	}
	must(0, f.(interface{ SyncPart(fsmodel.Sync) error }).SyncPart(call))
}

func listing(fs vfs.FS) string {
	var l trial.Listing
	var visit func(dir string)
	visit = func(dir string) {
		for _, base := range must(fs.List(path.Join("/r/d", dir))) {
			name := path.Join(dir, base)
			if f := must(fs.Open("/r/d/" + name)); must(f.Stat()).IsDir() {
				l.AddDir(name)
				visit(name)
			} else {
				l.AddFile(name, must(io.ReadAll(f)))
			}
		}
	}
	visit("")
	return l.String()
}

// engine returns the states of a power loss after a set-up and some steps.
type engine func(setup, steps []trial.Step) []string

func recordingEngine(fs FileSystem) engine {
	run := func(base *Tree, steps []trial.Step) *History {
		r := newRecorder(NewHistory(base))
		r.Recording = true
		for _, s := range steps {
			executeStep(r, s)
		}
		return r.history
	}
	return func(setup, steps []trial.Step) []string {
		base := run(NewTree("d"), setup)
		return describeStates(run(base.State(len(base.Ops), nil), steps), fs, listing)
	}
}

func guestEngine(setup, steps []trial.Step) (states []string) {
	s := sim.New(sim.Config{})
	defer s.Close()
	d := disk.New(s, "disk", disk.Config{Ordered: true})
	fs := d.Mount(nil)
	must(0, fs.MkdirAll("/r/d", 0o755))
	for _, step := range setup {
		executeStep(fs, step)
	}
	for v := range d.Walk() {
		must(0, must(fs.Open(v.Path)).Sync())
	}
	for _, step := range steps {
		executeStep(fs, step)
	}
	for image := range d.CrashImages(s) {
		states = append(states, listing(image.Mount(nil)))
	}
	return states
}

// missingStates returns the observed states that an engine lacks between their sync and the next one.
func missingStates(p trial.Program, statesAfter engine) (missing []trial.State) {
	modeled, synced := map[trial.State]bool{}, 0
	for done := range len(p.Steps) + 1 {
		before := synced // a sync takes effect before it returns
		if done > 0 && p.Steps[done-1].IsSync() {
			synced = done
		}
		states := statesAfter(p.Setup, p.Steps[:done])
		for _, files := range states {
			modeled[trial.State{Synced: synced, Files: files}] = true
		}
		if done > 0 && p.Steps[done-1].Verb == "osync" { // the power can fail between its write and its sync
			write := p.Steps[done-1]
			write.Verb = "write"
			states = append(states, statesAfter(p.Setup, append(p.Steps[:done-1:done-1], write))...)
		}
		for _, files := range states {
			modeled[trial.State{Synced: before, Files: files}] = true
		}
	}
	for _, s := range p.States {
		if !modeled[s] {
			missing = append(missing, s)
		}
	}
	return missing
}

// directedPrograms precede the random ones, whose states take seconds to enumerate.
const directedPrograms = 49

// Each state that a real ext4 has left is one of the models'.
func TestObservedStates(t *testing.T) {
	programs := must(trial.Parse(string(must(os.ReadFile(*observed)))))
	programs = programs[:min(len(programs), soak.Size(directedPrograms, len(programs)))]
	for name, e := range map[string]engine{"ext4": recordingEngine(Ext4), "POSIX": recordingEngine(POSIX), "guests": guestEngine} {
		t.Run(name, func(t *testing.T) {
			states, missing := 0, 0
			for _, p := range programs {
				if len(p.States) == 0 {
					t.Errorf("%s: no states: run internal/tools/powercut", p.Text)
				}
				states += len(p.States)
				for _, s := range missingStates(p, e) {
					t.Errorf("%s: the model lacks %v", p.Text, s)
					missing++
				}
			}
			t.Logf("%d of %d states are missing", missing, states)
		})
	}
}

// A model that loses everything would have all observed states too. For these programs, both engines
// have exactly the states that the rules permit.
func TestEnginesKeepPromises(t *testing.T) {
	for text, want := range map[string]string{
		"mkdir d | create f; fsync d":                                    "d/ f=",
		"mkdir d | create d/g; create f; fdatasync f":                    "d/ d/g= f=",
		"create f | rename f g; fsync g":                                 "g=",
		"create f | create g; write f 0 9; fdatasync f":                  "f=9a g=",
		"create f | truncate f 8192; store f 0 9; msync f 0 1":           "f=9a+8183_",
		"create f | write f 0 9; write f 9 9; osync f 18 9":              "f=9a+9b+9c",
		"create f; write f 0 4200 | truncate f 4100; osync f 0 9":        "f=9b+4091a",
		"create f; write f 0 9 | truncate f 0; osync f 4096 9":           "f=4096_+9b",
		"create f; write f 0 9 | truncate f 0; write f 0 5":              "f=, f=5_, f=5b, f=9a",
		"create f; write f 0 9 | write f 0 9; truncate f 0; write f 0 5": "f=, f=5_, f=5c, f=9a, f=9b",
		"create f; write f 0 9 | truncate f 5":                           "f=5a, f=5a+4_, f=9a",
		"create f | write f 0 5; write f 5 5; fsync f; write f 10 5":     "f=5a+5b, f=5a+5b+5_, f=5a+5b+5c",
	} {
		p := must(trial.ParseProgram(text))
		for name, e := range map[string]engine{"crash tests": recordingEngine(Ext4), "guests": guestEngine} {
			if got := strings.Join(slices.Sorted(slices.Values(e(p.Setup, p.Steps))), ", "); got != want {
				t.Errorf("%s, for %s: got %s, want %s", text, name, got, want)
			}
		}
	}
}
