package crashtest_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/internal/host/soak"
	"simulacrum/sim/disk"
	"simulacrum/sim/disk/crashtest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func version(n int64) []byte { return bytes.Repeat([]byte{byte('0' + n)}, 1200) }

// replaceFile replaces a file by a rename, and leaves out the sync named by skip.
func replaceFile(t *testing.T, fsys vfs.FS, content []byte, skip string) {
	f, err := fsys.Create("temp", "")
	must(t, err)
	_, err = f.Write(content)
	must(t, err)
	if skip != "file" {
		must(t, f.Sync())
	}
	must(t, f.Close())
	must(t, fsys.Rename("temp", "value"))
	if skip != "directory" {
		dir, err := fsys.OpenDir(".")
		must(t, err)
		must(t, dir.Sync())
		must(t, dir.Close())
	}
}

func verifyFile(image *crashtest.Image) error {
	f, err := image.FS().Open("value")
	if errors.Is(err, fs.ErrNotExist) && image.Acknowledged == 0 {
		return nil
	}
	if err != nil {
		return err
	}
	b, err := io.ReadAll(f)
	if err == nil && !bytes.Equal(b, version(image.Acknowledged)) && !bytes.Equal(b, version(image.Acknowledged+1)) {
		err = errors.New("torn or stale value")
	}
	return err
}

func TestFindsMissingSyncs(t *testing.T) {
	for skip, want := range map[string]string{"": "", "file": "torn or stale", "directory": "no such file"} {
		rec := crashtest.NewRecorder(disk.Config{})
		for n := int64(1); n <= 2; n++ {
			replaceFile(t, rec, version(n), skip)
			rec.Acknowledge(n)
		}
		_, err := rec.Check(1000, verifyFile)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("without the sync of %q: got %v, want %q", skip, err, want)
		}
	}
}

func TestLimitIsAnError(t *testing.T) {
	rec := crashtest.NewRecorder(disk.Config{})
	replaceFile(t, rec, make([]byte, 1), "")
	replaceFile(t, rec, bytes.Repeat([]byte("x"), 64<<10), "")
	n, err := rec.Check(50, func(*crashtest.Image) error { return nil })
	if n != 50 || !errors.Is(err, crashtest.ErrTooManyImages) {
		t.Errorf("%d images, %v", n, err)
	}
}

// A recovery that rewrites the file in place is safe only if the power stays on.
func TestPowerLossDuringRecovery(t *testing.T) {
	rec := crashtest.NewRecorder(disk.Config{})
	replaceFile(t, rec, version(1), "")
	rec.Acknowledge(1)
	_, err := rec.Check(1000, func(image *crashtest.Image) error {
		if image.Acknowledged == 0 {
			return nil
		}
		recovery := image.Recorder()
		f, err := recovery.OpenReadWrite("value", "")
		must(t, err)
		_, err = f.WriteAt(version(2), 0)
		must(t, errors.Join(err, f.Sync()))
		_, err = recovery.Check(1000, verifyFile)
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "torn") {
		t.Errorf("got %v, want a torn value", err)
	}
}

type quiet struct{}

func (quiet) Infof(string, ...any)      {}
func (quiet) Errorf(string, ...any)     {}
func (quiet) Fatalf(f string, a ...any) { panic(fmt.Sprintf(f, a...)) }

func openPebble(fsys vfs.FS) (*pebble.DB, error) {
	return pebble.Open("db", &pebble.Options{FS: fsys, Logger: quiet{}, MemTableSize: 64 << 10,
		DisableAutomaticCompactions: true, DisableTableStats: true})
}

// verifyPebble checks that the store holds a prefix of the writes with all acknowledged ones.
func verifyPebble(image *crashtest.Image) error {
	db, err := openPebble(image.FS())
	if err != nil {
		return err
	}
	defer db.Close()
	it, err := db.NewIter(nil)
	if err != nil {
		return err
	}
	var n int64
	for ok := it.First(); ok; ok = it.Next() {
		if n++; !bytes.Equal(it.Key(), []byte{byte(n)}) || !bytes.Equal(it.Value(), version(n)) {
			return errors.Join(fmt.Errorf("entry %d is wrong", n), it.Close())
		}
	}
	if n < image.Acknowledged {
		return errors.Join(fmt.Errorf("lost write %d", n+1), it.Close())
	}
	return it.Close()
}

// Pebble is the control. It must pass with synced writes, and fail if unsynced ones are acknowledged.
// It also needs an ordered file system: it creates the marker that names a new manifest without
// syncing the directory first, so the marker can survive alone.
func TestPebble(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct {
		sync, ordered bool
		want          string
	}{
		{true, true, ""},
		{false, true, "lost write"},
		{true, false, "could not open manifest file"},
	} {
		rec := crashtest.NewRecorder(disk.Config{Ordered: c.ordered})
		db, err := openPebble(rec)
		must(t, err)
		for n := int64(1); n <= 3; n++ {
			must(t, db.Set([]byte{byte(n)}, version(n), &pebble.WriteOptions{Sync: c.sync}))
			rec.Acknowledge(n)
			if n == 2 {
				must(t, db.Flush())
			}
		}
		must(t, db.Close())
		n, err := rec.Check(5000, verifyPebble)
		t.Logf("%+v: %d images", c, n)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
