package builtins

import (
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// ChooseRoutine returns the index of the candidate that fits the arguments best, by the rules of
// ResolveFunction. Each candidate has one parameter type for each argument. kind is "function" or
// "procedure", for the error.
func ChooseRoutine(kind, name string, candidates [][]*types.Type, args []*types.Type) (int, error) {
	i, _, err := choose(len(candidates), func(i int) ([]*types.Type, bool) { return candidates[i], false }, args, false)
	switch err {
	case nil:
		return i, nil
	case errAmbiguous:
		return 0, AmbiguousRoutine(kind, name, args)
	}
	return 0, sqlstate.New(sqlstate.UndefinedFunction, "%s %s(%s) does not exist", kind, name, typeList(args)).
		WithHint("No %s matches the given name and argument types. You might need to add explicit type casts.", kind)
}

// AmbiguousRoutine returns the error for a call that several routines fit equally well.
func AmbiguousRoutine(kind, name string, args []*types.Type) error {
	return sqlstate.New(sqlstate.AmbiguousFunction, "%s %s(%s) is not unique", kind, name, typeList(args)).
		WithHint("Could not choose a best candidate %s. You might need to add explicit type casts.", kind)
}

// SameType reports whether two types are the same apart from their modifiers.
func SameType(a, b *types.Type) bool { return sameType(a, b) }

// BareType returns a type without its modifiers.
func BareType(t *types.Type) *types.Type { return bare(t) }
