package guest

import (
	"cmp"
	"encoding/binary"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/tetratelabs/wazero/api"

	"simulacrum/sim/disk"
)

// workingDirFD is the descriptor of WASI's preopened directory. It starts as the root, and chdir
// moves it.
const workingDirFD = 3

// rootGet(fd, *kind and length of its name)
func rootGet(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || !f.root {
		return eBADF
	}
	if f.removed {
		return eNOENT
	}
	binary.LittleEndian.PutUint64(view(m, a[1], 8), uint64(len(f.path))<<32)
	return 0
}

// rootName(fd, *name, length)
func rootName(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || !f.root {
		return eBADF
	}
	copy(view(m, a[1], a[2]), f.path)
	return 0
}

// chdir(dir, *name, length)
func chdir(g *guest, m api.Memory, a []uint64) errno {
	n, e := g.find(a[0], view(m, a[1], a[2]), followLink)
	switch {
	case e != 0:
		return e
	case !n.isDir():
		return eNOTDIR
	case !n.allows(permExecute):
		return eACCES
	}
	g.files[workingDirFD] = &file{kind: directory, path: n.path, root: true}
	return 0
}

// changeEntry checks that the program may change the entry's directory, and then calls change.
func (g *guest) changeEntry(n entry, change func() error) errno {
	if n.builtIn || !n.parent.allows(permWrite) {
		return eACCES
	}
	dir := path.Dir(n.path)
	if n.parent.builtIn {
		if err := g.fs.MkdirAll(dir, 0o755); err != nil {
			return g.failed(err)
		}
	}
	if err := change(); err != nil {
		return g.failed(err)
	}
	g.touch(dir)
	return 0
}

// createFile creates a file that holds size zeros.
func (g *guest) createFile(name string, a disk.Attributes, size int64) error {
	f, err := g.fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if t, ok := f.(truncater); ok && size > 0 {
		err = t.Truncate(size)
	}
	return errors.Join(err, setAttributes(f, a), f.Close())
}

// makeDir(dir, *name, length) is WASI's call, which has no permissions.
func makeDir(g *guest, m api.Memory, a []uint64) errno {
	return makeDirWithPerm(g, m, []uint64{a[0], a[1], a[2], 0o755})
}

// makeDirWithPerm(dir, *name, length, permissions)
func makeDirWithPerm(g *guest, m api.Memory, a []uint64) errno {
	n, e := g.resolve(a[0], view(m, a[1], a[2]), followNever)
	if e != 0 || n.exists() {
		return cmp.Or(e, eEXIST)
	}
	if e := g.changeEntry(n, func() error { return g.fs.MkdirAll(n.path, 0o755) }); e != 0 {
		return e
	}
	g.touch(n.path)
	return g.setAttributes(n.path, disk.Attributes{Perm: uint32(a[3]) & permMask})
}

// unlink(dir, *name, length)
func unlink(g *guest, m api.Memory, a []uint64) errno {
	n, e := g.find(a[0], view(m, a[1], a[2]), followNever)
	if e != 0 || n.isDot() || n.isDir() && n.parent.allows(permWrite) {
		return cmp.Or(e, eISDIR)
	}
	return g.changeEntry(n, func() error { return g.fs.Remove(n.path) })
}

// removeDir(dir, *name, length)
func removeDir(g *guest, m api.Memory, a []uint64) errno {
	n, e := g.find(a[0], view(m, a[1], a[2]), followNever)
	switch {
	case e != 0:
		return e
	case n.last == ".":
		return eINVAL
	case n.isDot():
		return eNOTEMPTY
	case !n.parent.allows(permWrite):
		return eACCES
	case !n.isDir():
		return eNOTDIR
	}
	if names, err := g.fs.List(n.path); err == nil && len(names) > 0 {
		return eNOTEMPTY
	}
	if e = g.changeEntry(n, func() error { return g.fs.Remove(n.path) }); e == 0 {
		g.markRemoved(n.path)
	}
	return e
}

// markRemoved keeps the descriptors of a directory from seeing a later one with the same path.
func (g *guest) markRemoved(dir string) {
	for _, f := range g.files {
		if f != nil && f.path == dir {
			f.removed = true
		}
	}
}

// checkRename returns the error of a rename, with the precedence that Linux gives them.
func checkRename(from, to entry) errno {
	switch {
	case from.isDot() || to.isDot():
		return eBUSY
	case !from.exists():
		return eNOENT
	case !from.isDir() && (from.wantsDir || to.wantsDir):
		return eNOTDIR
	case strings.HasPrefix(to.path, from.path+"/"):
		return eINVAL
	case strings.HasPrefix(from.path, to.path+"/"):
		return eNOTEMPTY
	case from.id == to.id:
		return 0
	case from.builtIn || !from.parent.allows(permWrite) || !to.parent.allows(permWrite):
		return eACCES
	case to.isDir() && !from.isDir():
		return eISDIR
	case to.exists() && !to.isDir() && from.isDir():
		return eNOTDIR
	case from.isDir() && from.parent.id != to.parent.id && !from.allows(permWrite): // its ".." changes
		return eACCES
	}
	return 0
}

// rename(dir, *name, length, new dir, *new name, length)
func rename(g *guest, m api.Memory, a []uint64) errno {
	from, fromErr := g.resolve(a[0], view(m, a[1], a[2]), followNever)
	to, toErr := g.resolve(a[3], view(m, a[4], a[5]), followNever)
	if e := cmp.Or(fromErr, toErr, checkRename(from, to)); e != 0 || from.id == to.id {
		return e
	}
	if e := g.changeEntry(to, func() error { return g.fs.Rename(from.path, to.path) }); e != 0 {
		return e
	}
	g.touch(path.Dir(from.path))
	g.markRemoved(to.path)
	// An open directory is listed and searched by its path.
	for _, f := range g.files {
		if f != nil && (f.path == from.path || strings.HasPrefix(f.path, from.path+"/")) {
			f.path = to.path + f.path[len(from.path):]
		}
	}
	g.env.Probe(probeRenamed)
	return 0
}

// resolveNew resolves the name of a link that is to be created.
func (g *guest) resolveNew(dir uint64, name []byte) (entry, errno) {
	n, e := g.resolve(dir, name, followNever)
	switch {
	case e != 0:
	case n.exists():
		e = eEXIST
	case n.wantsDir:
		e = eNOENT
	}
	return n, e
}

// link(dir, lookup flags, *name, length, new dir, *new name, length)
func link(g *guest, m api.Memory, a []uint64) errno {
	from, fromErr := g.find(a[0], view(m, a[2], a[3]), lookupMode(a[1]))
	to, toErr := g.resolveNew(a[4], view(m, a[5], a[6]))
	if fromErr != 0 || toErr != 0 || from.isDir() && to.parent.allows(permWrite) || from.builtIn {
		return cmp.Or(fromErr, toErr, ePERM)
	}
	return g.changeEntry(to, func() error { return g.fs.Link(from.path, to.path) })
}

// symlink(*target, length, dir, *name, length)
func symlink(g *guest, m api.Memory, a []uint64) errno {
	n, e := g.resolveNew(a[2], view(m, a[3], a[4]))
	switch _, hasDisk := g.fs.(modTimeSetter); {
	case e != 0 || a[1] == 0:
		return cmp.Or(e, eNOENT)
	case a[1] > maxPathLength:
		return eNAMETOOLONG
	case !hasDisk:
		return g.unsupported("symbolic links without a simulated disk")
	}
	attributes := disk.Attributes{Perm: 0o777, Target: string(view(m, a[0], a[1]))}
	return g.changeEntry(n, func() error { return g.createFile(n.path, attributes, 0) })
}

// readLink(dir, *name, length, *buffer, length, *written)
func readLink(g *guest, m api.Memory, a []uint64) errno {
	n, e := g.find(a[0], view(m, a[1], a[2]), followSlash)
	if e != 0 || n.filetype != typeSymlink {
		return cmp.Or(e, eINVAL)
	}
	putUint32(m, a[5], uint32(copy(view(m, a[3], a[4]), n.Target)))
	return 0
}

// Flags and rights of open.
const (
	openCreate    = 1
	openDirectory = 2
	openExclusive = 4
	openTruncate  = 8
	openAppend    = 1 // among the other flags
	openSynced    = 2 | 16
	rightRead     = 1 << 1
	rightWrite    = 1 << 6
)

// open is WASI's call, which has inherited rights where openWithPerm has permissions.
func open(g *guest, m api.Memory, a []uint64) errno {
	a[6] = 0o644
	return openWithPerm(g, m, a)
}

// openWithPerm(dir, lookup flags, *name, length, flags, rights, permissions, other flags, *fd)
func openWithPerm(g *guest, m api.Memory, a []uint64) errno {
	mode, flags := lookupMode(a[1]), a[4]
	if create := flags&openCreate != 0; create && (flags&openExclusive != 0 || mode != followLink) {
		mode = followNever
	} else if create {
		mode = followUnlessSlash
	}
	f, needs := &file{kind: regular, append: a[7]&openAppend != 0, synced: a[7]&openSynced != 0}, uint32(permRead|permWrite)
	if a[5]&rightWrite == 0 {
		f.denied, needs = writeAccess, permRead
	} else if a[5]&rightRead == 0 {
		f.denied, needs = readAccess, permWrite
	}
	if flags&openTruncate != 0 {
		needs |= permWrite
	}
	n, e := g.resolve(a[0], view(m, a[2], a[3]), mode)
	if e = cmp.Or(e, n.checkOpen(flags, needs)); e != 0 {
		return e
	}
	if e := g.injectedError("open", n.path, n.id); e != 0 {
		return e
	}
	f.path, f.tap = n.path, g.cfg.Taps[n.path]
	if e = g.openEntry(f, n, needs, uint32(a[6])); e != 0 {
		return e
	}
	s, err := f.status()
	if f.id = s.id; err == nil && flags&openTruncate != 0 && f.kind == regular && s.size > 0 {
		err = g.truncate(m, f, 0)
	}
	if err != nil {
		return g.failed(errors.Join(err, f.release()))
	}
	return g.add(m, a[8], f)
}

// checkOpen returns the error of opening the entry with some flags and access permissions.
func (n entry) checkOpen(flags uint64, needs uint32) errno {
	switch create := flags&openCreate != 0; {
	case create && n.wantsDir && !n.isDot():
		return eISDIR
	case create && !n.exists():
		return 0
	case create && flags&openExclusive != 0:
		return eEXIST
	case !n.exists():
		return eNOENT
	case !n.isDir() && (n.wantsDir || flags&openDirectory != 0):
		return eNOTDIR
	case n.filetype == typeSymlink:
		return eLOOP
	case n.isDir() && (create || needs&permWrite != 0):
		return eISDIR
	case !n.allows(needs):
		return eACCES
	}
	return 0
}

// openEntry sets the kind and the handle of f. It creates a missing file with the given mode.
func (g *guest) openEntry(f *file, n entry, needs, mode uint32) errno {
	var err error
	switch {
	case !n.exists():
		return g.changeEntry(n, func() error {
			if f.handle, err = g.fs.Create(n.path, vfs.WriteCategoryUnspecified); err != nil {
				return err
			}
			return setAttributes(f.handle, disk.Attributes{Perm: mode & permMask, Socket: mode&^permMask == modeSocket})
		})
	case n.isDir():
		if f.kind = directory; n.builtIn {
			err = g.fs.MkdirAll(n.path, 0o755)
		}
		if err == nil {
			f.handle, err = g.fs.OpenDir(n.path)
		}
	case standardStream(n.path) >= 0:
		f.kind, f.stdio = stdio, standardStream(n.path)
	case n.builtIn:
		f.kind, f.device = device, g.builtInFile(n.path)
	case needs&permWrite != 0:
		f.handle, err = g.fs.OpenReadWrite(n.path, vfs.WriteCategoryUnspecified)
	default:
		f.handle, err = g.fs.Open(n.path)
	}
	return g.failed(err)
}

// entrySize is the size of a directory entry without its name.
const entrySize = 24

// fdReadDir(fd, *buffer, length, entries to skip, *written)
func fdReadDir(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	switch {
	case f == nil:
		return eBADF
	case f.kind != directory:
		return eNOTDIR
	case f.removed:
		return eNOENT
	case a[3] == 0 || f.names == nil:
		if e := g.injectedError("list", f.path, f.id); e != 0 {
			return e
		}
		names, err := g.fs.List(f.path)
		if err != nil {
			return g.failed(err)
		}
		if g.kernelNames(f.path) != nil { // Linux has many more entries
			g.reportLimit(LimitKernelFile, f.path)
		}
		names = append(names, g.builtInNames(f.path)...)
		slices.Sort(names)
		f.names = slices.Compact(names)
		g.orderEntries(f.names)
	}
	buf := view(m, a[1], a[2])
	total := len(buf)
	for i := int(a[3]); i < len(f.names) && len(buf) > 0; i++ {
		s, _ := g.lstat(path.Join(f.path, f.names[i]))
		if !s.exists() {
			continue // removed meanwhile
		}
		e := make([]byte, entrySize, entrySize+len(f.names[i]))
		binary.LittleEndian.PutUint64(e, uint64(i+1))
		binary.LittleEndian.PutUint64(e[8:], s.id)
		binary.LittleEndian.PutUint32(e[16:], uint32(len(f.names[i])))
		e[20] = s.filetype
		buf = buf[copy(buf, append(e, f.names[i]...)):]
	}
	putUint32(m, a[4], uint32(total-len(buf)))
	return 0
}
