package sweep

import (
	"os"
	"path/filepath"
	"strings"
)

// journal keeps the runs of blocks that are not complete, so that a sweep on one machine
// that is killed goes on where it was. It is written in files of some thousand runs; one
// whose blocks are all complete is removed. A nil journal keeps nothing.
type journal struct {
	folder *folder
	out    *file
	lines  int                     // in out
	needed map[string]map[int]bool // by file: the blocks that are not complete
}

// journalLines is how many runs a file of the journal holds, about 10 kB each.
const journalLines = 2000

func newJournal(f *folder) *journal { return &journal{folder: f, needed: map[string]map[int]bool{}} }

// found notes that a file holds a run of the block; -1 is a block of another sweep, for which
// the file stays.
func (j *journal) found(file string, block int) {
	if j == nil || !strings.HasPrefix(file, "sweep-"+j.folder.build+".runs.") {
		return
	}
	if j.needed[file] == nil {
		j.needed[file] = map[int]bool{}
	}
	j.needed[file][block] = true
}

func (j *journal) write(l *line, block int) (err error) {
	if j.out == nil || j.lines == journalLines {
		if err := j.Close(); err != nil {
			return err
		}
		if j.out, err = j.folder.create("runs"); err != nil {
			return err
		}
		j.lines = 0
	}
	j.lines++
	j.found(filepath.Base(j.out.Name()), block)
	return j.out.write(l)
}

// finished removes the files that only held runs of this block and of others that are complete.
func (j *journal) finished(block int) error {
	if j == nil {
		return nil
	}
	for name, blocks := range j.needed {
		if !blocks[block] {
			continue
		}
		if delete(blocks, block); len(blocks) > 0 || j.out != nil && filepath.Base(j.out.Name()) == name {
			continue
		}
		delete(j.needed, name)
		if err := os.Remove(filepath.Join(j.folder.dir, name)); err != nil && !os.IsNotExist(err) {
			return err
		}
	}
	return nil
}

// Close ends the file that is being written, and removes it if its blocks are complete.
func (j *journal) Close() error {
	if j == nil || j.out == nil {
		return nil
	}
	name, err := filepath.Base(j.out.Name()), j.out.Close()
	if j.out = nil; len(j.needed[name]) == 0 && err == nil {
		delete(j.needed, name)
		err = os.Remove(filepath.Join(j.folder.dir, name))
	}
	return err
}
