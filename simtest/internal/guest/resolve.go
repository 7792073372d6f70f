package guest

import (
	"cmp"
	"path"
	"strings"
)

// Limits of Linux: see path_resolution(7).
const (
	maxSymlinks   = 40
	maxNameLength = 255
	maxPathLength = 4095
)

// lookupMode selects how the last component of a path is resolved. The first two are WASI's flags.
type lookupMode uint64

const (
	// followSlash follows a symbolic link only before a trailing slash, as lstat does.
	followSlash lookupMode = iota
	followLink
	// followNever is for the calls that create, remove or rename the entry itself.
	followNever
	// followUnlessSlash is for open with O_CREAT, which refuses a trailing slash.
	followUnlessSlash
)

// entry is a resolved name, which need not exist.
type entry struct {
	status
	path     string // absolute, clean and without symbolic links before its last component
	parent   status
	last     string // the last component as the program wrote it; "" for the root
	wantsDir bool   // a slash followed it
}

// isDot reports whether the name ends in something other than an entry of its parent.
func (n entry) isDot() bool { return n.last == "" || n.last == "." || n.last == ".." }

// lstat returns the status of a resolved name. A missing file is not an error.
func (g *guest) lstat(name string) (status, errno) {
	info, err := g.fs.Stat(name)
	if err == nil && name != "/etc/hosts" { // the simulation's names cannot be replaced
		return statusOf(name, info), 0
	}
	if c := g.builtInFile(name); c != nil {
		return c.status(name), 0
	}
	if g.builtInNames(name) != nil {
		return specialStatus(name, typeDirectory, 0o755), 0
	}
	if e := g.failed(err); e != eNOENT {
		return status{}, e
	}
	return status{}, 0
}

// find is like resolve, for a name that must exist.
func (g *guest) find(dir uint64, name []byte, mode lookupMode) (entry, errno) {
	n, e := g.resolve(dir, name, mode)
	return n, cmp.Or(e, n.checkExists())
}

func (n entry) checkExists() errno {
	switch {
	case !n.exists():
		return eNOENT
	case n.wantsDir && !n.isDir():
		return eNOTDIR
	}
	return 0
}

// resolve looks up a name relative to the descriptor of a directory, and reports the limits that it meets.
func (g *guest) resolve(dir uint64, text []byte, mode lookupMode) (entry, errno) {
	f, name := g.file(dir), g.cfg.Sources.untrim(string(text))
	switch {
	case name == "":
		return entry{}, eNOENT
	case strings.Contains(name, "\x00"):
		return entry{}, eINVAL
	case len(name) > maxPathLength:
		return entry{}, eNAMETOOLONG
	case path.IsAbs(name):
		return g.walkAndCompare("/", name, mode)
	case f == nil:
		return entry{}, eBADF
	case f.kind != directory:
		return entry{}, eNOTDIR
	case f.removed:
		return entry{}, eNOENT
	}
	return g.walkAndCompare(f.path, name, mode)
}

// walk resolves rest one component at a time, starting in a resolved directory.
func (g *guest) walk(dir, rest string, mode lookupMode) (n entry, e errno) {
	n.path = dir
	for links := 0; ; {
		if n.status, e = g.lstat(n.path); e == 0 {
			e = g.copySource(n)
		}
		rest = strings.TrimLeft(rest, "/")
		g.reportKernelFile(n, rest)
		follow := rest != "" || mode == followLink || mode == followSlash && n.wantsDir || mode == followUnlessSlash && !n.wantsDir
		switch {
		case e != 0:
			return n, e
		case n.filetype == typeSymlink && follow:
			if links++; links > maxSymlinks {
				return n, eLOOP
			}
			if n.wantsDir {
				rest = "/" + rest
			}
			if rest, n.path = n.Target+rest, path.Dir(n.path); path.IsAbs(rest) {
				n.path = "/"
			}
			continue
		case rest == "":
			return n, 0
		case !n.isDir():
			return n, cmp.Or(n.checkExists(), eNOTDIR)
		case !n.allows(permExecute):
			return n, eACCES
		}
		if n.last, rest, n.wantsDir = strings.Cut(rest, "/"); len(n.last) > maxNameLength {
			return n, eNAMETOOLONG
		}
		n.parent, n.path = n.status, path.Join(n.path, n.last)
	}
}
