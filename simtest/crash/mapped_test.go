//go:build !windows

package crash_test

import (
	"errors"
	"syscall"
	"testing"

	"simulacrum/simtest/crash"
)

func TestMappedFile(t *testing.T) {
	work := func(p *crash.Process, j *journal) error {
		data := encode([]byte("entry"))
		if err := errors.Join(j.file.Truncate(int64(len(data))), j.file.Sync()); err != nil {
			return err
		}
		memory, err := syscall.Mmap(int(j.file.Fd()), 0, len(data), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
		copy(memory, data)
		if err == nil && j.bug == "" {
			err = j.file.Sync()
		}
		if err == nil {
			p.Ack("entry")
		}
		return err
	}
	expect(t, "synced", own("", work, hasAcked), ok, "not tested: a kill between two stores")
	expect(t, "not synced", own("no sync", work, hasAcked), "after a power loss", "LOST store to mapped data/log", confirmed)
}
