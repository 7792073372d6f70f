package build

import (
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"

	"simulacrum/simtest/internal/guest/overlay"
)

// rules is the source of this package. A version number in its place would be forgotten.
//
//go:embed *.go *.go.txt
var rules embed.FS

// digests holds the results of Digest by environment, since each run of a sweep asks for it.
var digests sync.Map

// Digest returns a hash of what a module depends on besides its Program and its source: the rules of
// this package, the overlay, and the version and settings of the go command.
func Digest() (string, error) {
	environment := strings.Join(os.Environ(), "\x00")
	if known, ok := digests.Load(environment); ok {
		return known.(string), nil
	}
	// Without a go command, the build reports the error.
	settings, _ := (&gocmd{dir: os.TempDir(), host: true}).run("env", "GOVERSION", "GOFLAGS", "GOEXPERIMENT", "GOFIPS140")
	digest, err := digestOf(fmt.Sprintln(settings, os.Getenv("CGO_ENABLED"), os.Getenv("GOWASM")), rules, overlay.Source())
	if err == nil {
		digests.Store(environment, digest)
	}
	return digest, err
}

// digestOf hashes the settings and all files except tests.
func digestOf(settings string, sources ...fs.FS) (string, error) {
	h := sha256.New()
	fmt.Fprintln(h, settings)
	for _, source := range sources {
		err := fs.WalkDir(source, ".", func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(source, name)
			fmt.Fprintf(h, "%s %d\n%s", name, len(text), text)
			return err
		})
		if err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
