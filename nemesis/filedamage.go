package nemesis

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// DamageFile damages one file of a node. Unlike after DamageStore, the disk stays in use.
const DamageFile Kind = 47

// FileFlipped inverts one bit. Only DamageFile takes it.
const FileFlipped Damage = "flipped"

func init() {
	define(DamageFile, definition{
		name: "file-damage", family: Disk, params: "damage files", needs: "damage files", lasting: true, nodes: true, named: true,
		doc: "the node crashes, one file that matches the pattern is flipped (one bit), truncated, emptied or removed, and the node restarts when the fault ends; " +
			"the damage stays; not for the database; drawn only if [faults] has damage, or kinds names it",
		validate: Fault.validateDamage,
		draw:     (*catalogue).fileDamage, onRequest: true,
		apply: (*Runner).damageFiles, cost: corruption,
		evidence: eachEndpoint, supported: implements[FileDamager],
	})
}

// FileDamager is a Target that can damage the files of a node that is down.
type FileDamager interface {
	// DamageFile damages one of the files that match a pattern, on a disk from 1, or on any for 0.
	DamageFile(node string, disk int, pattern string, d Damage) error
}

// fileDamages returns what DamageFile can do.
func fileDamages() []Damage { return []Damage{FileFlipped, FileTruncated, FileEmptied, FileRemoved} }

// validateDamage returns an error if the fault's kind cannot do its damage.
func (f Fault) validateDamage() error {
	known := Damages()
	if f.Kind == DamageFile {
		known = fileDamages()
	}
	if !slices.Contains(known, f.Damage) {
		return fmt.Errorf("damage=%s: use one of %v", f.Damage, known)
	}
	return nil
}

// CheckFilePattern returns an error if a plan cannot name files by the pattern.
func CheckFilePattern(pattern string) error {
	_, err := path.Match(pattern, "")
	if err != nil || !isName(strings.Map(letterForGlob, pattern)) {
		return errors.New("use a shell pattern without spaces, such as *.blk or /data/wal/*")
	}
	return nil
}

// letterForGlob maps the punctuation that a pattern may have, and a name may not, to a letter.
func letterForGlob(r rune) rune {
	if strings.ContainsRune("*?[]^/$@+~:", r) {
		return 'x'
	}
	return r
}

func parseFiles(f *Fault, pattern string) error {
	f.Files = pattern
	return CheckFilePattern(pattern)
}

// damageFiles takes the victims down, and damages a file of each.
func (r *Runner) damageFiles(x *running, o *occurrence) {
	target, ok := r.t.(FileDamager)
	if !ok {
		x.reason = "the system under test does not support this fault"
		return
	}
	r.takeDown(x, o, "had no such file to damage", func(names []string) []string {
		return succeeded(names, func(name string) bool {
			r.t.Crash(name)
			err := target.DamageFile(name, int(x.Disk), x.Files, x.Damage)
			o.recordAction(name, err == nil, fmt.Sprint(err))
			return err == nil
		})
	})
}

// fileDamage draws the files and the damage. Flips are the most frequent, since they are the
// hardest to detect.
func (g *catalogue) fileDamage(f *Fault) {
	f.Damage, f.Files = pick(g.Rand, append(fileDamages(), FileFlipped, FileFlipped)), "*"
	if len(g.Damage) > 0 {
		f.Files = pick(g.Rand, g.Damage)
	}
}

// damagedFiles damages files that match Bounds.Damage: for every seed if Bounds.Kinds names the
// fault, and otherwise for half of them. Plan.leaves limits the victims to a minority.
func (g *swarm) damagedFiles() {
	if len(g.Damage) == 0 || len(g.allowedKinds(DamageFile)) == 0 {
		return
	}
	if g.Kinds == nil && g.one(2) {
		return
	}
	for _, victim := range g.shuffled() {
		for range 1 + g.IntN(g.Strength) {
			f := Fault{Kind: DamageFile, Who: [][]string{{victim.Name}}, Times: 1, For: g.between(10*time.Millisecond, g.Election)}
			f.At.T = g.From + g.below(g.To-g.From)
			g.fileDamage(&f)
			if slices.Contains(g.membersAt(f.At.T), victim) {
				g.accept(f)
			}
		}
	}
}
