// Command crash keeps notes in a folder, one file for each key. It is the example of docs/go-programs.md:
// its test passes, and with -bug it finds a missing sync.
//
//	go run ./examples/crash DIR KEY [VALUE]
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
)

// store is a key-value store in an existing folder.
type store struct {
	dir      string
	skipSync bool // the bug
}

func (s store) path(key []byte) string { return filepath.Join(s.dir, fmt.Sprintf("%x.note", key)) }

// Get returns the value of a key, or fs.ErrNotExist.
func (s store) Get(key []byte) ([]byte, error) { return os.ReadFile(s.path(key)) }

// Put sets the value of a key, atomically and durably.
func (s store) Put(key, value []byte) error {
	draft := filepath.Join(s.dir, "draft")
	if err := os.WriteFile(draft, value, 0o644); err != nil {
		return err
	}
	// Without this sync, the new name can reach the disk before the data.
	if !s.skipSync {
		if err := syncPath(draft); err != nil {
			return err
		}
	}
	if err := os.Rename(draft, s.path(key)); err != nil {
		return err
	}
	return syncPath(s.dir)
}

func syncPath(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func main() {
	err := errors.New("usage: crash DIR KEY [VALUE]")
	switch args := os.Args[1:]; len(args) {
	case 2:
		var value []byte
		value, err = store{dir: args[0]}.Get([]byte(args[1]))
		fmt.Printf("%s\n", value)
	case 3:
		err = store{dir: args[0]}.Put([]byte(args[1]), []byte(args[2]))
	}
	if err != nil {
		log.Fatal(err)
	}
}
