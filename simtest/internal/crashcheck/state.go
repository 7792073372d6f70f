package crashcheck

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"simulacrum/simtest/internal/crashfs"
	"simulacrum/simtest/internal/crashwire"
)

// state is what a crash of a process leaves.
type state struct {
	by    *process
	point int
	// A power loss on the file system fs loses the chosen pieces and those that depend on them.
	// Without any, the crash is a kill.
	fs     crashfs.FileSystem
	chosen []crashfs.Piece
}

func (s state) lost() []crashfs.Piece { return s.by.history.Lose(s.fs, s.point, s.chosen) }

func (s state) tree() *crashfs.Tree { return s.by.history.State(s.point, s.lost()) }

// losing returns the state with another loss, without the pieces that fs cannot lose.
func (s state) losing(fs crashfs.FileSystem, chosen []crashfs.Piece) state {
	s.fs, s.chosen = fs, chosen
	lost := s.lost()
	s.chosen = slices.DeleteFunc(slices.Clone(chosen), func(id crashfs.Piece) bool {
		_, found := slices.BinarySearch(lost, id)
		return !found
	})
	if len(lost) == 0 {
		s.fs = crashfs.Any
	}
	return s
}

func (s state) losingAll(fs crashfs.FileSystem) state {
	return s.losing(fs, s.by.history.Unsynced(fs, s.point))
}

// nextHistory returns the history that the next process continues.
func (s state) nextHistory() *crashfs.History {
	if len(s.chosen) > 0 || s.by.request.Role == crashwire.Setup {
		return crashfs.NewHistory(s.tree())
	}
	return s.by.history.KilledAt(s.point)
}

// nextRequest returns the request for the next process.
func (s state) nextRequest(role crashwire.Role) crashwire.Request {
	r := s.by.request
	if r.Role != crashwire.Setup {
		r.Round++
	}
	r.Role = role
	r.Steps = nil
	r.PowerLost = r.PowerLost || len(s.chosen) > 0
	r.Journal = slices.Clip(r.Journal)
	for i := s.by.first; i < s.point; i++ {
		if e := s.by.event(i); e.InJournal() {
			r.Journal = append(r.Journal, e)
		}
	}
	return r
}

// stateKey is equal for states with the same files and the same promises.
type stateKey struct {
	files, journal uint64
	powerLost      bool
}

func (s state) key() stateKey {
	h, request := xxhash.New(), s.nextRequest(crashwire.Recover)
	for _, e := range request.Journal {
		for _, text := range []string{string(e.Kind), e.Text, "\x00"} {
			h.WriteString(text)
		}
	}
	return stateKey{s.tree().Digest(), h.Sum64(), request.PowerLost}
}

// crashes returns the states from the first crash to s.
func (s state) crashes() []state {
	if s.by.request.Round == 0 {
		return []state{s}
	}
	return append(s.by.from.crashes(), s)
}

// fileSystem returns the first file system that permits all crashes and faults of the state.
func (s state) fileSystem() (fs crashfs.FileSystem) {
	for _, crash := range s.crashes() {
		fs = max(fs, crash.fs, crash.by.fault.On)
	}
	return fs
}

// ackAfter returns the index of the first acknowledgement between operation i and the crash, or -1.
func (s state) ackAfter(i int) int {
	for ; i < s.point; i++ {
		if s.by.event(i).Kind == crashwire.Ack {
			return i
		}
	}
	return -1
}

// getsSecondCrashes reports whether the recovery from the state is crashed in turn.
func (s state) getsSecondCrashes() bool { return s.by.request.Round == 0 && s.by.fault.Kind == "" }
