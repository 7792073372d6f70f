package filecache

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Limits of a folder: how long an unused entry stays, and the size of all entries.
const (
	maxAge  = 48 * time.Hour
	maxSize = 1 << 30
)

// Dir is a folder that holds nothing but entries.
type Dir string

// Get returns an entry and marks it as used, or returns nil.
func (d Dir) Get(name string) []byte {
	file := filepath.Join(string(d), name)
	data, err := os.ReadFile(file)
	if err != nil {
		return nil
	}
	_ = os.Chtimes(file, time.Time{}, time.Now())
	return data
}

// Put replaces an entry atomically, and removes the least recently used ones beyond the limits.
func (d Dir) Put(name string, data []byte) {
	_ = os.MkdirAll(string(d), 0o777)
	draft, err := os.CreateTemp(string(d), "draft-")
	if err != nil {
		return
	}
	defer os.Remove(draft.Name())
	_, err = draft.Write(data)
	err = errors.Join(err, draft.Close())
	if err == nil {
		_ = os.Rename(draft.Name(), filepath.Join(string(d), name))
	}
	d.trim(maxSize)
}

// trim removes old entries, and those that do not fit into room bytes.
func (d Dir) trim(room int64) {
	entries, _ := os.ReadDir(string(d))
	var files []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, f := range files {
		room -= f.Size()
		if room < 0 || time.Since(f.ModTime()) > maxAge {
			os.Remove(filepath.Join(string(d), f.Name()))
		}
	}
}
