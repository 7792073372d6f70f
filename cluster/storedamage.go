package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/nemesis"
	"simulacrum/sim/disk"
)

// PrepareStoreDamage implements nemesis.StoreDamager. The damaged disk is then treated as a rotten one.
func (c *Cluster) PrepareStoreDamage(name string, f nemesis.StoreFault) func() nemesis.Effect {
	n := c.node(name)
	var sources []nemesis.Files
	if f.Damage == nemesis.FileOlder {
		sources = n.copyDisks()
	}
	return func() nemesis.Effect {
		if why := c.whySpared(n, f.Force); why != "" {
			return nemesis.Spared(why)
		}
		others := slices.DeleteFunc(slices.Clone(c.nodes), func(o *Node) bool { return o == n || !o.Joined() })
		if !f.Force && f.File == nemesis.AllFiles && slices.ContainsFunc(others, func(o *Node) bool { return !o.Running() }) {
			return nemesis.Spared("the store was spared, because a peer that could notice its loss was down")
		}
		if f.Damage == nemesis.FileForeign {
			if len(others) == 0 {
				return nemesis.Spared("there was no other node")
			}
			sources = others[c.sim.Rand("store damage").IntN(len(others))].copyDisks()
		}
		c.Crash(name)
		changed := c.damageDisks(n, f, sources)
		if changed == 0 {
			return nemesis.Spared("no file of " + name + " matched and changed")
		}
		n.rotten = n.id
		return &rot{cluster: c, node: n, id: n.id, damage: changed, forced: f.Force}
	}
}

// damagedFiles is a number of files, as a nemesis.Effect.
type damagedFiles int64

func (damagedFiles) Heal()          {}
func (n damagedFiles) Count() int64 { return int64(n) }

// copyDisks returns the files of each disk.
func (n *Node) copyDisks() (all []nemesis.Files) {
	for _, d := range n.Disks() {
		files := nemesis.Files{}
		for v := range d.Walk() {
			if !v.Dir {
				files[v.Path] = v.Bytes()
			}
		}
		all = append(all, files)
	}
	return all
}

// damageDisks applies a fault to the disks of a node that is down.
func (c *Cluster) damageDisks(n *Node, f nemesis.StoreFault, sources []nemesis.Files) (changed damagedFiles) {
	for i, before := range n.copyDisks() {
		var paths []string
		if f.File != nemesis.AllFiles {
			paths = slices.DeleteFunc(before.Paths(), func(p string) bool { return !strings.Contains(path.Base(p), f.File) })
		}
		if f.Disk != 0 && f.Disk != i+1 || f.File != nemesis.AllFiles && len(paths) == 0 {
			continue
		}
		if f.File == "" {
			paths = []string{paths[c.sim.Rand("store damage").IntN(len(paths))]}
		}
		var source nemesis.Files
		if len(sources) > 0 {
			source = sources[i%len(sources)]
		}
		changed += c.rewriteDisk(n.Disks()[i], before, f.Damage.Apply(before, source, paths...))
	}
	return changed
}

// rewriteDisk changes the files that differ between two states of a disk.
func (c *Cluster) rewriteDisk(d *disk.Disk, before, after nemesis.Files) (changed damagedFiles) {
	fs := d.Mount(nil)
	defer d.CrashProcess()
	paths := slices.Concat(before.Paths(), after.Paths())
	slices.Sort(paths)
	for _, p := range slices.Compact(paths) {
		old, existed := before[p]
		content, exists := after[p]
		if existed == exists && bytes.Equal(old, content) {
			continue
		}
		changed++
		what := "was removed"
		if exists {
			what = fmt.Sprintf("of %d bytes was replaced by %d bytes", len(old), len(content))
		}
		// Another fault of the disk may fail the change, which leaves other damage.
		if err := replaceFile(fs, p, content, exists); err != nil {
			what = "was damaged: " + err.Error()
		}
		c.sim.Remark("%s: %s %s", d.Name(), p, what)
	}
	return changed
}

// replaceFile durably writes a file, or removes it unless exists is set.
func replaceFile(fs vfs.FS, name string, content []byte, exists bool) error {
	if err := fs.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	dir, err := fs.OpenDir(path.Dir(name))
	if err != nil {
		return err
	}
	defer dir.Close()
	if !exists {
		return errors.Join(fs.Remove(name), dir.Sync())
	}
	f, err := fs.Create(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close(), dir.Sync())
}
