package sweep

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"sync"

	"simulacrum/internal/host/buildinfo"
	"simulacrum/simtest/run"
)

// fingerprinter computes the key under which the results of a scenario are stored. It is safe
// for concurrent use.
type fingerprinter struct {
	runner run.Runner
	twice  bool
	search string // the options of a search

	fileless sync.Map // the names of the scenarios that depend on no file

	mu    sync.Mutex
	files map[string]hashedFile
}

// hashedFile caches the hash of a large file, since inputs are verified after every run.
type hashedFile struct {
	info os.FileInfo
	hash string
}

// minCachedSize is the size below which a file is always read again: modification times are
// too coarse to show every edit.
const minCachedSize = 1 << 20

// of hashes everything that a result depends on besides the executable, the scenario's name and
// the seed. It hashes the contents of files and not their paths, which differ between the
// machines of a sharded sweep.
func (f *fingerprinter) of(q run.Request) (string, error) {
	inputs, err := run.Inputs(f.runner, q)
	if err != nil {
		return "", err
	}
	// A runner that lists no inputs still depends on its scenario file.
	if info, err := os.Stat(q.Scenario); err == nil && info.Mode().IsRegular() {
		inputs = append([]string{q.Scenario}, inputs...)
	}
	if len(inputs) == 0 {
		f.fileless.Store(q.Scenario, true)
	}
	var key []byte
	if q.Duration > 0 {
		key = fmt.Appendf(key, "duration %v\n", q.Duration)
	}
	if q.AsWritten {
		key = fmt.Appendln(key, "as written")
	}
	if q.Real {
		key = fmt.Appendln(key, "real")
	}
	if q.From != "" {
		key = fmt.Appendln(key, "from", q.From)
	}
	if f.twice {
		key = fmt.Appendln(key, "twice")
	}
	key = append(append(key, q.Waive.Flag()...), f.search...)
	if q.Reference != "" {
		key = fmt.Appendln(key, "reference", q.Reference)
	}
	if q.Measure != nil {
		key = fmt.Appendln(key, "measure", *q.Measure)
	}
	for _, name := range inputs {
		hash, err := f.hashFile(name)
		if err != nil {
			return "", &run.UsageError{File: q.Scenario, What: err.Error(), Remedy: "keep the files of a scenario readable while it is swept"}
		}
		key = fmt.Appendln(key, "file", hash)
	}
	if key == nil {
		return "", nil
	}
	sum := sha256.Sum256(key)
	return hex.EncodeToString(sum[:6]), nil
}

// hasChanged reports whether the request's fingerprint differs from an earlier one. Listing the inputs
// prepares a whole run, so it skips scenarios that have none.
func (f *fingerprinter) hasChanged(q run.Request, earlier string) (bool, error) {
	if _, ok := f.fileless.Load(q.Scenario); ok {
		return false, nil
	}
	now, err := f.of(q)
	return now != earlier, err
}

func (f *fingerprinter) hashFile(name string) (string, error) {
	info, err := os.Stat(name)
	if err != nil {
		return "", err
	}
	if info.Size() < minCachedSize {
		return buildinfo.HashFile(name)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if c, ok := f.files[name]; ok && os.SameFile(c.info, info) && c.info.Size() == info.Size() && c.info.ModTime().Equal(info.ModTime()) {
		return c.hash, nil
	}
	hash, err := buildinfo.HashFile(name)
	if err != nil {
		return "", err
	}
	if f.files == nil {
		f.files = map[string]hashedFile{}
	}
	f.files[name] = hashedFile{info, hash}
	return hash, nil
}

// BuildHash returns a hash of the running binary.
func BuildHash() (string, error) { return buildinfo.Executable() }
