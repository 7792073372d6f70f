package builtins

import (
	"strings"

	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/types"
)

// workOf returns the estimate of a function's work for scalar.Pacer, or nil if it takes constant or
// logarithmic time. A function needs a case here only if the sizes of its arguments mislead.
func workOf(name string, params []*types.Type) func([]types.Datum) int64 {
	switch name {
	case "array_length", "array_lower", "array_upper", "array_ndims", "cardinality", "octet_length", "get_byte", "get_bit",
		"jsonb_array_length", "jsonb_typeof", "unnest":
		return nil
	case "->":
		if params[0] == types.JSONType {
			return nil
		}
	case "repeat":
		return func(a []types.Datum) int64 {
			return workBySize(a) + min(int64(len(types.TextOf(a[0])))*boundedCount(a[1]), types.MaxValueSize)
		}
	case "lpad", "rpad":
		return func(a []types.Datum) int64 { return workBySize(a) + boundedCount(a[1]) }
	case "array_fill":
		return workOfFill
	case "crypt", "factorial", "pgp_sym_encrypt", "pgp_sym_encrypt_bytea", "pgp_sym_decrypt", "pgp_sym_decrypt_bytea":
		return func(a []types.Datum) int64 { return workBySize(a) + scalar.WorkSlice } // an argument gives the rounds
	case "exp", "ln", "log", "log10", "pow", "power", "^", "sqrt", "cbrt":
		if params[0].Family == types.DecimalFamily {
			return weighted(1024)
		}
	case "@@":
		return weighted(textSearchWeight)
	}
	if strings.Contains(name, "to_ts") || strings.HasPrefix(name, "ts_") {
		return weighted(textSearchWeight)
	}
	return workBySize
}

// textSearchWeight is how much slower stemming is than what other functions do with a byte.
const textSearchWeight = 32

func weighted(factor int64) func([]types.Datum) int64 {
	return func(a []types.Datum) int64 { return factor * workBySize(a) }
}

// workBySize returns the size of the arguments. Many functions compare each part of one with each part
// of another, so two arguments of some kilobytes make a long call, too.
func workBySize(args []types.Datum) (work int64) {
	const pairsPerByte = 64
	var pairs int64
	for _, d := range args {
		size := types.Memory(d)
		pairs += work * size
		work += size
	}
	return work + min(pairs/pairsPerByte, scalar.WorkSlice)
}

// boundedCount returns an integer argument that gives a length, or 0 if the call will refuse it at once.
func boundedCount(d types.Datum) int64 {
	if n, _ := d.(types.Int); n > 0 && n <= types.MaxValueSize {
		return int64(n)
	}
	return 0
}

func workOfFill(a []types.Datum) int64 {
	work := int64(16)
	if lengths, ok := a[1].(*types.Array); ok {
		for _, n := range lengths.Items {
			work = min(work*boundedCount(n), types.MaxValueSize)
		}
	}
	return workBySize(a) + work
}

// comparisonWork is the work of comparing two small values.
const comparisonWork = 16

// pacedStart returns the start of a set function that is paced by the size of its arguments.
func pacedStart(start func(*scalar.Context, []types.Datum) (rows, error)) func(*scalar.Context, []types.Datum) (rows, error) {
	return func(c *scalar.Context, a []types.Datum) (rows, error) {
		return scalar.Compute(c, workBySize(a), a, start)
	}
}
