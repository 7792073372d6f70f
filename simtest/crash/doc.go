// Package crash tests that code which uses package os keeps its data through crashes.
//
//	func TestSave(t *testing.T) {
//		crash.CheckFile(t, crash.Options{Survives: crash.PowerLoss}, crash.File{Write: save})
//	}
//
// CheckKV, CheckLog, CheckQueue and CheckFile supply a workload and a model. Check takes your own.
// Each records the workload's file operations in the simulator, and tries a crash after every one.
// From each state, the store must recover, take more writes, and survive another restart. A failure
// is reduced, saved as a folder, and tried again natively. See docs/go-programs.md.
//
// Each process of the store is a new process of the test binary, which runs the test from its start
// to the call of this package. That part must therefore be fast, and make the same calls each time.
// The callbacks share no memory with the test or with earlier processes.
package crash
