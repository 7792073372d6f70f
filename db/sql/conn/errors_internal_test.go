package conn

import (
	"errors"
	"testing"

	"simulacrum/db/kv"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// An error that passes through the planner keeps the code that it has elsewhere.
func TestTranslateErrorOfPlanner(t *testing.T) {
	for _, c := range []struct {
		err  error
		want sqlstate.Code
	}{
		{kv.Errorf(kv.Uncertainty, "a read"), sqlstate.SerializationFailure},
		{env.ErrDeadline, sqlstate.QueryCanceled},
		{errors.New("a bug"), sqlstate.Internal},
	} {
		if got := translate(sqlstate.As(c.err), false); got.Code != c.want {
			t.Errorf("%v: got %s, want %s", c.err, got.Code, c.want)
		}
	}
}
