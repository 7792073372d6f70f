package overlay

import "slices"

// schedulerEdits let the seed decide which goroutine runs, and where goroutines switch. The code
// that they call is in std/runtime.
func schedulerEdits() []edit {
	all := []edit{
		// The compiler knows the offsets of the first fields.
		extend("runtime/runtime2.go", "g", "sim simState; simHold uint32; simLocks simLockState;"),
		before("runtime/proc.go", "\tif iscgo {\n", "\tsimAttach()\n").in("main"),
		prepend("runtime/proc.go", "newproc", "simSpawning()"),
		after("runtime/proc.go", "\tnewg.startpc = fn.fn\n", "\tsimCreated(newg, callergp)\n"),
		prepend("runtime/proc.go", "dropg", "simLeaving(getg().m.curg)"),
		before("runtime/proc.go", "gp := pp.runq[h%", "simPick(pp, h, t); ").in("runqget"),
		before("runtime/proc.go", "\t// Check the global runnable queue once in a while", "\tsimBusy()\n"),
		prepend("runtime/malloc.go", "mallocgc", "simAllocating()"),
	}
	return slices.Concat(all, stepEdits(), atomicEdits(), lockEdits(), testingEdits(), preemptionEdits(), randomEdits(), clockEdits(),
		processorEdits(), outputEdits(), sideEffectEdits(), collectorEdits())
}

// stepEdits put a scheduling point before each operation by which goroutines communicate.
func stepEdits() []edit {
	const point = "simPoint()"
	all := slices.Concat(
		prependAll("runtime/chan.go", point, "chansend", "chanrecv", "closechan"),
		prependAll("runtime/select.go", point, "selectgo"),
		prependAll("sync/atomic/value.go", point, "Value.Store", "Value.Swap", "Value.CompareAndSwap"),
		prependAll("sync/atomic/type.go", point, "Pointer.Store", "Pointer.Swap", "Pointer.CompareAndSwap"),
	)
	// A switch in the middle of a map write lets the runtime's own check find concurrent use.
	const mapWrite = "\tm.writing ^= 1 // toggle, see comment on writing\n"
	for _, name := range []string{"map", "runtime", "runtime_fast32", "runtime_fast64", "runtime_faststr"} {
		all = append(all, replaceAll("internal/runtime/maps/"+name+".go", mapWrite, mapWrite+"\t"+point+"\n"))
	}
	return all
}

// preemptionEdits add the places between two steps, besides allocations, where a goroutine can be
// preempted.
func preemptionEdits() []edit {
	const done, effect = "simStepDone()", "simBeforeEffect()"
	return slices.Concat(
		[]edit{
			extend("runtime/chan.go", "chansend1", done),
			extend("runtime/chan.go", "chanrecv1", done),
			extend("runtime/chan.go", "closechan", done),
			extend("runtime/proc.go", "newproc", done),
			extend("sync/mutex.go", "Mutex.Unlock", done),
			extend("sync/waitgroup.go", "WaitGroup.Done", done),
		},
		prependAll("runtime/proc.go", effect, "Gosched", "goexit1"),
		prependAll("runtime/sema.go", effect, "notifyListNotifyOne", "notifyListNotifyAll"),
		prependAll("runtime/time.go", effect, "timeSleep", "stopTimer", "time_runtimeNow", "time_runtimeNano"),
	)
}

// randomEdits take the random numbers that a program can observe from the goroutine's own streams.
func randomEdits() []edit {
	return []edit{
		prepend("runtime/rand.go", "rand", "if gp := getg(); gp == gp.m.curg && !gp.sim.quiet() { return gp.sim.random.next() }"),
		replace("runtime/select.go", "cheaprandn(", "simChoose("),
		replace("runtime/time.go", "t.rand = cheaprand()", "t.rand = simChoose(1 << 31)"),
		replace("runtime/proc.go", "randomizeScheduler = raceenabled", "randomizeScheduler = false"),
	}
}

// clockEdits let the program's readings of the clock take time, but not those of the runtime, which
// reads it at random for its statistics. Most readings need no host call.
func clockEdits() []edit {
	return []edit{
		replace("runtime/os_wasip1.go", "clock_time_get(clockMonotonic, 0,", "clock_time_get(clockMonotonic, simFreeReading,"),
		prepend("runtime/os_wasip1.go", "nanotime1", "if simClock.limit != 0 { return simClock.mono.current }"),
		prepend("runtime/os_wasip1.go", "walltime1",
			"if simAdvanceClock() { now := uint64(simClock.wall.current); return int64(now / 1e9), int32(now % 1e9) }"),
		replace("runtime/time.go", "now = nanotime()\n\t}\n\twhen := now + ns", "now = simReadClock()\n\t}\n\twhen := now + ns"),
		replace("runtime/timestub.go", "nsec, nanotime()", "nsec, simReadClock()"),
		replace("runtime/time.go", "\treturn nanotime()\n", "\treturn simReadClock()\n"),
		before("runtime/proc.go", "\t\tlist, delta := netpoll(delay) //", "\t\tif delay != 0 { simRenewAllowances() }\n"),
	}
}

// processorEdits report the number of processors that the seed has drawn.
func processorEdits() []edit {
	return []edit{
		prepend("runtime/debug.go", "GOMAXPROCS", "return simSetMaxProcs(n)"),
		prepend("runtime/debug.go", "SetDefaultGOMAXPROCS", "simSetMaxProcs(NumCPU()); return"),
		prepend("runtime/debug.go", "NumCPU", "return int(simMachine.processors)"),
		replace("runtime/metrics.go", "uint64(gomaxprocs)", "uint64(simMaxProcs)"),
		// A second P would need a second thread, whatever the environment asks for.
		replace("runtime/proc.go", "\tif procresize(procs) != nil {", "\tif procresize(min(procs, 1)) != nil {"),
	}
}

// mutexLock replaces Mutex.Lock. Half of a server's steps are those of mutexes, so Lock and Unlock
// bypass package atomic unless the race detector needs it.
const mutexLock = `func (m *Mutex) Lock() {
	if race.Enabled {
		m.lock()
	} else {
		simPoint()
		if m.state == 0 {
			m.state = mutexLocked
		} else {
			m.lockSlow()
		}
	}
	m.owner = simGoroutine()
}
`

// lockEdits record which goroutines hold and await each mutex, so that the host can find deadlocks.
func lockEdits() []edit {
	const mutex, locked = "internal/sync/mutex.go", "simReadLocked(uintptr(unsafe.Pointer(rw)))\n"
	return []edit{
		prepend(mutex, "Mutex", "owner uint32"),
		rename(mutex, "Mutex.Lock", "lock"),
		declare(mutex, mutexLock),
		rename(mutex, "Mutex.TryLock", "tryLock"),
		declare(mutex, "func (m *Mutex) TryLock() bool {\n\tif !m.tryLock() {\n\t\treturn false\n\t}\n\tm.owner = simGoroutine()\n\treturn true\n}\n"),
		prepend(mutex, "Mutex.Unlock", "m.owner = 0; if !race.Enabled { simPoint(); m.state -= mutexLocked; if m.state != 0 { m.unlockSlow(m.state) }; return }"),
		after("sync/rwmutex.go", "\t\truntime_SemacquireRWMutexR(&rw.readerSem, false, 0)\n\t}\n", locked),
		after("sync/rwmutex.go", "\t\tif rw.readerCount.CompareAndSwap(c, c+1) {\n", locked),
		prepend("sync/rwmutex.go", "RWMutex.RUnlock", "simReadUnlocked(uintptr(unsafe.Pointer(rw)))"),
		before("runtime/sema.go", "\t// Harder case:\n", "\tsimBlocking(gp, addr, reason)\n"),
	}
}

// testingEdits make a test binary report its events, give each test a schedule of its own, and let
// the goroutines settle before the binary exits.
func testingEdits() []edit {
	const file = "testing/testing.go"
	return []edit{
		prepend(file, "MainStart", "simTestEvent(simTestsStarted)"),
		after(file, "\"testing: warning: no tests to run\")\n\t\t\tif ", "simTestEvent(simTestsMissing); "),
		after(file, "\tm.timer = time.AfterFunc(*timeout, func() {\n", "\t\tsimTestEvent(simTestsTimedOut)\n"),
		before(file, "\t\t\t\tfor _, test := range tests {\n", "simBeginRound();"),
		after(file, "\tif !ok || shouldFailFast() {\n\t\treturn true\n\t}", "; if t.parent == nil { simBeginTest(name) }"),
		// A test's goroutine ends without a further switch, and so before the next test begins.
		before(file, "t.signal <- signal", "if t.parent != nil { simPoint(); simMute() }; "),
		prepend(file, "common.Fail", "simTestFailing()"),
		prepend(file, "common.SkipNow", "simTestSkipping()"),
		after("syscall/env_unix.go", "\ti, ok := env[key]\n\tif !ok {", " simVariableMissing(key)"),
		prepend("runtime/proc.go", "os_beforeExit", "simSettle(exitCode)"),
	}
}

// signalEdits deliver the signals that the host sends.
func signalEdits() []edit {
	return []edit{
		replace("runtime/os_wasm.go", "const _NSIG = 0\n", "const _NSIG = 65\n"),
		replace("runtime/lock_wasip1.go", "\t\tGosched()\n", "\t\tif ns < 0 {\n\t\t\tsimAwaitSignal()\n\t\t} else {\n\t\t\tGosched()\n\t\t}\n"),
		// Before the scheduler looks at the timers, one of which a signal may reset. Held goroutines wake here too.
		before("runtime/proc.go", "\t// now and pollUntil are saved for work stealing later,", "\tsimWakeSignalWaiter()\n\tsimWakeReleased()\n\tsimDeliverSignal()\n"),
	}
}
