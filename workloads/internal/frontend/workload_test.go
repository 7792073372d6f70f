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

func TestChangesSchema(t *testing.T) {
	for text, want := range map[string]bool{"CREATE DATABASE d;": true, "\n grant ALL ON t TO u;": true, "SELECT 'DROP';": false, "-- startup": false} {
		if got := changesSchema(text); got != want {
			t.Errorf("changesSchema(%q) = %t, want %t", text, got, want)
		}
	}
}
