package pgbench

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
)

// evaluator evaluates expressions for one client.
type evaluator struct {
	variables map[string]value
	random    generator
	debug     func(value)
}

func (ev *evaluator) eval(e *expr) (value, error) {
	switch e.op {
	case "":
		return ev.leaf(e)
	case "and", "or":
		return ev.logical(e)
	case "case":
		return ev.choose(e.args)
	}
	args := make([]value, len(e.args))
	for i, arg := range e.args {
		var err error
		if args[i], err = ev.eval(arg); err != nil {
			return value{}, err
		}
	}
	switch {
	case e.op == "is":
		return boolValue(args[0] == args[1]), nil
	case e.op == "debug":
		ev.debug(args[0])
		return args[0], nil
	case slices.Contains(args, value{}):
		return value{}, nil
	}
	return ev.call(e.op, args)
}

func (ev *evaluator) leaf(e *expr) (value, error) {
	if e.variable == "" {
		return e.constant, nil
	}
	stored, ok := ev.variables[e.variable]
	if !ok {
		return value{}, fmt.Errorf("undefined variable %q", e.variable)
	}
	v, ok := stored.typed()
	if !ok {
		return value{}, fmt.Errorf("the variable %q is %q, which is not a number or boolean", e.variable, stored)
	}
	return v, nil
}

// logical evaluates AND or OR lazily. Unlike in SQL, the result is NULL if the first operand is.
func (ev *evaluator) logical(e *expr) (v value, err error) {
	for _, arg := range e.args {
		if v, err = ev.eval(arg); err != nil || v.kind == kindNull {
			return v, err
		}
		if b, err := v.toBool(); err != nil || b == (e.op == "or") {
			return v, err
		}
	}
	return v, nil
}

func (ev *evaluator) choose(args []*expr) (value, error) {
	for ; len(args) > 1; args = args[2:] {
		condition, err := ev.eval(args[0])
		if err != nil {
			return value{}, err
		}
		if condition.isTrue() {
			return ev.eval(args[1])
		}
	}
	return ev.eval(args[0])
}

// call applies an operator or function to arguments that are not NULL.
func (ev *evaluator) call(op string, args []value) (value, error) {
	useDouble := slices.ContainsFunc(args, func(v value) bool { return v.kind == kindDouble })
	switch op {
	case "not":
		b, err := args[0].toBool()
		return boolValue(!b), err
	case "random", "random_exponential", "random_gaussian", "random_zipfian":
		n, err := ev.draw(op, args)
		return intValue(n), err
	case "double", "exp", "ln", "pi", "pow", "power", "sqrt":
		useDouble = true
	case "%", "mod", "|", "#", "&", "<<", ">>", "int", "hash", "hash_fnv1a", "hash_murmur2", "permute":
		useDouble = false
	}
	if useDouble {
		x, err := convert(args, value.toDouble)
		if err != nil {
			return value{}, err
		}
		return callDouble(op, x), nil
	}
	x, err := convert(args, value.toInt)
	if err != nil {
		return value{}, err
	}
	if precedence(op) == precCompare {
		return boolValue(compare(op, x[0], x[1])), nil
	}
	n, err := callInt(op, x)
	return intValue(n), err
}

func convert[T any](args []value, to func(value) (T, error)) (out []T, err error) {
	out = make([]T, len(args))
	for i, v := range args {
		if out[i], err = to(v); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func compare[T cmp.Ordered](op string, a, b T) bool {
	switch op {
	case "=":
		return a == b
	case "<":
		return a < b
	case "<=":
		return a <= b
	case ">":
		return a > b
	case ">=":
		return a >= b
	}
	return a != b
}

func callDouble(op string, x []float64) value {
	var f float64
	switch op {
	case "+":
		f = x[0] + x[1]
	case "-":
		f = x[0] - x[1]
	case "*":
		f = x[0] * x[1]
	case "/":
		f = x[0] / x[1]
	case "abs":
		f = math.Abs(x[0])
	case "double":
		f = x[0]
	case "exp":
		f = exp(x[0])
	case "greatest":
		f = slices.Max(x)
	case "least":
		f = slices.Min(x)
	case "ln":
		f = ln(x[0])
	case "pi":
		f = math.Pi
	case "pow", "power":
		f = pow(x[0], x[1])
	case "sqrt":
		f = math.Sqrt(x[0])
	default:
		return boolValue(compare(op, x[0], x[1]))
	}
	return doubleValue(f)
}

func callInt(op string, x []int64) (int64, error) {
	switch op {
	case "|":
		return x[0] | x[1], nil
	case "#":
		return x[0] ^ x[1], nil
	case "&":
		return x[0] & x[1], nil
	case "<<":
		return x[0] << (x[1] & 63), nil
	case ">>":
		return x[0] >> (x[1] & 63), nil
	case "abs":
		return max(x[0], -x[0]), nil
	case "int":
		return x[0], nil
	case "greatest":
		return slices.Max(x), nil
	case "least":
		return slices.Min(x), nil
	case "hash", "hash_murmur2":
		return int64(hashMurmur2(uint64(x[0]), uint64(x[1]))), nil
	case "hash_fnv1a":
		return int64(hashFNV1a(uint64(x[0]), uint64(x[1]))), nil
	case "permute":
		if x[1] <= 0 {
			return 0, errors.New("the size of permute must be greater than zero")
		}
		return int64(permute(uint64(x[0]), uint64(x[1]), uint64(x[2]))), nil
	}
	return arithmetic(op, x[0], x[1])
}

// arithmetic applies +, -, *, / or %, and fails on overflow.
func arithmetic(op string, a, b int64) (int64, error) {
	x, y := big.NewInt(a), big.NewInt(b)
	switch {
	case op == "+":
		x.Add(x, y)
	case op == "-":
		x.Sub(x, y)
	case op == "*":
		x.Mul(x, y)
	case b == 0:
		return 0, errors.New("division by zero")
	case op == "/":
		x.Quo(x, y)
	default:
		x.Rem(x, y)
	}
	if !x.IsInt64() {
		return 0, fmt.Errorf("%d %s %d is out of range for bigint", a, op, b)
	}
	return x.Int64(), nil
}

// draw evaluates one of the random functions.
func (ev *evaluator) draw(op string, args []value) (int64, error) {
	bounds, err := convert(args[:2], value.toInt)
	if err != nil {
		return 0, err
	}
	low, n := bounds[0], bounds[1]-bounds[0]+1
	switch {
	case low > bounds[1]:
		return 0, fmt.Errorf("the range %d to %d of %s is empty", low, bounds[1], op)
	case n <= 0:
		return 0, fmt.Errorf("the range of %s is too large", op)
	case op == "random":
		return low + int64(ev.random.upTo(uint64(n-1))), nil
	}
	p, err := args[2].toDouble()
	switch {
	case err != nil:
		return 0, err
	case op == "random_exponential" && p > 0:
		return low + ev.random.exponential(n, p), nil
	case op == "random_gaussian" && p >= 2:
		return low + ev.random.gaussian(n, p), nil
	case op == "random_zipfian" && p >= 1.001 && p <= 1000:
		return low + ev.random.zipfian(n, p), nil
	}
	return 0, fmt.Errorf("invalid parameter %g for %s: exponential needs more than 0, gaussian at least 2, and zipfian 1.001 to 1000", p, op)
}
