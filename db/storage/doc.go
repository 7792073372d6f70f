// Package storage is the log-structured engine under a store: an ordered map of
// bytes whose commits are atomic, durable when asked, and never wait.
//
//	Commit ──► memtable (visible at once)          reads: memtables, level 0, 1 … 6
//	   │           │ full                                    newest first
//	   ▼           ▼
//	queued      immutable ──flush task──► level 0 ──compaction task──► level 1 … 6
//	records     memtables                    │                            │
//	   │                                     └────── manifest ◄───────────┘
//	log task: write, sync, done()                       ▲
//	   ▼                                              CURRENT
//	NNNNNN.log (removed when the manifest has its contents in tables)
//
// Tables may have Bloom filters and compressed blocks, compaction is leveled or tiered, and Encrypt
// puts all files behind package crypt. Knobs select these; simulate -list knobs describes them.
//
// What is too large for one record, or for memory, is written to a table first and
// committed by naming that (Stage).
//
// Three tasks wait for the disk, and nobody else does but who stages a table: one
// writes and syncs the log, one flushes, one compacts. Reads look into memory and
// into files, which costs time (ClassKey, ClassDiskRead) but never parks.
//
// # What may fail under it
//
// A power loss keeps any subset of the 512-byte sectors, file sizes and directory
// entries that were written and not synced. A process crash keeps the page cache,
// so that a later incarnation may read what is not durable. A write or sync may
// fail, once or for ever. Durable bytes may rot.
//
// # What it promises nevertheless
//
//   - After any crash the store holds a prefix of the commits, each whole or not at
//     all, and every commit that was acknowledged as synced (with all before it).
//   - A failed write or sync ends the process (Env.Fatal): what the device holds is
//     unknown then, and a later sync that succeeds proves nothing.
//   - Rotten bytes are an error that names file and offset, at Open or at the read
//     that meets them; never a wrong answer, never a panic. One thing cannot be
//     told from a torn tail: rot in one of the last records of the newest log, if
//     some sector of it was written with nothing but zeros, or a lost write of those
//     records. The sync marker (knob storage.log.marker) detects both.
//   - With storage.watermark, Open returns a CorruptionError if a file that it needs was
//     removed, truncated, or replaced by an older copy or by another Owner's. An older copy
//     of all files is a valid store, which db/server detects.
//   - The same operations on the same environment write the same bytes.
//
// # How recovery stays simple
//
// Log files are never reused, and a new one is created only when its predecessor is
// synced to its end: so only the newest log can be torn, and the intact part of the
// logs is a prefix. Open replays logs into tables and writes a new manifest before
// it removes anything or creates a log; so what Open shows is durable, a crash
// during recovery finds the same logs again, and records behind a tear can never
// come back to life under new ones.
//
// # Compaction and stalls
//
// Leveled compaction leaves large tables of the output level in place if no merged key falls into
// them, so a load in key order does not rewrite earlier rows.
//
// Tiered compaction treats each level as one sorted run, and merges a run only when the newer ones
// together reach its size. It merges all runs when the newer ones exceed twice the oldest. On a
// nearly full disk it follows the leveled rules, which need less space.
//
// A compaction leaves space for the log, the flushes and a recovery. It does not start unless its
// output is likely to fit, and removes its output if the free space falls to that reserve. After
// Reclaim, larger compactions are tried too, since most of their input may be deleted.
//
// While level 0 is over its limit and a compaction is running, each log sync waits for it, at most
// storage.stall.max, and the rate limit is lifted.
//
// # Damage
//
// The checksum of every block and log record starts from its file number and offset, so an intact
// block that is read from the wrong place is an error. With the scrubber on, damage is contained by
// its place:
//
//   - index, filter or footer of a table: the table is rewritten from the copy in memory.
//   - a data block: Requests that need the block fail and are retried. Each replica with keys in it
//     gives up its lease and is removed from its range, and the block is dropped. The allocator
//     then adds a new replica. Other ranges keep serving.
//   - a block with the store's own keys, or one that Raft must read; a block that is not repaired
//     within a minute: the store fails, as it does for all damage without the scrubber.
//
// A replica is removed only if its range has two other voters and all of them are live. Compaction
// pauses until the block is dropped.
package storage
