package crashfs

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"simulacrum/internal/base/fsmodel"
	_ "simulacrum/internal/host/soak" // seeds rapid
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/disk/crashtest"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// execute runs a script in the directory /r/d, and skips the steps that fail. Each letter of a write
// fills a sector, and offsets count sectors.
func execute(fs vfs.FS, script string) {
	var finishSync func() error
	for step := range strings.SplitSeq(script, ";") {
		words := append(strings.Fields(step), "", "")
		name := strings.TrimSuffix("/r/d/"+words[1], "/.")
		sectors, _ := strconv.ParseInt(words[2], 10, 64)
		f, err := fs.Open(name)
		switch verb := words[0]; {
		case verb == "create" && err != nil:
			_, _ = fs.Create(name, "")
		case err != nil:
		case verb == "write":
			var data []byte
			for _, letter := range []byte(words[3]) {
				data = append(data, bytes.Repeat([]byte{letter}, disk.SectorSize)...)
			}
			_, _ = must(fs.OpenReadWrite(name, "")).WriteAt(data, sectors*disk.SectorSize)
		case verb == "truncate":
			_ = must(fs.OpenReadWrite(name, "")).(handle).Truncate(sectors * disk.SectorSize)
		case verb == "sync":
			_ = f.Sync()
		case verb == "begin":
			finishSync = f.(*file).BeginSync(fsmodel.Sync{})
		case verb == "finish":
			_ = finishSync()
		case verb == "rename":
			_ = fs.Rename(name, "/r/d/"+words[2])
		case verb == "remove":
			_ = fs.Remove(name)
		}
	}
}

func newRecorder(h *History) *Recorder { return must(NewRecorder(sim.New(sim.Config{}), "/r", h)) }

func record(base *Tree, script string, fault Fault) *History {
	r := newRecorder(NewHistory(base))
	r.Recording = true
	r.Fault = fault
	execute(r, script)
	return r.history
}

// show returns the files with a letter for each sector, and "_" for zeros.
func show(fs vfs.FS) string {
	var files []string
	for _, name := range must(fs.List("/r/d")) {
		text := name + "="
		for sector := range slices.Chunk(must(io.ReadAll(must(fs.Open("/r/d/"+name)))), disk.SectorSize) {
			text += string(max(sector[0], '_'))
		}
		files = append(files, text)
	}
	return cmp.Or(strings.Join(files, ","), "-")
}

// allStates returns what a power loss can leave at the end of a history.
func allStates(h *History, fs FileSystem) []string { return describeStates(h, fs, show) }

func describeStates(h *History, fs FileSystem, show func(vfs.FS) string) []string {
	states, seen, point := map[string]bool{}, map[string]bool{}, len(h.Ops)
	shown := map[uint64]bool{}
	var visit func(lost []Piece)
	visit = func(lost []Piece) {
		if key := fmt.Sprint(lost); !seen[key] {
			seen[key] = true
			if tree := h.State(point, lost); !shown[tree.Digest()] {
				shown[tree.Digest()] = true
				states[show(newRecorder(NewHistory(tree)))] = true
			}
			for _, id := range h.Units(fs, point) {
				visit(h.Lose(fs, point, append(slices.Clip(lost), id)))
			}
		}
	}
	visit(nil)
	return slices.Sorted(maps.Keys(states))
}

// Each case starts with the durable file f=oo, and lists the states that each file system adds.
func TestFileSystems(t *testing.T) {
	base := record(NewTree("d"), "create f; write f 0 oo", Fault{}).State(2, nil)
	for _, c := range []struct {
		script string
		fault  Fault
		adds   []string
	}{
		{"write f 0 ab", Fault{}, []string{"f=ab f=oo", "f=ao f=ob", ""}},
		{"write f 0 a; write f 0 b", Fault{}, []string{"f=ao f=bo f=oo", "", ""}},
		{"write f 2 ab", Fault{}, []string{"f=oo f=ooab", "f=oo__ f=oo_b f=ooa_", "f=oo_ f=ooa"}},
		{"write f 8 ab", Fault{}, []string{"f=oo f=oo______ab", "f=oo________"}},
		{"truncate f 0; write f 0 a", Fault{}, []string{"f= f=a f=oo", "f=_", ""}},
		{"create g; write g 0 a; sync g", Fault{}, []string{"f=oo,g=a", "", "f=oo"}},
		{"create g; write g 0 a; sync .", Fault{}, []string{"f=oo,g=a", "f=oo,g= f=oo,g=_", ""}},
		{"create g; write g 0 a; rename g f; sync .", Fault{}, []string{"f=a", "f= f=_", ""}},
		{"create g; write g 0 a; rename g f", Fault{}, []string{"f=a f=oo f=oo,g= f=oo,g=a", "f= f=_ f=oo,g=_", ""}},
		{"create g; create h", Fault{}, []string{"f=oo f=oo,g= f=oo,g=,h=", "", "f=oo,h="}},
		{"create g; write f 0 a; sync f", Fault{}, []string{"f=ao,g=", "f=ao", ""}},
		{"write f 0 a; begin f; write f 1 b; finish f", Fault{}, []string{"f=ab f=ao", "", ""}},
		{"write f 0 a; sync f; sync f", Fault{Kind: SyncError, At: 1}, []string{"f=ao", "f=oo", ""}},
		{"write f 0 a; sync f; write f 1 b; sync f", Fault{Kind: SyncError, At: 1}, []string{"f=ab", "", ""}},
		{"write f 0 a; write f 1 b; sync f", Fault{Kind: WriteError}, []string{"f=ob", "", ""}},
		{"rename f g; sync .", Fault{Kind: errorOf(Rename)}, []string{"f=oo", "", ""}},
		{"remove f; sync .", Fault{Kind: errorOf(Remove)}, []string{"f=oo", "", ""}},
		{"truncate f 0; sync f", Fault{Kind: errorOf(Truncate)}, []string{"f=oo", "", ""}},
		{"rename f ../f; sync .", Fault{}, []string{"-", "", "f=oo"}},
		{"rename f ../f; sync ..", Fault{}, []string{"-", "", ""}},
		{"write f 2 ab; sync f", Fault{Kind: ShortWrite}, []string{"f=ooa", "", ""}},
		{"write f 7 ab; create g; write f 0 c; sync f", Fault{Kind: FullDisk}, []string{"f=co_____a", "", ""}},
	} {
		h := record(base, c.script, c.fault)
		var want []string
		for fs, adds := range c.adds {
			want = append(want, strings.Fields(adds)...)
			slices.Sort(want)
			if got := allStates(h, FileSystem(fs)); !slices.Equal(got, want) {
				t.Errorf("%s, %v, file system %d: got %q, want %q", c.script, c.fault, fs, got, want)
			}
		}
	}
}

// The models are nested, and POSIX has all states of package crashtest. It has more only if the kernel
// can write back between two writes or sectors.
func TestAgainstCrashtest(t *testing.T) {
	steps := []string{"create f", "create g", "write f 0 a", "write f 0 b", "write f 0 bc", "write g 0 d", "sync f", "sync g", "sync .", "rename f g", "rename g f", "remove f"}
	rapid.Check(t, func(t *rapid.T) {
		script := "create f;" + strings.Join(rapid.SliceOfN(rapid.SampledFrom(steps), 1, 7).Draw(t, "steps"), ";")
		reference := crashtest.NewRecorder(disk.Config{})
		must(0, reference.MkdirAll("/r/d", 0o755))
		execute(reference, "sync ..; sync ../..;"+script)
		reference.Acknowledge(1)
		var images []string
		must(reference.Check(10_000, func(image *crashtest.Image) error {
			if image.Acknowledged == 1 {
				images = append(images, show(image.FS()))
			}
			return nil
		}))
		h := record(NewTree("d"), script, Fault{})
		ext4, posix := allStates(h, Ext4), allStates(h, POSIX)
		for i, pair := range [][2][]string{{allStates(h, Any), ext4}, {ext4, posix}, {images, posix}} {
			if slices.ContainsFunc(pair[0], func(state string) bool { return !slices.Contains(pair[1], state) }) {
				t.Fatalf("pair %d: %q is no subset of %q", i, pair[0], pair[1])
			}
		}
		if strings.Count(script, "write") <= 1 && !strings.Contains(script, "bc") && len(images) != len(posix) {
			t.Fatalf("got %q, want %q", posix, images)
		}
	})
}

func TestInvisibleAppendIsLost(t *testing.T) {
	h := record(NewTree("d"), "create f; write f 0 ab", Fault{})
	units := h.Units(Ext4, 2) // the name, the data and the size
	for i, want := range []string{"all", "bytes 0-1023", "all"} {
		if got := h.DescribeLoss(1, h.Lose(Ext4, 2, units[i:i+1])); got != want {
			t.Errorf("without unit %d: got %q, want %q", i, got, want)
		}
	}
}
