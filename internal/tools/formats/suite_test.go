package formats

import (
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/db/codec"
)

type record struct {
	A, B    int64
	X, Y, Z bool
	Later   int64
}

// recordSamples returns samples of a codec that writes the fields chosen by layout.
func recordSamples(layout func(*record) ([]*int64, []*bool)) func(*Suite) {
	return func(s *Suite) {
		Check(s, "record", func(r *record, b []byte) []byte {
			numbers, flags := layout(r)
			for _, n := range numbers {
				b = codec.AppendVarint(b, *n)
			}
			for _, f := range flags {
				b = codec.AppendBool(b, *f)
			}
			return b
		}, FromReader(func(in *codec.Reader) (r record) {
			numbers, flags := layout(&r)
			for _, n := range numbers {
				*n = in.Varint()
			}
			for _, f := range flags {
				*f = in.Bool()
			}
			return r
		}))
	}
}

func TestChangesNeedGateAndSamples(t *testing.T) {
	original := recordSamples(func(r *record) ([]*int64, []*bool) { return []*int64{&r.A, &r.B}, []*bool{&r.X, &r.Y, &r.Z} })
	swappedNumbers := recordSamples(func(r *record) ([]*int64, []*bool) { return []*int64{&r.B, &r.A}, []*bool{&r.X, &r.Y, &r.Z} })
	swappedFlags := recordSamples(func(r *record) ([]*int64, []*bool) { return []*int64{&r.A, &r.B}, []*bool{&r.Z, &r.Y, &r.X} })
	extended := recordSamples(func(r *record) ([]*int64, []*bool) { return []*int64{&r.A, &r.B, &r.Later}, []*bool{&r.X, &r.Y, &r.Z} })
	gated := func(s *Suite) { []func(*Suite){original, extended}[s.Version.Release()-1](s) }
	withoutField := func(samples func(*Suite)) func(*Suite) {
		return func(s *Suite) { s.Skip("formats.record", "Later"); samples(s) }
	}
	pin := func(items ...string) func(*Suite) { return func(s *Suite) { s.Pin("list", items...) } }

	dir, version1 := t.TempDir(), map[string]map[string]string{}
	for _, step := range []struct {
		name, file string
		newest     int
		add        bool
		samples    func(*Suite)
		want       string
	}{
		{"no samples", "a", 1, false, withoutField(original), "has no sample"},
		{"record version 1", "a", 1, true, withoutField(original), ""},
		{"unchanged in version 2", "a", 2, false, withoutField(original), ""},
		{"swapped numbers", "a", 1, true, withoutField(swappedNumbers), "record.A is 302, want 301"},
		{"swapped flags", "a", 2, true, withoutField(swappedFlags), "record.X is false, want true"},
		{"removed sample", "a", 2, true, func(*Suite) {}, "does not produce it"},
		{"field that is not encoded", "a", 2, true, original, "record.Later is 0"},
		{"field without a gate", "a", 2, true, extended, `version 1: "record" has changed`},
		{"field without a sample", "a", 2, false, gated, `version 2: "struct formats.record" has changed`},
		{"record version 2", "a", 2, true, gated, ""},
		{"both versions", "a", 2, false, gated, ""},
		{"record a list", "b", 1, true, pin("1"), ""},
		{"changed item", "b", 2, true, pin("10"), "has changed"},
		{"new item without a sample", "b", 2, false, pin("1", "2"), "has changed"},
		{"record the new item", "b", 2, true, pin("1", "2"), ""},
	} {
		got := strings.Join(Must(run(dir, step.file, step.newest, step.add, step.samples)), "\n")
		if !strings.Contains(got, step.want) || (got == "") != (step.want == "") {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
		lines := Must(ReadFile(filepath.Join(dir, "v1", step.file+".txt")))
		if before := version1[step.file]; len(before) > 0 && !maps.Equal(before, lines) {
			t.Errorf("%s changed the samples of version 1", step.name)
		}
		version1[step.file] = lines
	}
}
