package crypt

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"path"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Options are the keys and the randomness of an FS.
type Options struct {
	// StoreKey seals the data keys. It must not be all zeros.
	StoreKey Key
	// OldStoreKeys are earlier store keys. If one of them sealed the data keys, Open seals them
	// again with StoreKey. They are needed until Open has succeeded once.
	OldStoreKeys []Key
	// Rand is the source of data keys and nonces.
	Rand *rand.Rand
	// KeepKeys makes Open keep unused data keys until the next Rotate, so that a missing file is still
	// readable if it is put back after a refused start.
	KeepKeys bool
}

// FS encrypts the files below one directory of another file system.
type FS struct {
	vfs.FS   // directories, locks and paths need no translation
	dir      string
	opts     Options
	ring     *Keyring
	rotating bool
}

var _ vfs.FS = (*FS)(nil)

// Open returns a file system that encrypts the files below dir in inner. The directory must be
// missing, have no files, or have been encrypted before. Names are the same as in inner.
//
// Open always rotates the data key. The keyring that it read may be an unsynced write of a process
// that crashed, and must be durable before files depend on it.
func Open(inner vfs.FS, dir string, o Options) (*FS, error) {
	if o.StoreKey == (Key{}) || o.Rand == nil {
		return nil, errors.New("storage: encryption needs Options.StoreKey and Options.Rand")
	}
	c := &FS{FS: inner, dir: path.Clean(dir), opts: o, ring: &Keyring{}}
	if err := inner.MkdirAll(c.dir, 0o755); err != nil {
		return nil, fmt.Errorf("storage: make %s: %w", c.dir, err)
	}
	if err := c.loadKeyring(); err != nil {
		return nil, err
	}
	if err := c.Rotate(); err != nil {
		return nil, err
	}
	c.opts.KeepKeys = false
	return c, nil
}

func (c *FS) loadKeyring() error {
	name := c.PathJoin(c.dir, KeyringName)
	f, err := c.FS.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		files, _, err := c.walk(c.dir)
		if err == nil && len(files) > 0 {
			err = fmt.Errorf("storage: found %s: %w", files[0], ErrNotEncrypted)
		}
		return err
	}
	if err != nil {
		return fmt.Errorf("storage: open the keyring: %w", err)
	}
	defer f.Close()
	b, err := io.ReadAll(f)
	if err != nil {
		return fmt.Errorf("storage: read the keyring: %w", err)
	}
	c.ring, err = ParseKeyring(name, b, append([]Key{c.opts.StoreKey}, c.opts.OldStoreKeys...))
	return err
}

// checkName refuses to create a file whose data key a rotation would not keep, or that would
// replace the keyring.
func (c *FS) checkName(op, name string) error {
	dir, clean := path.Clean("/"+c.dir), path.Clean("/"+name)
	if !strings.HasPrefix(clean, strings.TrimSuffix(dir, "/")+"/") {
		return &fs.PathError{Op: op, Path: name, Err: fmt.Errorf("outside the encrypted directory %s", c.dir)}
	}
	if c.isKeyring(name) {
		return &fs.PathError{Op: op, Path: name, Err: errors.New("the name is reserved for the keyring")}
	}
	return nil
}

func (c *FS) isKeyring(name string) bool {
	dir, base := path.Split(path.Clean("/" + name))
	return (base == KeyringName || base == keyringTemp) && path.Clean(dir) == path.Clean("/"+c.dir)
}

// Create implements vfs.FS.
func (c *FS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := c.checkName("create", name); err != nil {
		return nil, err
	}
	inner, err := c.FS.Create(name, category)
	if err != nil {
		return nil, err
	}
	key := c.ring.active()
	h := header{keyID: key.id}
	fillRandom(h.nonce[:], c.opts.Rand)
	if _, err := inner.Write(h.encode()); err != nil {
		inner.Close()
		return nil, err
	}
	return &File{inner: inner, name: name, stream: &keyStream{key.block, h.nonce}}, nil
}

// Open implements vfs.FS.
func (c *FS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	inner, err := c.FS.Open(name, opts...)
	if err != nil {
		return nil, err
	}
	if info, err := inner.Stat(); err == nil && info.IsDir() {
		return inner, nil
	}
	f, err := c.wrap(name, inner)
	if err != nil {
		return nil, err
	}
	return f, nil
}

// wrap reads the header of an open file. It closes the file if that fails.
func (c *FS) wrap(name string, inner vfs.File) (*File, error) {
	f := &File{inner: inner, name: name}
	h, ok, err := readHeader(name, inner)
	if ok {
		f.stream, err = c.ring.stream(name, h)
	}
	if err != nil {
		inner.Close()
		return nil, err
	}
	return f, nil
}

// OpenReadWrite implements vfs.FS.
func (c *FS) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	if err := c.checkName("open", name); err != nil {
		return nil, err
	}
	inner, err := c.FS.OpenReadWrite(name, category, opts...)
	if err != nil {
		return nil, err
	}
	f, err := c.wrap(name, inner)
	if err != nil {
		return nil, err
	}
	if f.stream != nil {
		return f, nil
	}
	// The file is new, or has only sectors that lost their header and must not show again.
	if err := inner.Close(); err != nil {
		return nil, err
	}
	return c.Create(name, category)
}

// ReuseForWrite implements vfs.FS. It makes a new file, so that no key stream is used twice.
func (c *FS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := c.checkName("create", newname); err != nil {
		return nil, err
	}
	if err := c.FS.Remove(oldname); err != nil {
		return nil, err
	}
	return c.Create(newname, category)
}

// Link implements vfs.FS.
func (c *FS) Link(oldname, newname string) error {
	if err := c.checkName("link", newname); err != nil {
		return err
	}
	return c.FS.Link(oldname, newname)
}

// Rename implements vfs.FS.
func (c *FS) Rename(oldname, newname string) error {
	if err := c.checkName("rename", newname); err != nil {
		return err
	}
	return c.FS.Rename(oldname, newname)
}

// Stat implements vfs.FS.
func (c *FS) Stat(name string) (vfs.FileInfo, error) {
	f, err := c.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Stat()
}

// List implements vfs.FS. It leaves out the keyring.
func (c *FS) List(dir string) ([]string, error) {
	names, err := c.FS.List(dir)
	return slices.DeleteFunc(names, func(name string) bool { return c.isKeyring(c.PathJoin(dir, name)) }), err
}

// Unwrap implements vfs.FS.
func (c *FS) Unwrap() vfs.FS { return c.FS }
