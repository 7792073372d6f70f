// Package overlay changes Go's standard library, and a few others, so that an ordinary program can run as a guest: its
// connections go through the simulated network, the seed schedules its goroutines, it receives signals, and a
// sync has one goroutine wait.
//
//	std    files that are added to packages of the standard library
//	edits  places in its own files that are changed, found by their text
//	race   files for builds with the race detector; compiler has those of their compiler
//	lib    files that are added to copies of libraries which know nothing of WebAssembly
//
// Logging and coverage counters must not move a schedule. So each goroutine draws its choices from a
// stream of its own, which its parent seeds, and nothing is drawn for output, allocations or garbage
// collection. No choice depends on an address, a line number or the size of a frame.
//
// A new version of Go may move the text of an edit: then Standard says which, and the version that it was written for.
package overlay

import (
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sort"
	"strings"
)

//go:embed std lib race compiler
var added embed.FS

// WrittenFor is the version of Go in which all edits were looked at.
const WrittenFor = "go1.26"

// edit replaces a text in a file of the standard library. It must occur once, except for mapWrite
// and allocation.
type edit struct{ file, old, new string }

func edits() []edit {
	return slices.Concat(systemEdits(), schedulerEdits(), signalEdits(), []edit{
		{"net/net_fake.go", "\tif raddr != nil && ctrlCtxFn != nil {\n\t\treturn nil, os.NewSyscallError(\"socket\", syscall.ENOTSUP)\n\t}\n",
			"\tif family != syscall.AF_UNIX {\n\t\treturn simSocket(ctx, net, family, sotype, ipv6only, laddr, raddr, ctrlCtxFn)\n\t}\n" +
				"\tif err := simUnixNames(laddr, raddr); err != nil {\n\t\treturn nil, err\n\t}\n"},
		{"net/fd_fake.go", "\t\tnetfd.Close()\n\t\treturn nil, err\n\t}\n", "\t\tnetfd.Close()\n\t\treturn nil, err\n\t}\n\tsimNames(netfd)\n"},
		{"net/sockopt_fake.go", "func setKeepAlive(fd *netFD, keepalive bool) error {\n\treturn syscall.ENOPROTOOPT", "func setKeepAlive(fd *netFD, keepalive bool) error {\n\treturn nil"},
		{"net/tcpsockopt_stub.go", "func setNoDelay(fd *netFD, noDelay bool) error {\n\treturn syscall.ENOPROTOOPT", "func setNoDelay(fd *netFD, noDelay bool) error {\n\treturn nil"},
		{"net/tcpsockopt_stub.go", "func setKeepAliveIdle(fd *netFD, d time.Duration) error {\n\treturn syscall.ENOPROTOOPT", "func setKeepAliveIdle(fd *netFD, d time.Duration) error {\n\treturn nil"},
		{"net/tcpsockopt_stub.go", "func setKeepAliveInterval(fd *netFD, d time.Duration) error {\n\treturn syscall.ENOPROTOOPT", "func setKeepAliveInterval(fd *netFD, d time.Duration) error {\n\treturn nil"},
		// The simulator learns of a handler's panic from standard error, wherever the server logs it.
		{"net/http/server.go", "\t\t\tc.server.logf(\"http: panic serving", "\t\t\tsimHandlerPanic(c.server, c.remoteAddr, err, buf)\n\t\t\tc.server.logf(\"http: panic serving"},
		{"net/http/h2_bundle.go", "\t\t\t\tsc.logf(\"http2: panic serving", "\t\t\t\tsimHandlerPanic(sc.hs, sc.remoteAddrStr, e, buf)\n\t\t\t\tsc.logf(\"http2: panic serving"},
		{"internal/poll/fd_fsync_posix.go", "\treturn ignoringEINTR(func() error {\n\t\treturn syscall.Fsync(fd.Sysfd)\n\t})\n", "\t_ = syscall.Fsync\n\treturn simSync(fd.Sysfd)\n"},
		// The host reads the coverage counters, so the program writes no files and no warning about them.
		after("runtime/covermeta.go", "\tid := rtcov.AddMeta(p, dlen, hash, pkgpath, pkgid, cmode, cgran)\n", "\tsimCover(p, dlen)\n"),
		after("internal/coverage/cfile/hooks.go", "func InitHook(istest bool) {\n", "\tif !istest {\n\t\treturn\n\t}\n"),
	})
}

// Standard returns the changed and added files of the standard library, by their names below
// GOROOT/src. read returns an original file, and version is that of the library.
func Standard(version string, read func(name string) ([]byte, error)) (map[string][]byte, error) {
	files, err := below("std")
	if err == nil {
		files["syscall/sim_errors_wasip1.go"], err = errorTexts(read)
	}
	if err != nil {
		return nil, err
	}
	maps.Copy(files, hookFiles())
	return apply(edits(), files, version, read)
}

// apply makes the edits in files, to which it adds those that it has to read.
func apply(edits []edit, files map[string][]byte, version string, read func(name string) ([]byte, error)) (_ map[string][]byte, err error) {
	for _, e := range edits {
		text, edited := files[e.file]
		if !edited {
			if text, err = read(e.file); err != nil {
				return nil, misfit(version, e.file, err.Error())
			}
		}
		if n := strings.Count(string(text), e.old); n == 0 || n > 1 && e.old != mapWrite && e.old != allocation {
			first, _, _ := strings.Cut(strings.TrimSpace(e.old), "\n")
			return nil, misfit(version, e.file, fmt.Sprintf("what begins with %q stands there %d times, not once", first, n))
		}
		files[e.file] = []byte(strings.ReplaceAll(string(text), e.old, e.new))
	}
	return files, nil
}

func misfit(version, file, what string) error {
	return fmt.Errorf("the standard library of %s is not the one that programs are adapted from (%s.x): %s: %s; build with GOTOOLCHAIN=%s.0, or adapt edits in sim/guest/overlay", version, WrittenFor, file, what, WrittenFor)
}

// Library is a module that needs files of its own to compile for WebAssembly.
type Library struct {
	Module string
	Files  map[string][]byte // by name below the module
}

// Libraries returns all known libraries, sorted by name.
func Libraries() ([]Library, error) {
	files, err := libraryFiles()
	if err != nil {
		return nil, err
	}
	var all []Library
	for _, module := range libraryModules() {
		l := Library{Module: module, Files: map[string][]byte{}}
		for name, text := range files { //determinism:ok one map is made of another
			if rest, ok := strings.CutPrefix(name, module+"/"); ok {
				l.Files[rest] = text
			}
		}
		all = append(all, l)
	}
	sort.Slice(all, func(i, j int) bool { return all[i].Module < all[j].Module })
	return all, nil
}

// below are the embedded files of a folder.
func below(dir string) (map[string][]byte, error) {
	files := map[string][]byte{}
	err := fs.WalkDir(added, dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := added.ReadFile(name)
		files[strings.TrimSuffix(strings.TrimPrefix(name, dir+"/"), ".txt")] = text
		return err
	})
	return files, err
}

// Digest returns a hash of all changes that this package makes to programs.
func Digest() (string, error) {
	h := sha256.New()
	for _, e := range append(edits(), raceEdits()...) {
		fmt.Fprintln(h, e.file, e.old, e.new)
	}
	fmt.Fprintln(h, hookFiles()) // package fmt sorts the keys
	for _, dir := range []string{"race", "std", "lib"} {
		files, err := below(dir)
		if err != nil {
			return "", err
		}
		for _, name := range slices.Sorted(maps.Keys(files)) {
			fmt.Fprintf(h, "%s %s\n", name, files[name])
		}
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
