package crashtest

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/sim"
	"simulacrum/sim/disk"
)

// Recorder is a file system that keeps a copy of its state after every call that changes it. It is
// safe for concurrent use.
type Recorder struct {
	mu        sync.Mutex
	sim       *sim.Sim // never runs; disks need one for their random streams
	disk      *disk.Disk
	fs        vfs.FS
	recording bool
	points    []point
}

// point is the state between two calls.
type point struct {
	call         string // the one before it
	disk         *disk.Disk
	acknowledged int64
}

// NewRecorder returns a recorder on an empty disk. Set cfg.Ordered for code that relies on the sync
// of a file to make its name durable too.
func NewRecorder(cfg disk.Config) *Recorder {
	return newRecorder(disk.New(sim.New(sim.Config{}), "disk", cfg), true, 0)
}

// newRecorder returns a recorder on a copy of a disk. Each has its own simulation, because its
// mutex guards that too.
func newRecorder(from *disk.Disk, recording bool, acknowledged int64) *Recorder {
	r := &Recorder{sim: sim.New(sim.Config{}), recording: recording}
	r.disk = from.Clone(r.sim, "disk")
	r.fs = r.disk.Mount(nil)
	if recording {
		r.points = []point{{"the start", r.disk.Clone(r.sim, "disk"), acknowledged}}
	}
	return r
}

// Acknowledge records that the code under test has promised durability up to n, a number that the
// caller defines and that only grows. Images from now on report it in Image.Acknowledged.
func (r *Recorder) Acknowledge(n int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.points) > 0 {
		last := &r.points[len(r.points)-1]
		last.acknowledged = max(last.acknowledged, n)
	}
}

// change runs a call that may change the disk, and records the state after it.
func (r *Recorder) change(op, name string, call func() error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	err := call()
	if r.recording {
		acknowledged := r.points[len(r.points)-1].acknowledged
		r.points = append(r.points, point{op + " " + name, r.disk.Clone(r.sim, "disk"), acknowledged})
	}
	return err
}

// Image is one state that a power loss could leave.
type Image struct {
	Point        int    // number of calls that changed the disk before the power loss
	After        string // the last of them, such as "sync data/000002.log"
	Acknowledged int64  // the greatest number passed to Acknowledge before the power loss
	disk         *disk.Disk
}

// FS returns a new file system in the state of the image. It is safe for concurrent use.
func (i *Image) FS() vfs.FS { return newRecorder(i.disk, false, 0) }

// Recorder returns a new recorder in the state of the image, to check power losses during recovery.
func (i *Image) Recorder() *Recorder { return newRecorder(i.disk, true, i.Acknowledged) }

// String describes the point and lists the files.
func (i *Image) String() string {
	return fmt.Sprintf("power loss after call %d (%s), with %d acknowledged: %v", i.Point, i.After, i.Acknowledged, i.disk)
}

// ErrTooManyImages is returned by Check for a history that it could not check completely.
var ErrTooManyImages = errors.New("too many crash images")

// Check calls verify for every image of every point recorded so far, and returns the number of
// calls. An image that several points share is verified again only if more was acknowledged. Check
// stops at the first error, which it returns with a description of the image. It returns
// ErrTooManyImages rather than make more than limit calls.
func (r *Recorder) Check(limit int, verify func(*Image) error) (checked int, err error) {
	r.mu.Lock()
	points := slices.Clone(r.points)
	r.mu.Unlock()
	s := sim.New(sim.Config{})
	verified := map[[sha256.Size]byte]int64{}
	for n, p := range points {
		for d := range p.disk.CrashImages(s) {
			digest := d.Digest()
			if acknowledged, ok := verified[digest]; ok && acknowledged == p.acknowledged {
				continue
			}
			if checked >= limit {
				return checked, fmt.Errorf("crashtest: %w: more than %d by call %d of %d (%s); write less between syncs, or raise the limit",
					ErrTooManyImages, limit, n, len(points)-1, p.call)
			}
			verified[digest] = p.acknowledged
			checked++
			image := &Image{Point: n, After: p.call, Acknowledged: p.acknowledged, disk: d}
			if err := verify(image); err != nil {
				return checked, fmt.Errorf("crashtest: %w\n%v", err, image)
			}
		}
	}
	return checked, nil
}
