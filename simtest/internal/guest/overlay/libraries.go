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
