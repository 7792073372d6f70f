// Package crashtest checks code that uses a vfs.FS against every state that a power loss could
// leave, at every point of a short history.
//
//	rec := crashtest.NewRecorder(disk.Config{})
//	store := open(rec)
//	for i := range int64(3) {
//		store.Put(i)
//		rec.Acknowledge(i + 1) // from here on, i+1 writes must survive
//	}
//	n, err := rec.Check(10_000, func(image *crashtest.Image) error {
//		return verify(open(image.FS()), image.Acknowledged)
//	})
//
// The fault model is that of package disk: any subset of the unsynced sectors, file sizes and
// directory operations survives. The number of images doubles with each of them, so a history
// should have at most about ten unsynced at a time.
//
// The code under test needs no simulation and may use goroutines: calls are serialized, and a sync
// takes no time. The check then covers the one order of calls that was recorded.
package crashtest
