package limited

import (
	"os"
	"testing"
)

func TestLinuxOnly(t *testing.T) {
	t.Log("here")
	if size := os.Getpagesize(); size != 4096 {
		t.Error(size)
	}
}
