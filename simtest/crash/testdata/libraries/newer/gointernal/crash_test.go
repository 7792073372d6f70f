package gointernal_test

import (
	"testing"

	"github.com/rogpeppe/go-internal/renameio"

	"libraries"
	"simulacrum/simtest/crash"
)

func TestCrash(t *testing.T) {
	write := func(path string, content []byte) error { return renameio.WriteFile(path, content) }
	crash.CheckFile(t, libraries.Options(), crash.File{Write: write, MayRevert: true})
}
