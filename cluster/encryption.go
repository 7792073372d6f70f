package cluster

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/storage"
	"simulacrum/db/storage/crypt"
	"simulacrum/sim/disk"
)

// storeKeys returns the keys that the operator starts the node with, newest first, or nil without
// encryption. The store key changes with every second start. All earlier keys are given too,
// because a start may crash before it has rotated.
func (n *Node) storeKeys() []crypt.Key {
	if !n.encrypted {
		return nil
	}
	var keys []crypt.Key
	for generation := len(n.deaths) / 2; generation >= 0; generation-- {
		keys = append(keys, sha256.Sum256(fmt.Appendf(nil, "%s/%d", n.Name(), generation)))
	}
	return keys
}

// File is a file on a node's disk.
type File struct {
	Path      string
	Stored    []byte // the bytes on the disk
	Encrypted bool   // the node runs with encryption at rest
	// Content is the decrypted file. That of a table is followed by its compressed blocks in
	// decompressed form, so that a search finds all data in the file.
	Content []byte
}

// Files returns all files on the node's disks, whether the node is up or not. If some cannot be
// decrypted, it returns an error and their Content is nil.
func (n *Node) Files() (files []File, err error) {
	for _, d := range n.Disks() {
		more, diskErr := n.filesOn(d)
		files, err = append(files, more...), errors.Join(err, diskErr)
	}
	return files, err
}

func (n *Node) filesOn(d *disk.Disk) ([]File, error) {
	var files []File
	for v := range d.Walk() {
		if !v.Dir {
			b := v.Bytes()
			files = append(files, File{Path: v.Path, Stored: b, Content: b, Encrypted: n.encrypted})
		}
	}
	var err error
	if n.encrypted {
		err = decryptFiles(files, n.storeKeys())
	}
	for i, f := range files {
		if strings.HasSuffix(f.Path, ".sst") {
			files[i].Content = append(slices.Clip(f.Content), storage.ExpandBlocks(f.Content)...)
		}
	}
	return files, err
}

func decryptFiles(files []File, storeKeys []crypt.Key) error {
	const keyring = "/" + crypt.KeyringName
	ring, err := &crypt.Keyring{}, error(nil)
	if i := slices.IndexFunc(files, func(f File) bool { return f.Path == keyring }); i >= 0 {
		if parsed, parseErr := crypt.ParseKeyring(keyring, files[i].Stored, storeKeys); parseErr == nil {
			ring = parsed
		} else {
			err = parseErr
		}
	}
	for i, f := range files {
		if !strings.HasPrefix(f.Path, keyring) { // or its temporary file
			var decryptErr error
			files[i].Content, decryptErr = ring.Decrypt(f.Path, f.Stored)
			err = errors.Join(err, decryptErr)
		}
	}
	return err
}
