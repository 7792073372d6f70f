package guest

import (
	"encoding/binary"
	"io"
	"io/fs"
	"slices"
)

// Series makes many short runs of one program cheaper. It keeps their memory mapped, and remembers
// the descriptions of stack frames and the directories of Config.Sources. The runs must not overlap,
// and do the same as without it. The zero value is ready to use.
type Series struct {
	instance io.Closer // of the engine, between two runs; nil: none
	frames   map[uint64]describedFrame
	stacks   map[string][]string // by their return addresses
	listings map[string][]sourceEntry
}

// describedFrame holds the results of lineTable.frames.
type describedFrame struct {
	calls []string
	size  uint64
	ok    bool
}

// Close frees the memory of the last run.
func (s *Series) Close() error {
	instance := s.takeInstance()
	if instance == nil {
		return nil
	}
	return instance.Close()
}

// takeInstance removes and returns the instance of the last run, or nil. s may be nil.
func (s *Series) takeInstance() io.Closer {
	if s == nil {
		return nil
	}
	instance := s.instance
	s.instance = nil
	return instance
}

// frameCache returns the known frames by return address, or a new map if s is nil.
func (s *Series) frameCache() map[uint64]describedFrame {
	if s == nil {
		return map[uint64]describedFrame{}
	}
	if s.frames == nil {
		s.frames = map[uint64]describedFrame{}
	}
	return s.frames
}

// stack returns the frames outside of the runtime, from the return address at sp on. It describes each
// stack once unless s is nil.
func (s *Series) stack(table lineTable, sp uint64) []string {
	describe := func() []string {
		frames, _ := table.unwind(table.uint64(sp), sp+8)
		return slices.DeleteFunc(frames, isInternalFrame)
	}
	if s == nil {
		return describe()
	}
	const usualFrames = 64
	key := make([]byte, 0, 8*usualFrames)
	for at := sp; len(key) < 8*maxFrames; {
		pc := table.uint64(at)
		key = binary.LittleEndian.AppendUint64(key, pc)
		f := table.frameAt(pc)
		if f.endsStack() {
			break
		}
		at += f.size + 8
	}
	if s.stacks == nil {
		s.stacks = map[string][]string{}
	}
	if s.stacks[string(key)] == nil {
		s.stacks[string(key)] = describe()
	}
	return s.stacks[string(key)]
}

// list is like listSources, and reads each directory once unless s is nil.
func (s *Series) list(host fs.FS, dir string) ([]sourceEntry, error) {
	if s == nil {
		return listSources(host, dir)
	}
	if entries, ok := s.listings[dir]; ok {
		return entries, nil
	}
	entries, err := listSources(host, dir)
	if err != nil {
		return entries, err
	}
	if s.listings == nil {
		s.listings = map[string][]sourceEntry{}
	}
	s.listings[dir] = entries
	return entries, nil
}
