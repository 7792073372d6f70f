package overlay

import "slices"

// after returns an edit that inserts code after a text.
func after(file, text, code string) edit { return edit{file: file, old: text, new: text + code} }

// before returns an edit that inserts code before a text.
func before(file, text, code string) edit { return edit{file: file, old: text, new: code + text} }

// These texts are edited wherever they occur in a file.
const (
	mapWrite   = "\tm.writing ^= 1 // toggle, see comment on writing\n"
	allocation = "mallocgc("
)

// schedulerEdits let the seed decide which goroutine runs, and where goroutines switch. The code
// that they call is in std/runtime.
func schedulerEdits() []edit {
	const point = "\tsimPoint()\n"
	all := []edit{
		after("runtime/runtime2.go", "\tvalgrindStackID uintptr\n", "\tsim simState\n\tsimHold uint32\n\tsimLocks simLockState\n"),
		before("runtime/proc.go", "\tmain_init_done = make(chan bool)\n", "\tsimAttach()\n"),
		after("runtime/proc.go", "func newproc(fn *funcval) {\n", "\tsimSpawning()\n"),
		after("runtime/proc.go", "\tnewg.startpc = fn.fn\n", "\tsimCreated(newg, callergp)\n"),
		prepend("runtime/proc.go", "dropg()", "simLeaving(getg().m.curg)"),
		before("runtime/proc.go", "\t\tgp := pp.runq[h%uint32(len(pp.runq))].ptr()\n\t\tif atomic.CasRel(&pp.runqhead, h, h+1) { // cas-release, commits consume\n\t\t\treturn gp, false", "\t\tsimPick(pp, h, t)\n"),
		before("runtime/proc.go", "\t// Check the global runnable queue once in a while", "\tsimBusy()\n"),
		after("runtime/malloc.go", "func mallocgc(size uintptr, typ *_type, needzero bool) unsafe.Pointer {\n", "\tsimAllocating()\n"),

		after("runtime/chan.go", "func chansend(c *hchan, ep unsafe.Pointer, block bool, callerpc uintptr) bool {\n", point),
		after("runtime/chan.go", "func chanrecv(c *hchan, ep unsafe.Pointer, block bool) (selected, received bool) {\n", point),
		after("runtime/chan.go", "func closechan(c *hchan) {\n", point),
		after("runtime/select.go", "nsends, nrecvs int, block bool) (int, bool) {\n", point),

		after("sync/atomic/value.go", "func (v *Value) Store(val any) {\n", point),
		after("sync/atomic/value.go", "func (v *Value) Swap(new any) (old any) {\n", point),
		after("sync/atomic/value.go", "func (v *Value) CompareAndSwap(old, new any) (swapped bool) {\n", point),
		after("sync/atomic/type.go", "func (x *Pointer[T]) Store(val *T) {", " simPoint();"),
		after("sync/atomic/type.go", "func (x *Pointer[T]) Swap(new *T) (old *T) {", " simPoint();"),
		after("sync/atomic/type.go", "func (x *Pointer[T]) CompareAndSwap(old, new *T) (swapped bool) {\n", point),
	}
	// A switch in the middle of a map write lets the runtime's own check find concurrent use.
	for _, name := range []string{"map", "runtime", "runtime_fast32", "runtime_fast64", "runtime_faststr"} {
		all = append(all, after("internal/runtime/maps/"+name+".go", mapWrite, point))
	}
	return slices.Concat(all, atomicEdits(), lockEdits(), testingEdits(), preemptionEdits(), randomEdits(), clockEdits(),
		processorEdits(), outputEdits(), sideEffectEdits(), collectorEdits())
}

// preemptionEdits add the places between two steps, besides allocations, where a goroutine can be
// preempted.
func preemptionEdits() []edit {
	const done, effect = "; simStepDone()", "simBeforeEffect()"
	return slices.Concat(
		[]edit{
			after("runtime/chan.go", "\tchansend(c, elem, true, sys.GetCallerPC())", done),
			after("runtime/chan.go", "\tchanrecv(c, elem, true)", done),
			after("runtime/chan.go", "\t\tgoready(gp, 3)\n\t}", done),
			after("runtime/proc.go", "\t\tif mainStarted {\n\t\t\twakep()\n\t\t}\n\t})", done),
			after("sync/mutex.go", "\tm.mu.Unlock()", done),
			after("sync/waitgroup.go", "\twg.Add(-1)", done),
		},
		prependAll("runtime/proc.go", effect, "Gosched()", "goexit1()"),
		prependAll("runtime/sema.go", effect, "notifyListNotifyOne(l *notifyList)", "notifyListNotifyAll(l *notifyList)"),
		prependAll("runtime/time.go", effect, "timeSleep(ns int64)", "stopTimer(t *timeTimer) bool",
			"time_runtimeNow() (sec int64, nsec int32, mono int64)", "time_runtimeNano() int64"),
	)
}

// randomEdits take the random numbers that a program can observe from the goroutine's own streams.
func randomEdits() []edit {
	return []edit{
		prepend("runtime/rand.go", "rand() uint64", "if gp := getg(); gp == gp.m.curg && !gp.sim.quiet() { return gp.sim.random.next() }"),
		{"runtime/select.go", "cheaprandn(", "simChoose("},
		{"runtime/time.go", "t.rand = cheaprand()", "t.rand = simChoose(1 << 31)"},
		{"runtime/proc.go", "randomizeScheduler = raceenabled", "randomizeScheduler = false"},
	}
}

// clockEdits let the program's readings of the clock take time, but not those of the runtime, which
// reads it at random for its statistics.
func clockEdits() []edit {
	return []edit{
		{"runtime/os_wasip1.go", "clock_time_get(clockMonotonic, 0,", "clock_time_get(clockMonotonic, simFreeReading,"},
		{"runtime/time.go", "now = nanotime()\n\t}\n\twhen := now + ns", "now = simReadClock()\n\t}\n\twhen := now + ns"},
		{"runtime/timestub.go", "nsec, nanotime()", "nsec, simReadClock()"},
		{"runtime/time.go", "\treturn nanotime()\n", "\treturn simReadClock()\n"},
		before("runtime/proc.go", "\t\tlist, delta := netpoll(delay) //", "\t\tif delay != 0 { simRenewAllowances() }\n"),
	}
}

// processorEdits report the number of processors that the seed has drawn.
func processorEdits() []edit {
	return []edit{
		prepend("runtime/debug.go", "GOMAXPROCS(n int) int", "return simSetMaxProcs(n)"),
		prepend("runtime/debug.go", "SetDefaultGOMAXPROCS()", "simSetMaxProcs(NumCPU()); return"),
		prepend("runtime/debug.go", "NumCPU() int", "return int(simMachine.processors)"),
		{"runtime/metrics.go", "uint64(gomaxprocs)", "uint64(simMaxProcs)"},
		// A second P would need a second thread, whatever the environment asks for.
		{"runtime/proc.go", "\tif procresize(procs) != nil {", "\tif procresize(min(procs, 1)) != nil {"},
	}
}

// lockEdits record which goroutines hold and await each mutex, so that the host can find deadlocks.
func lockEdits() []edit {
	const locked = "simReadLocked(uintptr(unsafe.Pointer(rw)))\n"
	return []edit{
		{"internal/sync/mutex.go", "type Mutex struct {\n", "type Mutex struct {\n\towner uint32\n"},
		{"internal/sync/mutex.go", "func (m *Mutex) Lock() {\n", "func (m *Mutex) Lock() {\n\tm.lock()\n\tm.owner = simGoroutine()\n}\n\nfunc (m *Mutex) lock() {\n"},
		{"internal/sync/mutex.go", "func (m *Mutex) TryLock() bool {\n", "func (m *Mutex) TryLock() bool {\n\tif !m.tryLock() {\n\t\treturn false\n\t}\n\tm.owner = simGoroutine()\n\treturn true\n}\n\nfunc (m *Mutex) tryLock() bool {\n"},
		{"internal/sync/mutex.go", "func (m *Mutex) Unlock() {\n", "func (m *Mutex) Unlock() {\n\tm.owner = 0\n"},
		after("sync/rwmutex.go", "\t\truntime_SemacquireRWMutexR(&rw.readerSem, false, 0)\n\t}\n", locked),
		after("sync/rwmutex.go", "\t\tif rw.readerCount.CompareAndSwap(c, c+1) {\n", locked),
		after("sync/rwmutex.go", "func (rw *RWMutex) RUnlock() {\n", "\tsimReadUnlocked(uintptr(unsafe.Pointer(rw)))\n"),
		before("runtime/sema.go", "\t// Harder case:\n", "\tsimBlocking(gp, addr, reason)\n"),
	}
}

// testingEdits make a test binary report its events, give each test a schedule of its own, and let
// the goroutines settle before the binary exits.
func testingEdits() []edit {
	const file = "testing/testing.go"
	return []edit{
		after(file, "examples []InternalExample) *M {\n", "\tsimTestEvent(simTestsStarted)\n"),
		after(file, "\"testing: warning: no tests to run\")\n\t\t\tif ", "simTestEvent(simTestsMissing); "),
		after(file, "\tm.timer = time.AfterFunc(*timeout, func() {\n", "\t\tsimTestEvent(simTestsTimedOut)\n"),
		before(file, "\t\t\t\tfor _, test := range tests {\n", "simBeginRound();"),
		after(file, "\tif !ok || shouldFailFast() {\n\t\treturn true\n\t}", "; if t.parent == nil { simBeginTest(name) }"),
		// A test's goroutine ends without a further switch, and so before the next test begins.
		before(file, "t.signal <- signal", "if t.parent != nil { simPoint(); simMute() }; "),
		prepend(file, "(c *common) Fail()", "simTestFailing()"),
		prepend(file, "(c *common) SkipNow()", "simTestSkipping()"),
		after("syscall/env_unix.go", "\ti, ok := env[key]\n\tif !ok {", " simVariableMissing(key)"),
		after("runtime/proc.go", "func os_beforeExit(exitCode int) {\n", "\tsimSettle(exitCode)\n"),
	}
}

// signalEdits deliver the signals that the host sends.
func signalEdits() []edit {
	return []edit{
		{file: "runtime/os_wasm.go", old: "const _NSIG = 0\n", new: "const _NSIG = 65\n"},
		{file: "runtime/lock_wasip1.go", old: "\t\tGosched()\n", new: "\t\tif ns < 0 {\n\t\t\tsimAwaitSignal()\n\t\t} else {\n\t\t\tGosched()\n\t\t}\n"},
		// Before the scheduler looks at the timers, one of which a signal may reset. Held goroutines wake here too.
		before("runtime/proc.go", "\t// now and pollUntil are saved for work stealing later,", "\tsimWakeSignalWaiter()\n\tsimWakeReleased()\n\tsimDeliverSignal()\n"),
	}
}
