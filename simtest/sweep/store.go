package sweep

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"simulacrum/simtest/cli/flags"
	"simulacrum/simtest/run"
)

// trial is one run of a sweep, and what makes its result reusable: a sweep of the
// same build with the same options need not make it again.
type trial struct {
	Scenario string `json:"scenario"`
	Seed     uint64 `json:"seed"`
	Options  string `json:"options,omitempty"`
}

// line is one line of a sweep's file: a run with its result, or a block with its summary
// and the first failure of each kind.
type line struct {
	Trial    *trial        `json:"trial,omitempty"`
	Result   *run.Result   `json:"result,omitempty"`
	Bare     bool          `json:"bare,omitempty"`   // the run wrote no report
	Shrunk   bool          `json:"shrunk,omitempty"` // the result is that of the trial's smallest form
	Novel    []run.Feature `json:"novel,omitempty"`  // of a search: the features that earlier rounds had seldom shown
	Block    *span         `json:"block,omitempty"`
	Summary  *summary      `json:"summary,omitempty"`
	Failures []*run.Result `json:"failures,omitempty"`
}

// isRun tells whether the line holds the result of a run.
func (l *line) isRun() bool {
	return l.Trial != nil && l.Result != nil && !l.Shrunk && l.Result.Scenario == l.Trial.Scenario && l.Result.Seed == l.Trial.Seed
}

// folder is where sweeps keep their results, in files of JSON lines that are named after
// the build:
//
//	sweep-BUILD.jsonl             runs of sweeps that one machine makes; appended to
//	sweep-BUILD.I-N.RANDOM.jsonl  one process that made shard I of N
//	sweep-BUILD.all.RANDOM.jsonl  one process that made what was missing of blocks or shards
//	sweep-BUILD.runs.RANDOM.jsonl runs of blocks that are not complete
//
// All but the first are written once, from start to end: network file systems and mounted
// buckets allow that. Several machines may share the folder.
type folder struct {
	dir, build string
	part       string   // "I-N" of a shard, "" otherwise
	files      []string // names of those that concern this sweep
	shards     bool     // there are files of shards
}

// shardFile matches the names of files that shards wrote, and tells their build.
var shardFile = regexp.MustCompile(`^sweep-([^.]+)\.\d+-\d+\.[^.]+\.jsonl$`)

// openFolder looks at what is there. Shards of another build are refused: their results and
// those of this build would never make one sweep.
func openFolder(o *flags.Options, build string) (*folder, error) {
	f := &folder{dir: o.Out, build: build}
	if o.Shards > 0 {
		f.part = fmt.Sprintf("%d-%d", o.Shard, o.Shards)
	}
	if o.Jobs > 0 {
		if err := os.MkdirAll(f.dir, 0o777); err != nil {
			return nil, unwritable(err)
		}
	}
	entries, err := os.ReadDir(f.dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, unwritable(err)
	}
	for _, e := range entries {
		name := e.Name()
		if m := shardFile.FindStringSubmatch(name); m != nil {
			if m[1] != build {
				return nil, &run.UsageError{What: fmt.Sprintf("%s holds shards of build %s, and this is build %s", f.dir, m[1], build),
					Remedy: fmt.Sprintf("run the program that made them, name another folder with -out, or remove the files sweep-%s.*", m[1])}
			}
			f.shards = true
		}
		rest, ours := strings.CutPrefix(name, "sweep-"+build+".")
		if ours && strings.HasSuffix(name, ".jsonl") && (f.part == "" || o.Search || strings.HasPrefix(rest, f.part+".")) {
			f.files = append(f.files, name)
		}
	}
	return f, nil
}

func unwritable(err error) error {
	return &run.UsageError{What: err.Error(), Remedy: "name a folder that can be written with -out"}
}

// read hands over each line of the folder's files. One that a kill cut short is ignored, as
// is a file that another process removes.
func (f *folder) read(each func(l *line, file string)) error {
	for _, name := range f.files {
		err := readLines(filepath.Join(f.dir, name), func(raw []byte) {
			var l line
			if json.Unmarshal(raw, &l) == nil {
				each(&l, name)
			}
		})
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return &run.UsageError{What: err.Error(), Remedy: "results are kept in files that can be read; name another folder with -out"}
		}
	}
	return nil
}

// readLines hands over each line of a file, which is valid until the next.
func readLines(name string, each func([]byte)) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	r := bufio.NewReaderSize(file, 1<<16)
	var long []byte
	for {
		raw, err := r.ReadSlice('\n')
		if long = append(long, raw...); errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		if len(bytes.TrimSpace(long)) > 0 {
			each(long)
		}
		long = long[:0]
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// file is one that this process writes, a line with a single write.
type file struct {
	*os.File
	empty bool
}

// create begins a file of its own for this process; what names its kind.
func (f *folder) create(what string) (*file, error) {
	name := fmt.Sprintf("sweep-%s.%s.%08x.jsonl", f.build, what, rand.Uint32())
	out, err := os.OpenFile(filepath.Join(f.dir, name), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o666)
	if err != nil {
		return nil, unwritable(err)
	}
	return &file{out, true}, nil
}

// append goes on with the file of sweeps that one machine makes.
func (f *folder) append() (*file, error) {
	name := filepath.Join(f.dir, "sweep-"+f.build+".jsonl")
	out, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_RDWR, 0o666)
	if err != nil {
		return nil, unwritable(err)
	}
	last := []byte{'\n'}
	if st, err := out.Stat(); err == nil && st.Size() > 0 {
		if _, err := out.ReadAt(last, st.Size()-1); err != nil {
			return nil, unwritable(err)
		}
	}
	if last[0] != '\n' { // a kill cut the last line short
		if _, err := out.WriteString("\n"); err != nil {
			return nil, unwritable(err)
		}
	}
	return &file{out, false}, nil
}

func (f *file) write(l *line) error {
	raw, err := json.Marshal(l)
	if err != nil {
		return err
	}
	f.empty = false
	_, err = f.Write(append(raw, '\n'))
	return err
}

// Close removes a file in which nothing was written.
func (f *file) Close() error {
	err := f.File.Close()
	if f.empty {
		err = errors.Join(err, os.Remove(f.Name()))
	}
	return err
}

// output is the file that this process writes its results to.
func (f *folder) output(blocked bool) (*file, error) {
	switch {
	case f.part != "":
		return f.create(f.part)
	case blocked || f.shards:
		return f.create("all")
	}
	return f.append()
}
