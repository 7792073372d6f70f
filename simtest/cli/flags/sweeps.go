package flags

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
)

// maxSeeds is the largest number of seeds in one sweep.
const maxSeeds = 1 << 32

func (o *Options) parseRange(s string) (err error) {
	if count, commit, ok := strings.Cut(s, "@"); ok {
		return o.parseCommit(s, count, commit)
	}
	from, to, ok := strings.Cut(s, "-")
	if !ok {
		return fmt.Errorf("%q is not a range: write -seeds 1-1000", s)
	}
	if o.First, err = ParseSeed(from); err != nil {
		return err
	}
	if o.Last, err = ParseSeed(to); err != nil {
		return err
	}
	if o.Last < o.First || o.Last-o.First >= maxSeeds {
		return fmt.Errorf("%q is not a range: put the lower seed first, and use at most 2^32 seeds", s)
	}
	o.Sweep = true
	return nil
}

// hashedRanges is how many beginnings a range of seeds that follows from a hash can have.
// They lie 100 seeds apart, where sweeps begin their blocks.
const hashedRanges = 10_000_000_000

// parseCommit takes seeds that follow from a commit's hash: each commit tries others, and
// all jobs of one commit the same.
func (o *Options) parseCommit(s, count, commit string) error {
	n, err := strconv.ParseUint(count, 10, 64)
	if err != nil || n == 0 || n > maxSeeds {
		return fmt.Errorf("%q is not a range: write -seeds 200@COMMIT for 200 seeds", s)
	}
	digits := strings.ToLower(commit)
	if len(digits) < 7 || len(digits) > 64 || strings.Trim(digits, "0123456789abcdef") != "" {
		return fmt.Errorf("%q names no commit: the @ must be followed by a hash of 7 to 64 hexadecimal digits, such as that of git rev-parse HEAD", s)
	}
	sum := sha256.Sum256([]byte(digits))
	o.First = 1 + 100*(binary.BigEndian.Uint64(sum[:])%hashedRanges)
	o.Last, o.Sweep = o.First+n-1, true
	return nil
}

// ParseSeeds sets First and Last from the value of -seeds, for a subcommand with flags of its own.
func (o *Options) ParseSeeds(s string) error { return o.parseRange(s) }
