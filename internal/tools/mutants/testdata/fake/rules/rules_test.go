package rules

import "testing"

func TestSafe(t *testing.T) {
	for _, name := range []string{"one", "two"} {
		t.Run(name, func(t *testing.T) {
			if !Safe(1) || name == "two" && !Safe(2) {
				t.Error("not safe")
			}
		})
	}
}

func TestLive(t *testing.T) {
	if !Live(1) {
		t.Error("not live")
	}
	Sane(1)
}

func TestOld(t *testing.T) {
	if !Old(1) {
		t.Error("broken without any patch")
	}
}
