package crypt

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Rotate generates a data key for the files that are created from now on, and drops the keys that
// no file uses. Other tasks may use the file system meanwhile. After an error the previous data
// key stays in use, and Rotate may be called again.
func (c *FS) Rotate() error {
	if c.rotating {
		return errors.New("storage: rotate the data key: a rotation is in progress")
	}
	c.rotating = true
	defer func() { c.rotating = false }()
	next, err := c.nextKeyring()
	if err == nil {
		err = c.writeKeyring(next)
	}
	if err != nil {
		return fmt.Errorf("storage: rotate the data key: %w", err)
	}
	c.ring = next
	return nil
}

// DataKeys returns the number of data keys in the keyring.
func (c *FS) DataKeys() int { return len(c.ring.keys) }

// nextKeyring returns the keys that are still needed, followed by a new one.
func (c *FS) nextKeyring() (*Keyring, error) {
	files, dirs, err := c.walk(c.dir)
	if err != nil {
		return nil, err
	}
	next := &Keyring{}
	if next.keys, err = c.keysInUse(files); err != nil {
		return nil, err
	}
	// A power loss may bring back a file whose removal is not durable, and it needs its key then.
	if len(next.keys) < len(c.ring.keys) {
		for _, dir := range dirs {
			if err := c.syncDir(dir); err != nil {
				return nil, err
			}
		}
	}
	fresh := dataKey{id: 1}
	if len(c.ring.keys) > 0 {
		fresh.id = c.ring.active().id + 1
	}
	fillRandom(fresh.key[:], c.opts.Rand)
	fresh.block = fresh.key.block()
	next.keys = append(next.keys, fresh)
	return next, nil
}

// keysInUse returns the keys of the files, and the active key: other tasks create files with it
// until the rotation is complete. With Options.KeepKeys it returns all keys.
func (c *FS) keysInUse(files []string) ([]dataKey, error) {
	if c.opts.KeepKeys {
		return slices.Clone(c.ring.keys), nil
	}
	used := map[uint64]bool{}
	for _, name := range files {
		f, err := c.FS.Open(name)
		if err != nil {
			return nil, err
		}
		h, ok, err := readHeader(name, f)
		f.Close()
		if corrupt := (*CorruptionError)(nil); errors.As(err, &corrupt) {
			return slices.Clone(c.ring.keys), nil // it may be any of them; a reader reports the damage
		}
		if err != nil {
			return nil, err
		}
		if ok {
			used[h.keyID] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(c.ring.keys), func(k dataKey) bool {
		return !used[k.id] && k.id != c.ring.active().id
	}), nil
}

// walk returns the files below dir, without the keyring, and the directories from dir on.
func (c *FS) walk(dir string) (files, dirs []string, err error) {
	dirs = []string{dir}
	for i := 0; i < len(dirs); i++ {
		names, err := c.List(dirs[i])
		if err != nil {
			return nil, nil, err
		}
		slices.Sort(names)
		for _, name := range names {
			name = c.PathJoin(dirs[i], name)
			info, err := c.FS.Stat(name)
			if err != nil {
				return nil, nil, err
			}
			if info.IsDir() {
				dirs = append(dirs, name)
			} else {
				files = append(files, name)
			}
		}
	}
	return files, dirs, nil
}

// writeKeyring replaces the keyring file atomically and durably.
func (c *FS) writeKeyring(r *Keyring) error {
	temp := c.PathJoin(c.dir, keyringTemp)
	f, err := c.FS.Create(temp, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	if _, err = f.Write(r.encode(c.opts.StoreKey, c.opts.Rand)); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		_ = c.FS.Remove(temp) // the next rotation replaces it otherwise
		return err
	}
	if err := c.FS.Rename(temp, c.PathJoin(c.dir, KeyringName)); err != nil {
		return err
	}
	return c.syncDir(c.dir)
}

func (c *FS) syncDir(dir string) error {
	d, err := c.FS.OpenDir(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
