package version

import (
	"errors"
	"fmt"
	iofs "io/fs"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A disk records each version that it has reached in the name of an empty file. A name cannot be
// torn and needs no key, so a node can check it before opening the engine, which writes.
const markerPrefix = "VERSION-"

// Stored returns the highest version that a disk records. Version 1 has no marker.
func Stored(fs vfs.FS) (Version, error) {
	names, err := fs.List(".")
	if errors.Is(err, iofs.ErrNotExist) { // vfs.MemFS lists its root only by the empty name
		names, err = fs.List("")
	}
	if err != nil {
		return 0, fmt.Errorf("reading the cluster version: %w", err)
	}
	stored := V1
	for _, name := range names {
		if text, ok := strings.CutPrefix(name, markerPrefix); ok {
			v, err := Parse(text)
			if err != nil {
				return 0, fmt.Errorf("the file %s: %w", name, err)
			}
			stored = max(stored, v)
		}
	}
	return stored, nil
}

// Store records a version durably. It may be repeated.
func Store(fs vfs.FS, v Version) error {
	if v == V1 {
		return nil
	}
	// Create would remove an existing marker first, which a power loss could make permanent.
	f, err := fs.OpenReadWrite(markerPrefix+v.String(), vfs.WriteCategoryUnspecified)
	if err == nil {
		err = f.Close()
	}
	if err == nil {
		err = syncRoot(fs)
	}
	if err != nil {
		return fmt.Errorf("storing cluster version %s: %w", v, err)
	}
	return nil
}

func syncRoot(fs vfs.FS) error {
	dir, err := fs.OpenDir(".")
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// UnsupportedError reports a store or cluster whose version is outside the range of the build.
type UnsupportedError struct{ Version, Newest Version }

// Error implements error.
func (e *UnsupportedError) Error() string {
	return fmt.Sprintf("cluster version %s is outside the versions %s to %s of this build", e.Version, Oldest, e.Newest)
}

// Check returns an *UnsupportedError unless a build whose newest version is newest supports v.
func Check(v, newest Version) error {
	if v < Oldest || v > newest {
		return &UnsupportedError{v, newest}
	}
	return nil
}
