package build

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"simulacrum/internal/host/filecache"
)

// link runs go build or go test -c, and sets c.binary.
//
// The go command does not cache binaries, but it skips the linker if the output file has the right
// build ID. So it finds the package's last binary there, and decides itself whether that is current.
func (c *compilation) link(command []string) error {
	// Without test files the go command writes nothing. Then mainPackage lacks the suffix ".test",
	// so that the binary of deleted tests is not found.
	key := sha256.Sum256(fmt.Appendln(nil, c.mainPackage, c.tags, command))
	cache, name := filecache.Dir(filepath.Join(cacheDir(), "linked")), fmt.Sprintf("%x.wasm", key[:8])
	binary := filepath.Join(c.scratch, "linked.wasm")
	os.Remove(binary)
	last := cache.Get(name)
	if last != nil && os.WriteFile(binary, last, 0o666) != nil {
		os.Remove(binary)
	}
	if _, err := c.run(slices.Concat(command, []string{"-o", binary}, c.args, []string{c.target})...); err != nil {
		return err
	}
	var err error
	c.binary, err = os.ReadFile(binary)
	switch {
	case os.IsNotExist(err):
	case err != nil:
		return err
	case !bytes.Equal(c.binary, last):
		cache.Put(name, c.binary)
	}
	return nil
}

// wasmMagic begins each WebAssembly module.
const wasmMagic = "\x00asm"

// writeProgram writes the linked binary to a file. Like go build, it does not overwrite a file that
// is not a program.
func (c *compilation) writeProgram(file string) error {
	if c.binary == nil {
		return ErrNoTests
	}
	if !bytes.HasPrefix(c.binary, []byte(wasmMagic)) { // an archive
		return fmt.Errorf("%s is not a program: name a package main, such as ./cmd/server", c.target)
	}
	if holdsOtherData(file) {
		return fmt.Errorf("%s exists and is not a WebAssembly module: remove it, or choose another output file", file)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
		return err
	}
	return os.WriteFile(file, c.binary, 0o777)
}

// holdsOtherData reports whether a file has content that is not a WebAssembly module.
func holdsOtherData(file string) bool {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return false
	}
	content, _ := os.ReadFile(file)
	return !bytes.HasPrefix(content, []byte(wasmMagic))
}

// cacheDir returns the folder for what builds share.
func cacheDir() string {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	return filepath.Join(cache, "simulacrum", "build")
}
