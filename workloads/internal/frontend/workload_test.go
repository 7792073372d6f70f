package frontend

import (
	"testing"
	"time"
)

func TestFirstOperationLastsBeyondLogin(t *testing.T) {
	for i, want := range []bool{false, false, true} {
		if got := endsOperation(i+1, time.Minute); got != want {
			t.Errorf("endsOperation(%d, 1m) = %t, want %t", i+1, got, want)
		}
	}
}
