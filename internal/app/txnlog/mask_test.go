package txnlog

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
)

// TestMaskGenerated checks that the shortcut never skips a match.
func TestMaskGenerated(t *testing.T) {
	parts := rapid.SampledFrom([]string{"-", "7", "e-05,", "x", "2026-12-30 23:59:01.5", "2026-12-30T", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"})
	rapid.Check(t, func(t *rapid.T) {
		value := strings.Join(rapid.SliceOfN(parts, 0, 4).Draw(t, "parts"), "")
		if got, want := maskGenerated(value), generatedValue.ReplaceAllString(value, "?"); got != want {
			t.Errorf("%q: got %q, want %q", value, got, want)
		}
	})
}

func BenchmarkMaskVector(b *testing.B) {
	vector := strings.Repeat("-0.123456789,1.5e-05,", 1000)
	for b.Loop() {
		maskGenerated(vector)
	}
}
