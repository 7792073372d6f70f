package nemesis

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
)

// DamageStore is an operator's mistake with the files of a stopped node.
const DamageStore Kind = 45

func init() {
	define(DamageStore, definition{
		name: "store-damage", family: Disk, params: "damage file", needs: "damage", lasting: true, nodes: true, named: true, stores: true,
		doc: "halfway through, the node crashes, and restarts with files that are removed, emptied, truncated, older (from the fault's start) or foreign (another node's); " +
			"file is a part of their names, or all (default: one at random); the disk is replaced as after bit-rot; drawn only if kinds names it",
		validate: Fault.validateDamage,
		draw:     (*catalogue).storeDamage, onRequest: true,
		apply: (*Runner).damageStores, cost: corruption,
		evidence: eachEndpoint, supported: implements[StoreDamager],
	})
}

// Damage is what DamageStore does to a file.
type Damage string

// The kinds of damage.
const (
	FileRemoved   Damage = "removed"
	FileEmptied   Damage = "emptied"
	FileTruncated Damage = "truncated"
	FileOlder     Damage = "older"
	FileForeign   Damage = "foreign"
)

// AllFiles selects the whole store.
const AllFiles = "all"

// Damages returns what DamageStore can do.
func Damages() []Damage {
	return []Damage{FileRemoved, FileEmptied, FileTruncated, FileOlder, FileForeign}
}

func parseDamage(f *Fault, s string) error {
	if !slices.Contains(Damages(), Damage(s)) && Damage(s) != FileFlipped {
		return fmt.Errorf("use one of %v, or for %s one of %v", Damages(), DamageFile, fileDamages())
	}
	f.Damage = Damage(s)
	return nil
}

func parseFile(f *Fault, s string) error {
	if !isName(s) {
		return fmt.Errorf("use a part of a file's name, such as .log or MANIFEST, or %s", AllFiles)
	}
	f.File = s
	return nil
}

// StoreFault describes the damage to one node.
type StoreFault struct {
	Damage Damage
	File   string // as in Fault
	Disk   int    // from 1; 0: all
	Force  bool   // as in DiskFault
}

// StoreDamager is a Target whose nodes are meant to detect damaged stores.
type StoreDamager interface {
	// PrepareStoreDamage takes the copy for FileOlder. The function that it returns crashes the node
	// and damages its files. The effect counts those files, or is Spared.
	PrepareStoreDamage(node string, f StoreFault) func() Effect
}

// usualDamageDelay is when a fault without a duration does its damage.
const usualDamageDelay = time.Second

func (r *Runner) damageStores(x *running, o *occurrence) {
	x.reason = "it ended before it damaged a file"
	target, ok := r.t.(StoreDamager)
	if !ok {
		return
	}
	var effects []Effect
	healed := false
	o.count = func() int64 { return sumOf(effects)() }
	o.heal = func() {
		healed = true
		for _, e := range effects {
			e.Heal()
		}
	}
	for _, name := range r.victims(x) {
		damage := target.PrepareStoreDamage(name, StoreFault{x.Damage, x.File, int(x.Disk), !x.maySpare()})
		r.after(cmp.Or(x.For/2, usualDamageDelay), func() {
			if healed {
				return
			}
			effect := damage()
			effects = append(effects, effect)
			if why, spared := effect.(Spared); spared {
				x.reason = string(why)
			}
			o.record(evidence{item: name, effects: effect.Count(), whyNot: x.reason})
			if r.endpoint(name).down == 0 {
				r.launch(name)
			}
		})
	}
}

func (g *catalogue) storeDamage(f *Fault) {
	f.Damage = pick(g.Rand, Damages())
	if g.one(3) {
		f.File = AllFiles
	}
}

// Files maps the paths of a store's files to their contents.
type Files map[string][]byte

// Apply returns a store after the damage to some of its paths, or to the whole store if there are
// none. source is the older copy or the other node's store.
func (d Damage) Apply(store, source Files, paths ...string) Files {
	if len(paths) == 0 {
		if d == FileOlder || d == FileForeign {
			return source
		}
		paths = store.Paths()
	}
	damaged := maps.Clone(store)
	for _, path := range paths {
		switch d {
		case FileRemoved:
			delete(damaged, path)
		case FileEmptied:
			damaged[path] = nil
		case FileTruncated:
			damaged[path] = store[path][:len(store[path])/2]
		default:
			if other := source.counterpart(path); other != "" {
				damaged[path] = source[other]
			}
		}
	}
	return damaged
}

// Paths returns the paths in order.
func (f Files) Paths() []string { return slices.Sorted(maps.Keys(f)) }

// counterpart returns path if it exists, or else the last path that differs only in its digits, or "".
func (f Files) counterpart(path string) (found string) {
	pattern := func(s string) []string { return strings.FieldsFunc(s, unicode.IsDigit) }
	for _, other := range f.Paths() {
		if other == path {
			return path
		}
		if slices.Equal(pattern(other), pattern(path)) {
			found = other
		}
	}
	return found
}
