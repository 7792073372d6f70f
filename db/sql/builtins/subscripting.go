package builtins

import (
	"slices"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// Subscripting returns the functions behind x[i] for hstore, point and box: get(x, i) and
// set(x, value, i). Each is nil if the type does not have it.
func Subscripting(t *types.Type) (get, set *scalar.Overload) {
	return subscripting[t.Family][0], subscripting[t.Family][1]
}

var subscripting = map[types.Family][2]*scalar.Overload{
	types.HStoreType.Family: {
		overload(scalar.Immutable, def{"subscript(hstore, text) text", pure(hstoreFetch)}),
		overload(scalar.Immutable, def{"?assign_subscript(hstore, text, text) hstore", assignHStore}),
	},
	types.PointType.Family: {
		overload(scalar.Immutable, def{"subscript(point, int) float", pure(func(a []types.Datum) types.Datum {
			return itemAt(integer(a[1]), a[0].(*types.Structured).Parts...)
		})}),
		overload(scalar.Immutable, def{"?assign_subscript(point, float, int) point", assignCoordinate}),
	},
	types.BoxType.Family: {
		overload(scalar.Immutable, def{"subscript(box, int) point", pure(func(a []types.Datum) types.Datum {
			return itemAt(integer(a[1]), types.BoxOf(a[0]).High.Datum(), types.BoxOf(a[0]).Low.Datum())
		})}),
	},
}

func itemAt(i int64, items ...types.Datum) types.Datum {
	if i < 0 || i >= int64(len(items)) {
		return nil
	}
	return items[i]
}

func assignHStore(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	h := types.HStore{{Key: a[2], Value: a[1]}}
	if a[0] != nil {
		h = append(h, types.HStoreOf(a[0])...)
	}
	return h.Datum()
}

func assignCoordinate(_ *scalar.Context, a []types.Datum) (types.Datum, error) {
	switch {
	case a[2] == nil:
		return nil, sqlstate.New(sqlstate.NullValueNotAllowed, "array subscript in assignment must not be null")
	case a[0] == nil || a[1] == nil:
		return a[0], nil
	case integer(a[2]) < 0 || integer(a[2]) > 1:
		return nil, sqlstate.New(sqlstate.ArraySubscriptError, "array subscript out of range")
	}
	parts := slices.Clone(a[0].(*types.Structured).Parts)
	parts[integer(a[2])] = a[1]
	return &types.Structured{Of: a[0].Family(), Parts: parts}, nil
}
