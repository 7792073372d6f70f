package advisory

// Mode is the strength of a lock. Advisory locks use only Exclusive and Shared.
type Mode uint8

// The modes of PostgreSQL.
const (
	Exclusive Mode = iota
	Shared
	AccessShare
	RowShare
	RowExclusive
	ShareUpdateExclusive
	ShareRowExclusive
	AccessExclusive
)

// modeSet has one bit for each Mode.
type modeSet uint8

const (
	allModes modeSet = 0xff
	// weakModes are those of ordinary statements. They do not conflict with each other.
	weakModes modeSet = 1<<AccessShare | 1<<RowShare | 1<<RowExclusive
)

var modes = [...]struct {
	sql, name string
	conflicts modeSet
}{
	AccessShare:          {"ACCESS SHARE", "AccessShareLock", 1 << AccessExclusive},
	RowShare:             {"ROW SHARE", "RowShareLock", 1<<Exclusive | 1<<AccessExclusive},
	RowExclusive:         {"ROW EXCLUSIVE", "RowExclusiveLock", allModes &^ (weakModes | 1<<ShareUpdateExclusive)},
	ShareUpdateExclusive: {"SHARE UPDATE EXCLUSIVE", "ShareUpdateExclusiveLock", allModes &^ weakModes},
	Shared:               {"SHARE", "ShareLock", allModes &^ (1<<AccessShare | 1<<RowShare | 1<<Shared)},
	ShareRowExclusive:    {"SHARE ROW EXCLUSIVE", "ShareRowExclusiveLock", allModes &^ (1<<AccessShare | 1<<RowShare)},
	Exclusive:            {"EXCLUSIVE", "ExclusiveLock", allModes &^ (1 << AccessShare)},
	AccessExclusive:      {"ACCESS EXCLUSIVE", "AccessExclusiveLock", allModes},
}

// ParseMode returns the mode that LOCK TABLE calls by the given words, in upper case.
func ParseMode(words string) (Mode, bool) {
	for m := range modes {
		if modes[m].sql == words {
			return Mode(m), true
		}
	}
	return 0, false
}

// String returns the name of the mode in pg_locks.
func (m Mode) String() string { return modes[m].name }

// Covers reports whether m conflicts with every mode that other conflicts with.
func (m Mode) Covers(other Mode) bool { return modes[other].conflicts&^modes[m].conflicts == 0 }

func (m Mode) conflicts(with modeSet) bool { return modes[m].conflicts&with != 0 }

func (m Mode) weak() bool { return weakModes&(1<<m) != 0 }

// strong reports whether the mode conflicts with ordinary statements.
func (m Mode) strong() bool { return m.conflicts(weakModes) }
