package overlay

import (
	"bytes"
	"strings"
)

const netModule = "golang.org/x/net"

// Fits reports whether the library's files compile with a version of its module. The untagged
// versions of golang.org/x/net have other internals, and keep their stubs, which return errors.
func (l Library) Fits(version string) bool {
	return l.Module != netModule || !strings.HasPrefix(version, "v0.0.0-")
}

// libraryFiles returns the files below lib. Packages ipv4 and ipv6 share one.
func libraryFiles() (map[string][]byte, error) {
	files, err := below("lib")
	files[netModule+"/ipv6/payload_nocmsg.go"] = bytes.Replace(files[netModule+"/ipv4/payload_nocmsg.go"], []byte("ipv4"), []byte("ipv6"), 1)
	return files, err
}

// libraryModules are the modules that have a folder below lib.
func libraryModules() []string {
	return []string{"github.com/bgentry/speakeasy", "github.com/cheggaaa/pb/v3", netModule, "golang.org/x/sys"}
}

// WantsLinux reports whether a package is compiled from its files for Linux although it has some for
// WebAssembly.
//
// Deprecated: that is now the rule for all packages.
func WantsLinux(importPath string) bool { return true }
