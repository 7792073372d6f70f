package main

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/cockroachdb/pebble/v2/vfs"

	"simulacrum/simtest"
)

// entry is an entry of the Raft log. The value 0 marks a new leader's no-op.
type entry struct{ term, value int }

// record is a node's term, vote and last entry. A step appends at most one entry, so replaying the
// records rebuilds the log.
type record struct {
	term, vote, index int
	last              entry
}

const (
	journalName = "journal"
	recordSize  = 24 // five fields and a checksum
)

// journal is the file of a node's records.
type journal struct {
	file   vfs.File
	size   int64
	stored record // the last one
}

// openJournal returns the journal and the log, whose entry 0 is a sentinel. It rewrites the file,
// because the previous process may have left a tail that is torn or not synced.
func openJournal(fs vfs.FS) (*journal, []entry, error) {
	data, err := simtest.ReadFile(fs, journalName)
	if err != nil {
		return nil, nil, err
	}
	j, log := &journal{}, []entry{{}}
	for b := data; len(b) >= recordSize; b = b[recordSize:] {
		field := func(i int) int { return int(binary.BigEndian.Uint32(b[4*i:])) }
		if uint32(field(5)) != crc32.ChecksumIEEE(b[:recordSize-4]) {
			break
		}
		j.stored = record{field(0), field(1), field(2), entry{field(3), field(4)}}
		j.size += recordSize
		log = append(log[:j.stored.index], j.stored.last)
	}
	if err := simtest.WriteFile(fs, journalName, data[:j.size]); err != nil {
		return nil, nil, err
	}
	j.file, err = fs.OpenReadWrite(journalName, vfs.WriteCategoryUnspecified)
	return j, log, err
}

// store makes r durable.
func (j *journal) store(r record) error {
	if r == j.stored {
		return nil
	}
	b := make([]byte, 0, recordSize)
	for _, field := range []int{r.term, r.vote, r.index, r.last.term, r.last.value} {
		b = binary.BigEndian.AppendUint32(b, uint32(field))
	}
	if _, err := j.file.WriteAt(binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)), j.size); err != nil {
		return err
	}
	j.size, j.stored = j.size+recordSize, r
	return j.file.Sync()
}
