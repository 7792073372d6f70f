// Package crypt is encryption at rest, as a vfs.FS on top of another.
//
//	store key ──AES-GCM──► KEYS: data keys ──AES-CTR──► files
//	(never on the disk)                                 header: data key's ID, nonce
//
// The operator supplies the store key. Data keys are generated, and the newest one encrypts new
// files. A file keeps its data key for life; a key is dropped when no file uses it any more.
// Changing the store key rewrites only KEYS.
//
// # Fault model
//
// A file's header fills one sector and each byte is encrypted on its own. Sectors of the plaintext
// are therefore sectors of the disk, and a power loss damages no more than it would without
// encryption. A sector that it drops decrypts to noise and not to zeros; see File.Ciphertext. A
// file without a header was never synced, and reads as empty.
//
// KEYS is replaced by a rename, and a data key is durable before its first use. After a crash at
// any point of a rotation, every file is readable with the old or the new store key.
//
// # Limits
//
// The layer hides the contents of files from a reader of the raw disk. It does not hide names
// and sizes. It does not authenticate contents: a flipped bit stays a flipped bit, for the
// checksums of the application to find. Overwriting part of a file reuses its key stream, so two
// images of the disk reveal the XOR of both contents; append-only files are not affected. Keys and
// nonces are as unpredictable as Options.Rand, and a simulation's streams follow from its seed.
//
// An FS is not safe for concurrent use by goroutines. Tasks, which switch only in Sync, may share it.
package crypt
