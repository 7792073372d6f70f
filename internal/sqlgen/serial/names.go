package serial

import (
	"slices"

	"simulacrum/internal/sqlgen/sqlname"
)

// Aliases records renames, so that a table or column is recognized under any of its names. It
// assumes that a name is never used for two objects. Names are identifiers, with their quotes. The
// zero value is ready to use.
type Aliases struct {
	names map[string]*[]string // all names of a renamed object, by each of them; looked up only
}

// Rename records that an object may also be called newName.
func (a *Aliases) Rename(oldName, newName string) {
	if a.names == nil {
		a.names = map[string]*[]string{}
	}
	if a.names[oldName] == nil {
		a.names[oldName] = &[]string{oldName}
	}
	if all := a.names[oldName]; a.names[newName] != all {
		*all, a.names[newName] = append(*all, newName), all
	}
}

// Mentions reports whether a statement or an error message contains one of the names, or another
// name of the same object.
func (a *Aliases) Mentions(text string, names []string) bool {
	mentioned := func(name string) bool { return sqlname.Mentions(text, name) }
	return slices.ContainsFunc(names, func(name string) bool {
		if all := a.names[name]; all != nil {
			return slices.ContainsFunc(*all, mentioned)
		}
		return mentioned(name)
	})
}

// Invalidates reports whether the statement may have no defined result once the change applies.
func (a *Aliases) Invalidates(c *Change, s *Statement) bool {
	switch {
	case s.Change != nil || s.Physical:
		return false
	case !s.Writes:
		return a.Mentions(s.SQL, c.Reads)
	}
	return a.Mentions(s.SQL, c.AllWrites) || !s.Robust && a.Mentions(s.SQL, c.Writes)
}

// ReplaceWord replaces every occurrence of an identifier, also inside string constants.
func ReplaceWord(text, oldWord, newWord string) string {
	return sqlname.Replace(text, oldWord, newWord)
}
