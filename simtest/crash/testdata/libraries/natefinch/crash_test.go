package natefinch_test

import (
	"bytes"
	"testing"

	"github.com/natefinch/atomic"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	write := func(path string, content []byte) error { return atomic.WriteFile(path, bytes.NewReader(content)) }
	crash.CheckFile(t, libraries.Options(), crash.File{Write: write, MayRevert: true})
}
