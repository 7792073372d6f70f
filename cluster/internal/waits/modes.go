package waits

// mode is one of PostgreSQL's table lock modes. As there, other kinds of locks use some of them.
type mode int

const (
	accessShare mode = iota // also FOR KEY SHARE
	rowShare
	rowExclusive
	shareUpdateExclusive
	share
	shareRowExclusive
	exclusive // also FOR NO KEY UPDATE
	accessExclusive
)

// modes repeats the table "Conflicting Lock Modes" of PostgreSQL's manual.
var modes = [...]struct{ conflicts, name string }{
	{".......X", "ACCESS SHARE"},
	{"......XX", "ROW SHARE"},
	{"....XXXX", "ROW EXCLUSIVE"},
	{"...XXXXX", "SHARE UPDATE EXCLUSIVE"},
	{"..XX.XXX", "SHARE"},
	{"..XXXXXX", "SHARE ROW EXCLUSIVE"},
	{".XXXXXXX", "EXCLUSIVE"},
	{"XXXXXXXX", "ACCESS EXCLUSIVE"},
}

// claim is a lock that a call may take, or a read that such a lock may block.
type claim struct {
	resource string
	mode     mode
}

func (c claim) conflictsWith(other claim) bool {
	return c.resource == other.resource && modes[c.mode].conflicts[other.mode] == 'X'
}

// conflict reports whether a claim of a conflicts with a claim of b.
func conflict(a, b []claim) bool {
	for _, x := range a {
		for _, y := range b {
			if x.conflictsWith(y) {
				return true
			}
		}
	}
	return false
}
