package verdicts

import (
	"os"
	"runtime"
	"testing"
)

var slow = os.Getenv("SLOW_TESTS") != ""

func needs(t *testing.T, kind string) {
	if os.Getenv(kind+"_TESTS") == "" {
		t.Skip()
	}
}

func TestGatedByHelper(t *testing.T) {
	needs(t, "SLOW")
	t.Error("ran in", os.Getenv("HOME"))
}

func TestGatedByInitializer(t *testing.T) {
	if !slow {
		t.Skip()
	}
}

func TestGatedEverywhere(t *testing.T) { needs(t, "NO_SUCH") }

const isWasm = runtime.GOARCH == "wasm"

func needsRealMachine(t *testing.T) {
	if !isWasm {
		return
	}
	t.SkipNow()
}

func TestGatedByProcessor(t *testing.T) { needsRealMachine(t) }

func TestGatedBySystem(t *testing.T) {
	switch system := runtime.GOOS; system {
	case "linux", "darwin", "windows":
	default:
		t.Skip()
	}
}

func TestGatedByOtherSystem(t *testing.T) {
	if runtime.GOOS != "plan9" {
		t.Skip()
	}
}

func TestGatedBySeed(t *testing.T) {
	if runtime.NumCPU() < 4 {
		t.Skip()
	}
}
