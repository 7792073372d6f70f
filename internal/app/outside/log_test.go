package outside

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
)

func drawInput(t *rapid.T) Input {
	in := Input{At: time.Duration(rapid.Int64Range(0, 1e12).Draw(t, "at")), Events: rapid.Uint64().Draw(t, "events"), Kind: Kind(rapid.IntRange(0, int(SetupEnd)).Draw(t, "kind"))}
	if in.Kind <= Taken {
		in.Conn = rapid.Uint64Range(1, 1000).Draw(t, "conn")
	}
	if in.Kind != Open && in.Kind <= Taken {
		in.Answers, in.Since = rapid.Uint64().Draw(t, "answers"), time.Duration(rapid.Int64Range(0, 1e12).Draw(t, "since"))
	}
	switch in.Kind {
	case Clock:
		in.N = rapid.Int64Range(1e15, 4e15).Draw(t, "time")
	case Open:
		in.Node, in.From = "n3", "europe-west"
	case Bytes:
		in.Data = rapid.SliceOfN(rapid.Byte(), 0, 20).Draw(t, "data")
	case Taken:
		in.N = rapid.Int64Range(1, 1<<40).Draw(t, "n")
	case Fault:
		in.Text = "crash region:us-east for 6s"
	}
	return in
}

// TestLinesReadBack claims that every input is read as it was written.
func TestLinesReadBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in := drawInput(t)
		got, err := Parse(in.String())
		if err != nil || !reflect.DeepEqual(got, in) && !(len(in.Data) == 0 && len(got.Data) == 0 && got.String() == in.String()) {
			t.Fatalf("%s is read as %+v, %v", in.String(), got, err)
		}
	})
}

// TestCutOff claims that a log whose writer died in the middle of a line is read up to there, and that a foreign file is refused with its line.
func TestCutOff(t *testing.T) {
	name := filepath.Join(t.TempDir(), "outside.log")
	l, err := Create(name)
	if err == nil {
		err = l.Add([]Input{{At: time.Second, Events: 1, Conn: 1, Kind: Open, Node: "n1", From: "us-east"}, {At: 2 * time.Second, Events: 7, Kind: End}})
	}
	if err == nil {
		err = l.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(name)
	for cut := len(header) + 1; cut <= len(text); cut++ {
		all, err := read(strings.NewReader(string(text[:cut])), name)
		if want := strings.Count(string(text[:cut]), "\n") - 1; err != nil || len(all) != want {
			t.Fatalf("of %q %d inputs are read, want %d: %v", text[:cut], len(all), want, err)
		}
	}
	for _, wrong := range []string{"", "hello\n", header + "\nT+5s 3 c1 close\n", header + "\nT+5s #3 end\nT+4s #3 end\n"} {
		if _, err := read(strings.NewReader(wrong), "x.log"); err == nil || !strings.HasPrefix(err.Error(), "x.log") {
			t.Errorf("%q: %v", wrong, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`T+17.226375406s #17338 c4 14+1.093ms "Q\x00"`)
	f.Add("T+1s #3 fault crash n1 for 2s")
	f.Fuzz(func(t *testing.T, line string) {
		if in, err := Parse(line); err == nil {
			if again, err := Parse(in.String()); err != nil || again.String() != in.String() {
				t.Fatalf("%q prints as %q, which is read as %q, %v", line, in.String(), again.String(), err)
			}
		}
	})
}
