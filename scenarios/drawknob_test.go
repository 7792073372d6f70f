package scenarios

import (
	"testing"
	"time"

	"simulacrum/db/server"
)

// Clients of ranges with global reads wait long enough for a commit. Others may be less patient.
func TestStepTimeoutCoversCommitWait(t *testing.T) {
	for name, wantShort := range map[string]bool{"global-reads": false, "registers": true} {
		s, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		s.Faults.Families, s.Knobs.Only = nil, []string{"session.timeout"}
		short := false
		for seed := range uint64(40) {
			r, err := s.Resolve(seed, server.Knobs(), server.Probes())
			if err != nil {
				t.Fatal(err)
			}
			short = short || time.Duration(r.Knob("session.timeout", int64(time.Minute))) < 3*time.Second
		}
		if short != wantShort {
			t.Errorf("%s: some seed drew a time-out below 3 s: %t, want %t", name, short, wantShort)
		}
	}
}
