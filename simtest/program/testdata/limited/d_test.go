package limited

import (
	"testing"
	"time"

	"simulacrum/simtest/program/testdata/portable/sum"
	"simulacrum/simtest/program/testdata/portable/usage"
)

func TestBlameStack(*testing.T) { sum.Of(nil) }

func TestBlameResult(t *testing.T) {
	if err := usage.Read(); err != nil {
		t.Fatal(err)
	}
}

func TestBlameNone(t *testing.T) {
	usage.Read()
	time.Sleep(2 * time.Second)
	sum.Of([]byte{1})
	t.Fatal("a bug")
}
