package program

import (
	"bytes"
	"hash/crc32"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/world"
)

// probeRareLine lets seeds aim faults at a program that they know nothing about. Programs log when
// their state changes, and the rare changes are the least tested.
const probeRareLine env.Probe = "guest: rare log line written, before the call returns"

const (
	// maxRareRepeats is how often a machine can write a kind of line before it stops being rare.
	maxRareRepeats = 2
	// maxMatchedLine is how much of a line is matched, in bytes.
	maxMatchedLine = 64 << 10
)

// triggers reaches the probes for the output, the syncs and the functions of one process.
type triggers struct {
	env      env.Env
	patterns nemesis.Patterns
	line     []byte         // that has no end yet
	repeats  map[uint32]int // by kind of line, over all processes of the machine; looked up only
}

func newTriggers(e env.Env) *triggers {
	repeats := world.Shared(e, "lines of "+e.Name(), func() map[uint32]int { return map[uint32]int{} })
	return &triggers{env: e, patterns: world.Patterns(e), repeats: repeats}
}

// output takes one write. It does not return if a fault kills the process.
func (t *triggers) output(text []byte) {
	for part := range bytes.Lines(text) {
		t.line = append(t.line, part[:min(len(part), maxMatchedLine-len(t.line))]...)
		if part[len(part)-1] != '\n' {
			return
		}
		line := bytes.TrimRight(t.line, "\r\n")
		t.line = t.line[:0]
		t.reach(t.patterns.Line(line))
		if kind := kindOfLine(line); t.repeats[kind] < maxRareRepeats {
			t.repeats[kind]++
			t.env.Probe(probeRareLine)
		}
	}
}

func (t *triggers) syncing(name string) { t.reach(t.patterns.Sync(name)) }

func (t *triggers) entering(function int) { t.env.Probe(t.patterns.Function(function)) }

func (t *triggers) reach(probes []env.Probe) {
	for _, p := range probes {
		t.env.Probe(p)
	}
}

// kindOfLine hashes the words of a line that have no digits, which leaves out times, IDs and counts.
func kindOfLine(line []byte) (sum uint32) {
	isSeparator := func(r rune) bool { return r == ' ' || r == '\t' || r == '"' || r == '=' || r == ',' }
	for word := range bytes.FieldsFuncSeq(line, isSeparator) {
		if !bytes.ContainsAny(word, "0123456789") {
			sum = crc32.Update(sum, crc32.IEEETable, word)
		}
	}
	return sum
}
