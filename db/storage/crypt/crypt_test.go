package crypt

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/disk/crashtest"
	"simulacrum/sim/env"
)

func must(t interface{ Fatal(...any) }, err error) {
	if err != nil {
		t.Fatal(err)
	}
}

func options(key byte, old ...byte) Options {
	o := Options{StoreKey: Key{key}, Rand: rand.New(rand.NewPCG(uint64(key), 1))}
	for _, k := range old {
		o.OldStoreKeys = append(o.OldStoreKeys, Key{k})
	}
	return o
}

func contentOf(name string) []byte { return bytes.Repeat([]byte("secret of "+name), 50) }

// put writes a file durably.
func put(t testing.TB, c *FS, name string) {
	f, err := c.Create(name, "")
	must(t, err)
	_, err = f.Write(contentOf(name))
	must(t, errors.Join(err, f.Sync(), f.Close(), c.syncDir(c.PathDir(name))))
}

func get(fsys vfs.FS, name string) ([]byte, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

func TestFileBehavesLikePlaintext(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		inner := vfs.NewMem()
		c, err := Open(inner, "dir", options(1))
		must(t, err)
		var model []byte
		for range rapid.IntRange(1, 6).Draw(t, "writes") {
			f, err := c.OpenReadWrite("dir/f", "")
			must(t, err)
			off, p := rapid.IntRange(0, 1500).Draw(t, "off"), rapid.SliceOfN(rapid.Byte(), 1, 100).Draw(t, "bytes")
			model = append(model, make([]byte, max(0, off+len(p)-len(model)))...)
			_, err = f.WriteAt(p, int64(off))
			must(t, err)
			copy(model[off:], p)

			off = rapid.IntRange(0, len(model)-1).Draw(t, "read")
			got := make([]byte, 40)
			n, _ := f.ReadAt(got, int64(off))
			if !bytes.Equal(got[:n], model[off:min(off+40, len(model))]) {
				t.Fatalf("read %x at %d", got[:n], off)
			}
			must(t, f.Close())
		}
		got, err := get(c, "dir/f")
		must(t, err)
		info, err := c.Stat("dir/f")
		must(t, err)
		stored, _ := get(inner, "dir/f")
		decrypted, err := c.ring.Decrypt("f", stored)
		must(t, err)
		if !bytes.Equal(got, model) || !bytes.Equal(decrypted, model) || info.Size() != int64(len(model)) {
			t.Fatalf("%d bytes, size %d, want %d", len(got), info.Size(), len(model))
		}
	})
}

func TestKeyStreamCarries(t *testing.T) {
	s := keyStream{block: Key{1}.block()}
	copy(s.nonce[8:], bytes.Repeat([]byte{0xff}, 8))
	whole, part := make([]byte, 64), make([]byte, 30)
	s.xor(whole, whole, 0)
	s.xor(part, part, 34)
	if !bytes.Equal(whole[34:], part) {
		t.Error("random access differs from the sequential stream")
	}
}

func TestEqualFilesDifferOnDisk(t *testing.T) {
	inner := vfs.NewMem()
	c, err := Open(inner, "/", options(1))
	must(t, err)
	put(t, c, "f")
	first, _ := get(inner, "f")
	f, err := c.ReuseForWrite("f", "g", "")
	must(t, err)
	_, err = f.Write(contentOf("f"))
	must(t, err)
	second, _ := get(inner, "g")
	if bytes.Contains(first, []byte("secret")) || bytes.Equal(first[headerSize:], second[headerSize:]) {
		t.Error("plain text, or one key stream for two files")
	}
}

func TestRefusals(t *testing.T) {
	d := disk.New(sim.New(sim.Config{}), "n1", disk.Config{})
	inner := d.Mount(nil)
	c, err := Open(inner, "dir", options(1))
	must(t, err)
	put(t, c, "dir/f")
	for _, name := range []string{"f", "dir2/f", "dir/../f", "dir/" + KeyringName} {
		if _, err := c.Create(name, ""); err == nil || c.Rename("dir/f", name) == nil || c.Link("dir/f", name) == nil {
			t.Errorf("%s is accepted", name)
		}
	}
	if names, _ := c.List("dir"); len(names) != 1 {
		t.Errorf("List returns %v", names)
	}
	if _, err := Open(inner, "dir", options(0)); err == nil {
		t.Error("a zero key is accepted")
	}
	if _, err := Open(inner, "dir", options(2, 3)); !errors.Is(err, ErrWrongKey) {
		t.Errorf("wrong key: %v", err)
	}
	_, err = Open(inner, "dir", options(2, 1))
	must(t, err)
	if _, err := Open(inner, "dir", options(1)); !errors.Is(err, ErrWrongKey) {
		t.Errorf("the key before a rotation: %v", err)
	}
	d.BitRot(KeyringName, 1)
	var corrupt *CorruptionError
	if _, err := Open(inner, "dir", options(2)); !errors.As(err, &corrupt) {
		t.Errorf("corrupt keyring: %v", err)
	}
	must(t, inner.Remove("dir/"+KeyringName))
	if _, err := Open(inner, "dir", options(2)); !errors.Is(err, ErrNotEncrypted) {
		t.Errorf("files without a keyring: %v", err)
	}
}

// Rotations of both kinds of key survive a power loss at any point: every acknowledged file is
// intact, and so is a removed one that comes back.
func TestRotationSurvivesEveryCrash(t *testing.T) {
	names := []string{"a", "sub/b", "c", "d"}
	rec := crashtest.NewRecorder(disk.Config{})
	c, err := Open(rec, ".", options(1))
	must(t, err)
	must(t, errors.Join(c.MkdirAll("sub", 0o755), c.syncDir(".")))
	put(t, c, "sub/removed")
	for i, name := range names {
		must(t, c.Rotate())
		put(t, c, name)
		rec.Acknowledge(int64(i + 1))
		if i == 1 {
			must(t, c.Remove("sub/removed"))
			c, err = Open(rec, ".", options(2, 1))
			must(t, err)
		}
	}
	must(t, errors.Join(c.Rotate(), c.Rotate()))
	if got, want := c.DataKeys(), len(names)+2; got != want {
		t.Errorf("%d data keys, want %d: one for each file, the active one and its predecessor", got, want)
	}
	n, err := rec.Check(5000, func(image *crashtest.Image) error {
		c, err := Open(image.FS(), ".", options(2, 1))
		if err != nil {
			return err
		}
		for i, name := range append(names, "sub/removed") {
			got, err := get(c, name)
			if i < int(image.Acknowledged) && !bytes.Equal(got, contentOf(name)) || err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("%s has %d bytes: %v", name, len(got), err)
			}
		}
		return nil
	})
	must(t, err)
	t.Logf("%d images", n)
}

// A file that another task creates while a rotation waits for the disk keeps its key.
func TestCreateDuringRotation(t *testing.T) {
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	p := s.Machine("n1", sim.MachineConfig{}).Start("test")
	d := disk.New(s, "n1", disk.Config{})
	c, err := Open(d.Mount(p), ".", options(1))
	must(t, err)
	p.Go("rotate", func(env.Task) { must(t, c.Rotate()) })
	p.Go("write", func(task env.Task) {
		for !c.rotating {
			must(t, task.Sleep(time.Microsecond))
		}
		if err := c.Rotate(); err == nil || !strings.Contains(err.Error(), "in progress") {
			t.Errorf("second rotation: %v", err)
		}
		put(t, c, "f")
	})
	s.RunUntil(s.Now().Add(time.Second))
	c, err = Open(d.Mount(nil), ".", options(1))
	must(t, err)
	if got, err := get(c, "f"); err != nil || !bytes.Equal(got, contentOf("f")) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
}

// FuzzFormats parses arbitrary bytes as a keyring and as a file, also with a correct checksum.
func FuzzFormats(f *testing.F) {
	inner := vfs.NewMem()
	c, err := Open(inner, "/", options(1))
	must(f, err)
	put(f, c, "f")
	keyring, _ := get(inner, KeyringName)
	file, _ := get(inner, "f")
	f.Add(keyring)
	f.Add(keyring[:len(keyring)-5])
	f.Add(file)
	f.Add(file[:headerSize-4])
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, b := range [][]byte{b, appendChecksum(bytes.Clone(b))} {
			if _, err := ParseKeyring("x", b, []Key{{1}}); (err == nil) != bytes.Equal(b, keyring) {
				t.Fatalf("keyring: %v", err)
			}
			if content, err := c.ring.Decrypt("x", b); err == nil && len(content) > max(0, len(b)-headerSize) {
				t.Fatalf("%d bytes decrypt to %d", len(b), len(content))
			}
		}
	})
}
