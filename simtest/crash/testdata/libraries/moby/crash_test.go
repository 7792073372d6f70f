package moby_test

import (
	"testing"

	"github.com/moby/sys/atomicwriter"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	write := func(path string, content []byte) error { return atomicwriter.WriteFile(path, content, 0o644) }
	crash.CheckFile(t, libraries.Options(), crash.File{Write: write, MayRevert: true})
}
