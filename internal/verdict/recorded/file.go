package recorded

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"simulacrum/checker/history"
)

// File is a history that was read, and where from.
type File struct {
	// Path is the file itself, where a folder was named.
	Path    string
	Format  history.Format
	History *history.History
	// Skewed: the run that made it says that clocks were out of bounds.
	Skewed bool
}

// Stdin is the name of the standard input.
const Stdin = "-"

// Open reads the history in a file, in a folder of Jepsen's store or of a run of ours,
// or, for the name -, in stdin. The empty format is told by the content. The shape
// matters to events of Jepsen.
func Open(path string, stdin io.Reader, format history.Format, shape history.Shape) (*File, error) {
	return OpenRenamed(path, stdin, format, shape, nil)
}

// OpenRenamed is like Open, but renames the file's operations.
func OpenRenamed(path string, stdin io.Reader, format history.Format, shape history.Shape, renaming history.Renaming) (*File, error) {
	f := &File{Path: path, Format: format}
	in := stdin
	if clients := etcdClients(path); clients != nil {
		return f, f.readEtcdReport(clients)
	}
	if report := filepath.Dir(filepath.Dir(path)); filepath.Base(path) == etcdFile && len(etcdClients(report)) > 1 {
		return f, fmt.Errorf("has the operations of only one client of etcd; name the folder %s", report)
	}
	if path != Stdin {
		var err error
		if f.Path, err = Locate(path); err != nil {
			return f, err
		}
		file, err := os.Open(f.Path)
		if err != nil {
			return f, unreadable(err)
		}
		defer file.Close()
		in = file
	}
	text, err := history.NewText(in)
	if err != nil {
		return f, err
	}
	if f.Format == "" {
		if f.Format, err = text.Detect(); err != nil {
			return f, err
		}
	}
	text.Rename(renaming)
	f.History, err = text.Read(f.Format, shape)
	if err == nil && f.Format.Ours() {
		f.History.Warnings = append(f.History.Warnings, unknownErrors(f.History)...)
	}
	f.Skewed = path != Stdin && skewed(filepath.Join(filepath.Dir(f.Path), "results.json"))
	return f, err
}

// etcdFile has the operations of one client in a report of etcd's robustness tests.
const etcdFile = "operations.json"

// etcdClients returns the files of the clients if a folder is such a report.
func etcdClients(folder string) (files []string) {
	found, _ := fs.Glob(os.DirFS(folder), "client-*/"+etcdFile+"*")
	for _, name := range found {
		files = append(files, filepath.Join(folder, name))
	}
	return files
}

func (f *File) readEtcdReport(files []string) (err error) {
	var file *os.File
	defer func() { file.Close() }()
	f.Format = history.Operations
	f.History, err = history.ReadEtcdReport(files, func(name string) (_ *history.Text, err error) {
		file.Close()
		if file, err = os.Open(name); err != nil {
			return nil, unreadable(err)
		}
		return history.NewText(file)
	})
	return err
}

// skewed reads from the results of a run, if there are any, whether clocks were out of
// bounds.
func skewed(results string) bool {
	text, err := os.ReadFile(results)
	var said struct {
		Skewed bool `json:"skewed"`
	}
	return err == nil && json.Unmarshal(text, &said) == nil && said.Skewed
}

// unreadable says why there is nothing to read, without the path and the system call.
func unreadable(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		err = p.Err
	}
	return fmt.Errorf("cannot be read: %w", err)
}

// The files that hold the history of a folder, the best first: runs of ours keep the
// first two, and Jepsen all of the others.
var historyFiles = []string{"history.jsonl", "history.edn", "history.json", "history.txt", "jepsen.log", etcdFile}

// Locate finds the file with the history where a folder is named: in it, or else in
// the latest test of a store.
func Locate(path string) (string, error) {
	for _, below := range []string{"", "latest", filepath.Join("store", "latest")} {
		dir := filepath.Join(path, below)
		st, err := os.Stat(dir)
		if err != nil {
			if below == "" {
				return path, unreadable(err)
			}
			continue
		}
		if !st.IsDir() {
			if below == "" {
				return path, nil
			}
			continue
		}
		for _, name := range historyFiles {
			for _, packed := range []string{"", ".gz", ".zst"} {
				file := filepath.Join(dir, name+packed)
				if st, err := os.Stat(file); err == nil && st.Mode().IsRegular() {
					return file, nil
				}
			}
		}
	}
	return path, fmt.Errorf("is a folder without a history; expected a file named %s", strings.Join(historyFiles, ", "))
}
