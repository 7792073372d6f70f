package storage

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/db/storage/crypt"
	"simulacrum/internal/tools/formats"
	"simulacrum/sim/env"
)

func TestFormats(t *testing.T) {
	formats.Run(t, "storage", func(s *formats.Suite) {
		formats.Check(s, "manifest edit", (*edit).encode,
			func(b []byte) (*edit, error) { e := new(edit); return e, e.decode(b) },
			func(e *edit) {
				for i := range e.added {
					e.added[i].level = i + 1
					e.removed[i] = placedTable{level: i + 3, tableMeta: tableMeta{num: e.removed[i].num}}
				}
			})
		checkEngineFiles(t, s.Bytes, variant{name: "files"})
		checkEngineFiles(t, s.Bytes, variant{"files with marker and prefix filter", map[string]int64{"storage.log.marker": 1}, func(k []byte) int { return min(len(k), 4) }})
		checkEngineFiles(t, s.Bytes, variant{name: "files with watermark", knobs: map[string]int64{WatermarkKnob: 1}})
		checkEngineFiles(t, s.Recorded, variant{name: "compressed files", knobs: map[string]int64{"storage.compression": 1}})

		encrypted := func(fs vfs.FS) vfs.FS {
			return formats.Must(crypt.Open(fs, sampleDir, crypt.Options{StoreKey: crypt.Key{1}, Rand: rand.New(rand.NewPCG(1, 2))}))
		}
		formats.Check(s, "encrypted files", func(text *string, _ []byte) []byte {
			fs := vfs.NewMem()
			writeSampleFile(t, encrypted(fs), "file", []byte(*text))
			return packFiles(fs)
		}, func(b []byte) (string, error) {
			return string(readSampleFile(encrypted(unpackFiles(t, b)), "file")), nil
		})
	})
}

const sampleDir = "data/store"

// checkEngineFiles writes a table and a log with each kind of operation, and passes the files to
// sample. It then opens an engine on the recorded files, and reads them.
func checkEngineFiles(t *testing.T, sample func(string, []byte) []byte, v variant) {
	fs, want := vfs.NewMem(), map[string]string{}
	knobs := with(map[string]int64{"storage.block": 400, "storage.filter.bits": 10}, v.knobs)
	var files []byte
	runOn(t, fs, knobs, func(w *world, task env.Task) {
		w.prefix = v.prefix
		e := w.open(task)
		for round, count := range []int{24, 3} {
			var b Batch
			for i := range count {
				b.Put(fmt.Appendf(nil, "key%02d", i), fmt.Appendf(nil, "value %d %d", round, i))
			}
			b.Delete(fmt.Appendf(nil, "key%d9", round))
			b.DeleteRange(fmt.Appendf(nil, "key%d5", round), fmt.Appendf(nil, "key%d7", round))
			applyOps(want, b.Ops())
			must(t, e.CommitDurably(task, &b, "sample"))
			if round == 0 {
				must(t, e.Flush(task))
			}
		}
		var staged, b Batch
		staged.Put([]byte("staged"), []byte("as in a snapshot"))
		applyOps(want, staged.Ops())
		stage := e.NewStage()
		must(t, stage.Add(task, staged.Repr()))
		stage.Finish()
		b.Attach(stage)
		must(t, e.CommitDurably(task, &b, "sample"))
		files = packFiles(fs)
	})
	runOn(t, unpackFiles(t, sample(v.name, files)), knobs, func(w *world, task env.Task) {
		w.prefix = v.prefix
		e := w.open(task)
		sameAs(t, e, want)
		for k, value := range want { // unlike scans, point reads use the filters
			if got, _, err := e.Get([]byte(k)); err != nil || string(got) != value {
				t.Errorf("%s: %s is %q (%v), want %q", v.name, k, got, err, value)
			}
		}
	})
}

// packFiles returns the files in sampleDir as a JSON object with hexadecimal contents.
func packFiles(fs vfs.FS) []byte {
	files := map[string]string{}
	for _, name := range formats.Must(fs.List(sampleDir)) {
		files[name] = hex.EncodeToString(readSampleFile(fs, name))
	}
	return formats.Must(json.Marshal(files))
}

func unpackFiles(t *testing.T, packed []byte) vfs.FS {
	fs := vfs.NewMem()
	must(t, fs.MkdirAll(sampleDir, 0o700))
	for name, content := range *formats.Must(formats.Unmarshal[map[string]string](packed)) {
		writeSampleFile(t, fs, name, formats.Must(hex.DecodeString(content)))
	}
	return fs
}

func readSampleFile(fs vfs.FS, name string) []byte {
	f := formats.Must(fs.Open(fs.PathJoin(sampleDir, name)))
	defer f.Close()
	return formats.Must(io.ReadAll(f))
}

func writeSampleFile(t *testing.T, fs vfs.FS, name string, content []byte) {
	f := formats.Must(fs.Create(fs.PathJoin(sampleDir, name), writeCategory))
	formats.Must(f.Write(content))
	must(t, f.Close())
}
