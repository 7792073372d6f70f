// Package overlay changes Go's standard library, and a few others, so that an ordinary program can run as a guest: its
// connections go through the simulated network, the seed schedules its goroutines, it receives signals, and a
// sync has one goroutine wait.
//
//	std    files that are added to packages of the standard library
//	edits  places in its own files that are changed, found by their declarations or their text
//	race   files for builds with the race detector; compiler has those of their compiler
//	lib    files that are added to copies of libraries which know nothing of WebAssembly
//
// Logging and coverage counters must not move a schedule. So each goroutine draws its choices from a
// stream of its own, which its parent seeds, and nothing is drawn for output, allocations or garbage
// collection. No choice depends on an address, a line number or the size of a frame.
//
// The edits exist for the [Releases] of Go. Package simtest/program/build turns to [Toolchain] for others.
package overlay

import (
	"bytes"
	"embed"
	"io/fs"
	"maps"
	"slices"
	"sort"
	"strings"
)

//go:embed std lib race compiler *.go
var added embed.FS

// Source returns the files of this package, which determine all its changes to programs.
func Source() fs.FS { return added }

// edits returns the changes to the standard library, for all releases.
func edits() []edit {
	return slices.Concat(systemEdits(), schedulerEdits(), signalEdits(), handlerEdits(), speedEdits(), []edit{
		replace("net/net_fake.go", "\tif raddr != nil && ctrlCtxFn != nil {\n\t\treturn nil, os.NewSyscallError(\"socket\", syscall.ENOTSUP)\n\t}\n",
			"\tif family != syscall.AF_UNIX {\n\t\treturn simSocket(ctx, net, family, sotype, ipv6only, laddr, raddr, ctrlCtxFn)\n\t}\n"+
				"\tif err := simUnixNames(laddr, raddr); err != nil {\n\t\treturn nil, err\n\t}\n"),
		before("net/fd_fake.go", "return netfd, nil", "simNames(netfd); ").in("netFD.accept"),
		replace("internal/poll/fd_fsync_posix.go", "\treturn ignoringEINTR(func() error {\n\t\treturn syscall.Fsync(fd.Sysfd)\n\t})\n", "\t_ = syscall.Fsync\n\treturn simSync(fd.Sysfd)\n"),
		// The host reads the coverage counters, so the program writes no files and no warning about them.
		after("runtime/covermeta.go", "\tid := rtcov.AddMeta(p, dlen, hash, pkgpath, pkgid, cmode, cgran)\n", "\tsimCover(p, dlen)\n"),
		prepend("internal/coverage/cfile/hooks.go", "InitHook", "if !istest { return }"),
	})
}

// handlerEdits write the panic of an HTTP handler to standard error, where the simulator looks for
// it, wherever the server logs it.
func handlerEdits() []edit {
	return []edit{
		before("net/http/server.go", `c.server.logf("http: panic serving`, "simHandlerPanic(c.server.ErrorLog, c.remoteAddr, err, buf); "),
		before("net/http/internal/http2/server.go", `sc.logf("http2: panic serving`, "simHandlerPanic(sc.hs.ErrorLog(), sc.remoteAddrStr, e, buf); "),
	}
}

// Standard returns the changed and added files of the standard library, by their names below
// GOROOT/src. read returns an original file, and version is that of the library. If edits do not fit,
// the error is a *MisfitError.
func Standard(version string, read func(name string) ([]byte, error)) (map[string][]byte, error) {
	files, err := below("std")
	if err != nil {
		return nil, err
	}
	if files["syscall/sim_errors_wasip1.go"], err = errorTexts(read); err != nil {
		return nil, &MisfitError{version, []string{"syscall: " + err.Error()}}
	}
	maps.Copy(files, hookFiles())
	const panics = "sim_wasip1.go" // HTTP/2 has a package of its own
	files["net/http/internal/http2/"+panics] = bytes.Replace(files["net/http/"+panics], []byte("package http"), []byte("package http2"), 1)
	return apply(edits(), files, version, read)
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
