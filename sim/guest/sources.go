package guest

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/sim/disk"
)

// Sources is a tree of the host's files of which a program sees a private copy. Each file is copied
// to the simulated disk when the program first names it, so the size of the tree costs nothing.
// The program's machine must have a disk.
type Sources struct {
	FS  fs.FS
	Dir string // where the copy is; an absolute path
	// Module is the path of the Go module in FS, or "". Programs are built with -trimpath, so it
	// begins the file names that runtime.Caller returns. Such names resolve to the copy.
	Module string
}

// maxSourceSize limits one file of Sources.
const maxSourceSize = 256 << 20

// untrim returns the name in the copy for one that begins with the module's path and version.
func (s *Sources) untrim(name string) string {
	if s == nil || !strings.Contains(s.Module, "/") { // a single word could be a local directory
		return name
	}
	rest, ok := strings.CutPrefix(name, s.Module)
	if version, below, _ := strings.Cut(rest, "/"); ok && (version == "" || version[0] == '@') {
		return s.Dir + "/" + below
	}
	return name
}

// copySource fills a file or directory of Config.Sources when it is first used.
func (g *guest) copySource(n entry) errno {
	s, k := g.cfg.Sources, &g.kernel
	if s != nil && k.uncopied == nil && n.path == s.Dir {
		k.uncopied = map[uint64]string{n.id: "."}
	}
	source, ok := k.uncopied[n.id]
	if !ok {
		return 0
	}
	if n.size > maxSourceSize {
		return g.unsupported(fmt.Sprintf("reading %s, which has more than %d MB", source, maxSourceSize>>20))
	}
	// A wrapper that records the program's writes must not see the copy.
	wrapper := g.fs
	g.fs = cmp.Or(wrapper.Unwrap(), wrapper)
	defer func() { g.fs = wrapper }()
	var e errno
	if n.isDir() {
		e = g.copySourceDir(source, n.path)
	} else {
		e = g.failed(g.copySourceFile(source, n))
	}
	if e == 0 {
		delete(k.uncopied, n.id)
	}
	return e
}

func (g *guest) copySourceFile(source string, to entry) error {
	data, err := fs.ReadFile(g.cfg.Sources.FS, source)
	if err != nil {
		return err
	}
	f, err := g.fs.OpenReadWrite(to.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	g.setModTime(to.path, to.modified)
	return errors.Join(err, f.Close())
}

// copySourceDir creates an empty placeholder for each entry of a directory.
func (g *guest) copySourceDir(source, dir string) errno {
	entries, err := fs.ReadDir(g.cfg.Sources.FS, source)
	for _, child := range entries {
		if e := g.addPlaceholder(path.Join(source, child.Name()), path.Join(dir, child.Name())); e != 0 {
			return e
		}
	}
	return g.failed(err)
}

// addPlaceholder keeps symbolic links that stay inside the tree. It follows other links to files,
// and leaves out what a guest cannot have.
func (g *guest) addPlaceholder(source, name string) errno {
	host := g.cfg.Sources.FS
	target, _ := fs.ReadLink(host, source) // "" if it is not a link
	if target != "" && !path.IsAbs(target) && fs.ValidPath(path.Join(path.Dir(source), target)) {
		return g.failed(g.createFile(name, disk.Attributes{Perm: 0o777, Target: target}, 0))
	}
	info, err := fs.Stat(host, source)
	switch {
	case err == nil && info.IsDir() && target == "":
		err = g.fs.MkdirAll(name, 0o755)
	case err == nil && info.Mode().IsRegular():
		perm := uint32(0o644) // whatever the host's umask, and also in the read-only module cache
		if info.Mode()&permExecute != 0 {
			perm = 0o755
		}
		err = g.createFile(name, disk.Attributes{Perm: perm}, info.Size())
	default:
		return 0
	}
	g.touch(name)
	s, e := g.lstat(name)
	if s.exists() {
		g.kernel.uncopied[s.id] = source
	}
	return cmp.Or(g.failed(err), e)
}
