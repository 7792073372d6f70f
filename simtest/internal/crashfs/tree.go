package crashfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"simulacrum/sim/disk"
)

// inode numbers a file or directory within a History.
type inode int

const (
	// untracked stands for everything that existed outside of the tree before the recording.
	untracked inode = iota
	rootInode
)

// Tree is a folder with all that is in it. It does not change once it has been returned.
type Tree struct {
	nodes []*node // by inode
}

type node struct {
	entries    map[string]inode // nil for a file
	pages      map[int64]*page  // a missing page is zero
	size       int64
	attributes disk.Attributes
	modified   int64
}

// page is shared between trees. Only its owner may change it.
type page struct {
	data  *[disk.PageSize]byte
	owner *node
}

var zeroPage [disk.PageSize]byte

// NewTree returns a tree with one empty directory of the given name.
func NewTree(name string) *Tree {
	a := disk.Attributes{Perm: 0o755}
	return &Tree{[]*node{
		{entries: map[string]inode{}},
		{entries: map[string]inode{name: rootInode + 1}, attributes: a},
		{entries: map[string]inode{}, attributes: a},
	}}
}

func (t *Tree) clone() *Tree {
	c := &Tree{}
	for _, n := range t.nodes {
		copied := *n
		copied.entries = maps.Clone(n.entries)
		copied.pages = maps.Clone(n.pages)
		c.nodes = append(c.nodes, &copied)
	}
	return c
}

// bytesFrom returns the bytes from an offset to the end of its page.
func (n *node) bytesFrom(offset int64) []byte {
	if p := n.pages[offset/disk.PageSize]; p != nil {
		return p.data[offset%disk.PageSize:]
	}
	return zeroPage[offset%disk.PageSize:]
}

// write stores data without changing the size. It shares whole pages with data, which must not change.
func (n *node) write(data []byte, offset int64) {
	for len(data) > 0 {
		index, done := offset/disk.PageSize, disk.PageSize
		if offset%disk.PageSize == 0 && len(data) >= disk.PageSize {
			n.pages[index] = &page{data: (*[disk.PageSize]byte)(data)}
		} else {
			n.own(index)
			done = copy(n.bytesFrom(offset), data)
		}
		data = data[done:]
		offset += int64(done)
	}
}

// own copies a page unless the node may change it already.
func (n *node) own(index int64) {
	if p := n.pages[index]; p == nil || p.owner != n {
		copied := [disk.PageSize]byte(n.bytesFrom(index * disk.PageSize))
		n.pages[index] = &page{&copied, n}
	}
}

// resize sets the size and discards the bytes beyond it.
func (n *node) resize(size int64) {
	n.size = size
	maps.DeleteFunc(n.pages, func(index int64, _ *page) bool { return index*disk.PageSize >= size })
	if n.pages[size/disk.PageSize] != nil {
		n.write(zeroPage[size%disk.PageSize:], size)
	}
}

// eachPage calls visit for the pages that are not zero, in order.
func (n *node) eachPage(visit func(data []byte, offset int64)) {
	for _, index := range slices.Sorted(maps.Keys(n.pages)) {
		if data, offset := n.pages[index].data, index*disk.PageSize; *data != zeroPage {
			visit(data[:min(disk.PageSize, n.size-offset)], offset)
		}
	}
}

type sparseFile interface {
	io.WriterAt
	Truncate(size int64) error
}

func (n *node) copyTo(f sparseFile) (err error) {
	n.eachPage(func(data []byte, offset int64) {
		if err == nil {
			_, err = f.WriteAt(data, offset)
		}
	})
	return errors.Join(err, f.Truncate(n.size))
}

// entry is a name in a tree.
type entry struct {
	*node
	inode  inode
	path   string
	linkTo string // an earlier name of the same file, or ""
}

// list returns all names in order, each directory before its entries.
func (t *Tree) list() (all []entry) {
	names := map[inode]string{}
	var visit func(name string, id inode)
	visit = func(name string, id inode) {
		n := t.nodes[id]
		all = append(all, entry{n, id, name, names[id]})
		names[id] = name
		for _, child := range slices.Sorted(maps.Keys(n.entries)) {
			visit(path.Join(name, child), n.entries[child])
		}
	}
	visit(".", rootInode)
	return all
}

// Digest returns a hash of all names, links, permissions and contents.
func (t *Tree) Digest() uint64 {
	h := xxhash.New()
	for _, e := range t.list() {
		fmt.Fprintf(h, "%q %q %q %t %o %d\n", e.path, e.linkTo, e.attributes.Target, e.entries != nil, e.attributes.Perm, e.size)
		e.eachPage(func(data []byte, offset int64) {
			fmt.Fprintln(h, offset)
			h.Write(data)
		})
	}
	return h.Sum64()
}

// Export writes the tree to a folder of the host, which must be empty or missing.
func (t *Tree) Export(dir string) error {
	for _, e := range t.list() {
		var err error
		switch name := filepath.Join(dir, e.path); {
		case e.entries != nil:
			err = os.MkdirAll(name, 0o755)
		case e.attributes.Target != "":
			err = os.Symlink(e.attributes.Target, name)
		case e.linkTo != "":
			err = os.Link(filepath.Join(dir, e.linkTo), name)
		default:
			err = e.export(name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (n *node) export(name string) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fs.FileMode(n.attributes.Perm).Perm())
	if err != nil {
		return err
	}
	return errors.Join(n.copyTo(f), f.Close(), os.Chtimes(name, time.Time{}, time.Unix(0, n.modified)))
}
