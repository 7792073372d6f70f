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
	// KeepTimes copies the modification times of files too. Those differ between checkouts, so such
	// a run cannot be repeated elsewhere.
	KeepTimes bool
	// Host, if not nil, is consulted where the copy differs from the host. The program then also finds
	// its own executable, as an empty file.
	Host SourceHost
}

// SourceHost relates the files of a program to those of the host. Its answers never change a run.
type SourceHost interface {
	// Has reports whether the program would find a missing file on the host. The name is absolute,
	// and may contain "..".
	Has(name string) bool
	// FileCopied is called when the program first uses a regular file of Sources.
	FileCopied()
}

// host returns s.Host. s may be nil.
func (s *Sources) host() SourceHost {
	if s == nil {
		return nil
	}
	return s.Host
}

// isExecutable reports whether a name is that of the program's own file: see Sources.Host.
func (g *guest) isExecutable(name string) bool {
	return g.cfg.Sources.host() != nil && len(g.cfg.Args) > 0 && name == "/"+g.cfg.Args[0]
}

// walkAndCompare is like walk, and reports a limit if the result would differ on the host.
func (g *guest) walkAndCompare(dir, name string, mode lookupMode) (entry, errno) {
	n, e := g.walk(dir, name, mode)
	switch host := g.cfg.Sources.host(); {
	case host == nil:
	case n.builtIn && g.isExecutable(n.path):
		g.reportLimit(LimitHostDetail, "the test binary, which is an empty file in the simulator")
	case !n.exists() && host.Has(strings.TrimSuffix(dir, "/")+"/"+strings.TrimPrefix(name, "/")):
		g.reportLimit(LimitHostFile, name[:min(len(name), maxLimitDetail)])
	}
	return n, e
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

// copySourceFile fills a placeholder, and keeps its modification time.
func (g *guest) copySourceFile(source string, to entry) error {
	if host := g.cfg.Sources.host(); host != nil {
		host.FileCopied()
	}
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
	entries, err := g.cfg.Series.list(g.cfg.Sources.FS, source)
	for _, child := range entries {
		if e := g.addPlaceholder(child, path.Join(dir, path.Base(child.path))); e != 0 {
			return e
		}
	}
	return g.failed(err)
}

// sourceEntry is a file, directory or symbolic link of Sources.
type sourceEntry struct {
	disk.Attributes
	path     string
	size     int64
	isDir    bool
	modified int64 // of a regular file on the host
}

// listSources returns the entries of a directory. It keeps symbolic links that stay inside the tree,
// follows other links to files, and leaves out what a guest cannot have.
func listSources(host fs.FS, dir string) (entries []sourceEntry, err error) {
	children, err := fs.ReadDir(host, dir)
	for _, child := range children {
		e := sourceEntry{path: path.Join(dir, child.Name())}
		target, _ := fs.ReadLink(host, e.path) // "" if it is not a link
		switch info, err := fs.Stat(host, e.path); {
		case target != "" && !path.IsAbs(target) && fs.ValidPath(path.Join(dir, target)):
			e.Attributes = disk.Attributes{Perm: 0o777, Target: target}
		case err == nil && info.IsDir() && target == "":
			e.isDir = true
		case err == nil && info.Mode().IsRegular():
			e.size = info.Size()
			e.modified = info.ModTime().UnixNano()
			e.Perm = 0o644 // whatever the host's umask, and also in the read-only module cache
			if info.Mode()&permExecute != 0 {
				e.Perm = 0o755
			}
		default:
			continue
		}
		entries = append(entries, e)
	}
	return entries, err
}

// addPlaceholder creates an entry with its size and time. copySource adds the content.
func (g *guest) addPlaceholder(source sourceEntry, name string) errno {
	var err error
	if source.isDir {
		err = g.fs.MkdirAll(name, 0o755)
	} else {
		err = g.createFile(name, source.Attributes, source.size)
	}
	if source.Target != "" {
		return g.failed(err)
	}
	g.touch(name)
	if g.cfg.Sources.KeepTimes && !source.isDir {
		g.setModTime(name, source.modified)
	}
	s, e := g.lstat(name)
	if s.exists() {
		g.kernel.uncopied[s.id] = source.path
	}
	return cmp.Or(g.failed(err), e)
}
