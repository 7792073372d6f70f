package guest

import (
	"io"
	"io/fs"
)

// Series makes many short runs of one program cheaper. It keeps their memory mapped, and remembers
// the descriptions of stack frames and the directories of Config.Sources. The runs must not overlap,
// and do the same as without it. The zero value is ready to use.
type Series struct {
	instance io.Closer // of the engine, between two runs; nil: none
	frames   map[uint64]describedFrame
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

// frameCache returns the known frames by return address, or nil if s is nil.
func (s *Series) frameCache() map[uint64]describedFrame {
	if s == nil {
		return nil
	}
	if s.frames == nil {
		s.frames = map[uint64]describedFrame{}
	}
	return s.frames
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
