package version

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestNames(t *testing.T) {
	for i, want := range []struct {
		name          string
		release, next int
	}{{"1", 1, 2}, {"1-fence", 2, 2}, {"2", 2, 3}, {"2-fence", 3, 3}} {
		v, err := Parse(want.name)
		if err != nil || v != V1+Version(i) || v.String() != want.name || v.Release() != want.release || v.Next() != OfRelease(want.next) {
			t.Errorf("%s: got %d, release %d, next %s, %v", want.name, v, v.Release(), v.Next(), err)
		}
	}
	for _, name := range []string{"", "0", "-1", "2.0", "fence", "99999999999999999999"} {
		if v, err := Parse(name); err == nil {
			t.Errorf("%q parses as %s", name, v)
		}
	}
}

func TestMarkerSurvivesPowerLoss(t *testing.T) {
	fs := vfs.NewCrashableMem()
	for _, step := range [][2]Version{{V1, V1}, {V2.Fence(), V2.Fence()}, {V2, V2}, {V2.Fence(), V2}} {
		if err := Store(fs, step[0]); err != nil {
			t.Fatal(err)
		}
		fs = fs.CrashClone(vfs.CrashCloneCfg{})
		if got, err := Stored(fs); got != step[1] || err != nil {
			t.Fatalf("after storing %s: got %s, %v, want %s", step[0], got, err, step[1])
		}
	}
}
