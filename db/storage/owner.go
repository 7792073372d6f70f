package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// Owner identifies the node that a store belongs to. With WatermarkKnob, the watermark and each
// table record it: replicas write similar files under equal names, so sizes and checksums do not
// reveal a file of another node. The zero Owner matches every other.
type Owner struct{ Cluster, Node uint64 }

const (
	ownerSize = 16
	// ownerMagic starts the first part of a table if that holds the owner. No handle points to this
	// part, so builds that do not know it skip it.
	ownerMagic = "simowner"
)

func (o Owner) encode(b []byte) []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, o.Cluster), o.Node)
}

func decodeOwner(b []byte) Owner {
	return Owner{binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])}
}

// checkOwner returns an error if another node wrote a file.
func (e *Engine) checkOwner(path string, found Owner) error {
	switch own := e.opts.Owner; {
	case found == own || found == Owner{} || own == Owner{}:
		return nil
	case found.Cluster != own.Cluster:
		return &CorruptionError{path, 0, "the file belongs to another cluster"}
	default:
		return &CorruptionError{path, 0, fmt.Sprintf("the file belongs to n%d, and this node is n%d", found.Node, own.Node)}
	}
}

// checkOwner returns an error if the table records another owner than the engine's.
func (t *table) checkOwner() error {
	if !t.e.limits.watermark {
		return nil
	}
	h := handle{size: uint64(len(ownerMagic) + ownerSize)}
	raw, err := t.readRaw(h, nil)
	if err != nil {
		return err
	}
	owner, found := bytes.CutPrefix(raw, []byte(ownerMagic))
	if !found || checksum(raw[:h.size], t.num, 0) != binary.LittleEndian.Uint32(raw[h.size:]) {
		return nil // the table starts with a data block
	}
	return t.e.checkOwner(t.name, decodeOwner(owner))
}
