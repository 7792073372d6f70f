package replica

import (
	"fmt"
	"strings"

	"simulacrum/db/storage"
)

// raftLogger drops what the library says, but for what it cannot survive. Its
// lines print protobufs, whose text is randomized on purpose.
type raftLogger Replica

func (l *raftLogger) Debug(...any)            {}
func (l *raftLogger) Debugf(string, ...any)   {}
func (l *raftLogger) Info(...any)             {}
func (l *raftLogger) Infof(string, ...any)    {}
func (l *raftLogger) Warning(...any)          {}
func (l *raftLogger) Warningf(string, ...any) {}
func (l *raftLogger) Error(...any)            {}
func (l *raftLogger) Errorf(string, ...any)   {}

func (l *raftLogger) Fatal(v ...any)            { l.Panic(v...) }
func (l *raftLogger) Fatalf(f string, v ...any) { l.Panicf(f, v...) }
func (l *raftLogger) Panic(v ...any)            { panic(l.where() + fmt.Sprint(v...)) }

// Panicf fails the store if the leader commits entries that this replica has acknowledged and lost.
// All other complaints of the library are bugs.
func (l *raftLogger) Panicf(f string, v ...any) {
	text := l.where() + fmt.Sprintf(f, v...)
	if strings.HasPrefix(f, "tocommit(") {
		l.cfg.Env.Fatal(fmt.Errorf("%w: %s", storage.ErrRolledBack, text))
	}
	panic(text)
}

func (l *raftLogger) where() string {
	return fmt.Sprintf("raft: r%d/%d: ", l.rangeID, l.self.ReplicaID)
}
