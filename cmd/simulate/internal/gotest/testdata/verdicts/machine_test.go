package verdicts

import (
	"os"
	"runtime"
	"slices"
	"testing"
	"time"
	"weak"
)

func TestProcessors(t *testing.T) {
	t.Log("processors", runtime.NumCPU(), runtime.GOMAXPROCS(5), runtime.GOMAXPROCS(0))
}

func TestAssumesNoCollection(t *testing.T) {
	p := weak.Make(new([100]int))
	for range 100 {
		<-time.After(time.Millisecond)
	}
	if p.Value() == nil {
		t.Error("collected")
	}
}

func TestAssumesSortedNames(t *testing.T) {
	dir, _ := os.Open(".")
	defer dir.Close()
	if names, _ := dir.Readdirnames(0); !slices.IsSorted(names) {
		t.Error("not sorted")
	}
}

func TestNeedsProc(t *testing.T) {
	if _, err := os.ReadDir("/proc/self/fd"); err != nil {
		t.Fatal(err)
	}
}
