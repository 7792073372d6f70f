package clients

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
)

// TestClients claims that each program of List runs to its end through the loss of a region, if its nodes survive, and otherwise after it was
// started again; and that the data is right afterwards. CLIENTS=all runs all of them, or those that it names.
func TestClients(t *testing.T) {
	soak.Slow(t)
	wanted := strings.Split(os.Getenv("CLIENTS"), ",")
	testdata, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	for i := range List {
		c := &List[i]
		if !slices.Contains(wanted, "all") && !slices.Contains(wanted, c.Name) && !(wanted[0] == "" && c.Quick) {
			continue // it takes minutes, and runs in the nightly workflow
		}
		t.Run(c.Name, func(t *testing.T) {
			scratch := t.TempDir()
			if c.Build != "" {
				if scratch = os.Getenv("CLIENTS_DIR"); scratch == "" {
					cache, err := os.UserCacheDir()
					if err != nil {
						t.Fatal(err)
					}
					scratch = filepath.Join(cache, "simulacrum-clients")
				}
				scratch = filepath.Join(scratch, c.Name)
			}
			ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
			defer cancel()
			r, err := Run(ctx, c, Options{Scratch: scratch, Testdata: testdata, Dir: t.TempDir(), Seed: 5})
			if missing, ok := errors.AsType[*ErrMissing](err); ok {
				t.Skip(missing)
			}
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("%d restarts where the region was lost; the other program ended with\n%s", r.Restarts, r.Output[max(0, len(r.Output)-1500):])
			for _, v := range r.Result.Verdicts {
				if v.Valid == checker.Violation {
					t.Errorf("%s: %s", v.Check, v.Summary)
				}
			}
		})
	}
}
