package scenarios

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode/utf16"
)

const twoRegions = `name = "x"
[[topology.region]]
name = "eu-west-1"
zones = ["a"]
nodes = 2
clients = 1
[[topology.region]]
name = "eu-central-1"
zones = ["a"]
nodes = 1
`

func resolved(t *testing.T, text string) *Resolved {
	t.Helper()
	s, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(max(s.Seed, 1), testKnobs(), testProbes)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Distances of clouds are known to new scenarios. A run that was pinned keeps its own:
// also one that was pinned when they were unknown.
func TestDistancesOfPinnedRuns(t *testing.T) {
	now := resolved(t, twoRegions)
	if got := now.RoundTrips()[0]; got.Assumed || got.Min > 40*time.Millisecond {
		t.Errorf("from Ireland to Frankfurt %+v", got)
	}
	pinned := now.Pin().String()
	if again := resolved(t, pinned); !reflect.DeepEqual(again.RoundTrips(), now.RoundTrips()) {
		t.Errorf("pinned: %+v\n%s", again.RoundTrips(), pinned)
	}
	before, _, _ := strings.Cut(pinned, "[network.round-trips]")
	_, after, _ := strings.Cut(pinned, "[knobs]")
	if old := resolved(t, before+"[knobs]"+after).RoundTrips()[0]; old.Min != 150*time.Millisecond || !old.Assumed {
		t.Errorf("pinned before anything was known of clouds: %+v", old)
	}
}

// What a scenario sets is so, and is not called assumed.
func TestRoundTripsAreSet(t *testing.T) {
	text := strings.ReplaceAll(twoRegions, "eu-central-1", "moon")
	if got := resolved(t, text).RoundTrips()[0]; !got.Assumed {
		t.Errorf("to the moon: %+v", got)
	}
	for _, set := range []string{"[network]\nbetween-regions = \"1.3s\"", "[network.round-trips]\n\"moon|eu-west-1\" = \"1.3s\""} {
		if got := resolved(t, text+set).RoundTrips()[0]; got.Assumed || got.Min != 1300*time.Millisecond {
			t.Errorf("with %s: %+v", set, got)
		}
	}
}

// A short run has a window of faults that fits, unless the file says one.
func TestFaultWindowFits(t *testing.T) {
	for lines, want := range map[string][2]time.Duration{
		"": {5 * time.Second, 40 * time.Second}, "duration = \"12s\"": {time.Second, 8 * time.Second}, "duration = \"45s\"": {5 * time.Second, 40 * time.Second},
		"duration = \"12s\"\nfaults.to = \"9s\"": {5 * time.Second, 9 * time.Second}, "duration = \"12s\"\nfaults.to = \"3s\"": {time.Second, 3 * time.Second},
		"duration = \"12s\"\nfaults.from = \"10s\"": {10 * time.Second, 10 * time.Second},
	} {
		s, err := Parse(strings.Replace(twoRegions, "\n", "\n"+lines+"\n", 1))
		if err != nil || time.Duration(s.Faults.From) != want[0] || time.Duration(s.Faults.To) != want[1] {
			t.Errorf("%q: error %v, %+v", lines, err, s)
		}
	}
}

// Files are read as Windows tools save them.
func TestTextOfWindows(t *testing.T) {
	wide := func(order []int, mark string) string {
		var b []byte
		for _, u := range utf16.Encode([]rune(mark + twoRegions)) {
			two := [2]byte{byte(u), byte(u >> 8)}
			b = append(b, two[order[0]], two[order[1]])
		}
		return string(b)
	}
	want, err := Parse(twoRegions)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "x.toml")
	for name, text := range map[string]string{
		"mark": "\ufeff" + twoRegions, "ends of lines": strings.ReplaceAll(twoRegions, "\n", "\r\n"), "little-endian": wide([]int{0, 1}, "\ufeff"),
		"big-endian": wide([]int{1, 0}, "\ufeff"),
	} {
		if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		if got, err := Load(file); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, %+v", name, err, got)
		}
	}
	if err := os.WriteFile(file, []byte("name = \"x\"\ndoc = \"caf\xe9\"\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(file); err == nil || !strings.Contains(err.Error(), "line 2: the text is neither UTF-8 nor UTF-16") {
		t.Errorf("Latin-1: %v", err)
	}
}
