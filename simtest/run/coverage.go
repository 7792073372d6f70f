package run

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
)

// CoverageFile is the name of the coverage profile in the folder of a run or a sweep.
const CoverageFile = "coverage.out"

// Coverage lists the blocks of guest programs that were executed. It is sorted by hash.
type Coverage []PackageCoverage

// PackageCoverage is the coverage of one version of a package.
type PackageCoverage struct {
	// Hash identifies the package and its blocks, in hexadecimal digits.
	Hash string `json:"hash"`
	// Executed has bit i%8 of byte i/8 set if block i was executed.
	Executed []byte `json:"executed"`
	// Blocks are the lines of a Go coverage profile without their counts. They are the same in every
	// run, so they are not stored with each.
	Blocks []string `json:"-"`
}

func (p *PackageCoverage) executed(block int) bool {
	return block/8 < len(p.Executed) && p.Executed[block/8]&(1<<(block%8)) != 0
}

// Union returns the blocks that either has executed, without Blocks. It changes neither.
func (c Coverage) Union(other Coverage) (sum Coverage) {
	for _, p := range slices.Concat(c, other) {
		i, found := slices.BinarySearchFunc(sum, p.Hash, func(p PackageCoverage, hash string) int { return cmp.Compare(p.Hash, hash) })
		if !found {
			sum = slices.Insert(sum, i, PackageCoverage{Hash: p.Hash, Executed: slices.Clone(p.Executed)})
			continue
		}
		for j := range min(len(p.Executed), len(sum[i].Executed)) {
			sum[i].Executed[j] |= p.Executed[j]
		}
	}
	return sum
}

// Features returns a sorted hash of each executed block. They are the same in every process.
func (c Coverage) Features() (all []uint64) {
	for _, p := range c {
		h := fnv.New64a()
		h.Write([]byte(p.Hash))
		for block := range 8 * len(p.Executed) {
			if p.executed(block) {
				all = append(all, h.Sum64()+uint64(block))
			}
		}
	}
	slices.Sort(all)
	return all
}

// Profile returns the coverage in the format of go test -coverprofile, or nil if there is none. It
// needs Blocks. It also counts the statements that were executed, and all of them.
func (c Coverage) Profile() (profile []byte, executed, total int) {
	var lines []string
	for _, p := range c {
		for i, block := range p.Blocks {
			statements, _ := strconv.Atoi(block[strings.LastIndexByte(block, ' ')+1:])
			count := 0
			if total += statements; p.executed(i) {
				count, executed = 1, executed+statements
			}
			lines = append(lines, fmt.Sprintf("%s %d\n", block, count))
		}
	}
	if len(lines) == 0 {
		return nil, 0, 0
	}
	return []byte("mode: set\n" + strings.Join(lines, "")), executed, total
}
