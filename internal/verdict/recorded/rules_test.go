package recorded

import (
	"math/big"
	"strings"
	"testing"
)

var defaults, partial, incomplete = Options{}, Options{Partial: true}, Options{Incomplete: true}

// A counter that only grows must not fall between an earlier read and a last one that follows all writes.
func TestCounterDecrease(t *testing.T) {
	const start = "c info 10-90: inc x 5; inc x 1; " // the time-out of the first delays nothing
	checkVerdicts(t, []verdictCase{
		{"counter", start + "r x = 6; final: r x = 1", partial, violation, "fell from 6 to 1"},
		{"counter", start + "r x = 6; r x = 1", partial, unknown, "the counter fell"},
		{"counter", start + "r x = 1; final: r x = 6", partial, ok, "!fell|final-reads"},
		{"counter", start + "r x = 6; final: r x = 6", partial, ok, "!fell"},
		{"counter", start + "b 30-42: r x = 6; final: r x = 1", partial, ok, "!fell"},
		{"counter", start + "r x = 6; b 38-60: inc x 1; final: r x = 1", partial, ok, "!fell"},
		{"counter", start + "final: r x = 6; final: r x = 1", partial, violation, "!fell"}, // they disagree
		{"counter", start + "r x = 6; inc x -1; final: r x = 0", partial, ok, "!fell"},
		{"counter", start + "r x = 6; final: r x = 1", incomplete, ok, "!fell"},
	})
}

// The final reads that follow all writes must agree, and one of them must succeed.
func TestFinalReads(t *testing.T) {
	const failedLast = "add x 1; r x = [1]; add x 2; fail: r x"
	checkVerdicts(t, []verdictCase{
		{"set", "add x 1; final: r x = [1]; b final: r x = [1]", defaults, ok, "in 2 final reads"},
		{"set", "add x 1; final: r x = [1]; add x 2; final: r x = [1 2]", defaults, ok, ""},
		{"set", "b info: add x 2; add x 1; final: r x = [1]; final: r x = [1 2]", defaults, unknown, "disagree"},
		{"set", "b info: add x 2; add x 1; final: r x = [1 2]; final: r x = [1]", defaults, violation, "disagree"},
		{"set", "add x 1; r x = [1]; fail: add x 2", defaults, ok, "!warning"},
		{"set", failedLast, partial, unknown, "other reads cover 1 of 2"},
		{"set", failedLast, Options{Partial: true, HasMinReadBack: true}, ok, ""},
		{"broadcast", "b info: add x 1; r x = [1]; final fail: r x", defaults, unknown, "no final read succeeded;"},
		{"broadcast", "add x 1; b: r x = []; final: r x = [1]", defaults, ok, ""},
		{"pn-counter", "inc x 1; final fail: r x", defaults, unknown, "no final read succeeded"},
		{"pn-counter", "inc x 1; final: r x = 1; inc x 1; r x = 2", partial, ok, `\(1 of 2\)`},
		{"register", "w x 1; b info: w x 2; final: r x = 1; final: r x = 2", defaults, ok, ""},
	})
}

func TestSetsAndQueues(t *testing.T) {
	const three = "append x 1; append x 2; append x 3; "
	checkVerdicts(t, []verdictCase{
		{"set-full", "add x 1; r x = [1 1]", defaults, violation, "read twice"},
		{"set-full", "r x = [1]; r x = []", incomplete, violation, "1 was lost"},
		{"set-full", "add x 1; r x = [1]; add x 2", defaults, ok, ": 1 element present"},
		{"set-full", "add x 1; r x = [1]; info: r x = [9]", defaults, ok, ""},

		// Only an acknowledged enqueue must come out. Each dequeue of unknown outcome excuses one loss.
		{"total-queue", "b info: append x 1; append x 2; deq x = 2", defaults, ok, "2 elements enqueued"},
		{"total-queue", three + "deq x = [1 2]; fail: deq x = 3", defaults, violation, "3 was never dequeued"},
		{"total-queue", three + "deq x = [1 2]; info: deq x", defaults, unknown, "may have taken them"},
		{"total-queue", three + "b info: deq x; deq x = nil", defaults, violation, "problems[^:]*x: 1 was never[^:]*x: 2 was never[^:]*too few"},
		{"total-queue", "deq x = nil; " + three + "append x 4", defaults, unknown, "end the test with a drain"},
		{"fifo-queue", three + "deq x = 1; deq x = [3 2]", defaults, unknown, "drain"},
		{"fifo-queue", three + "deq x = 1; deq x = [2 2]", defaults, violation, ""},
	})
}

func TestKafkaAnomalies(t *testing.T) {
	const sent, pollAll = "append x 7 = 0; append x 8 = 1; append x 9 = 2; ", "c: scan = {x:[0 7] x:[1 8] x:[2 9]}"
	checkVerdicts(t, []verdictCase{
		{"kafka", sent + pollAll + "; b info: scan = {x:[3 5]}", defaults, ok, "!warning"},
		{"kafka", sent + "scan = {x:[0 7]}", defaults, unknown, "2 acknowledged messages never polled"},
		{"kafka", sent + "scan = {x:[2 9]}; b: scan = {x:[0 7]}", defaults, violation, "lost write: no poll returned 8"},
		{"kafka", sent + pollAll + "; scan = {x:[0 8]}", defaults, violation, "offset 0 holds both 7 and 8"},
		{"kafka", sent + pollAll + "; scan = {x:[0 7] x:[2 9]}", defaults, violation, "!warning"},
		{"kafka", "scan = {x:[0 7]}", defaults, violation, "no client sent"},
		{"kafka", "fail: append x 7; scan = {x:[0 7]}", defaults, violation, "aborted read"},
		{"kafka", "scan = {x:[0 7]}; append x 7 = 0", defaults, violation, "before its send began"},
		{"kafka", "append x 7 = 0; scan = {x:[0 7] x:[1 7]}", defaults, violation, "duplicate: 7"},
		{"kafka", "b 10-38: append x 8 = 1; c: append x 9 = 2; append x 7 = 0; " + pollAll, defaults, ok, "op 2 got offset 0 after op 1"},
	})
}

func TestOrderedWrites(t *testing.T) {
	const rising, subkeys = "add x 1; add x 2; r x = {1:1 2:2}", "w x 1; r x = {1:1 0:1}"
	onY := func(text string) string { return strings.ReplaceAll(text, "x", "y") }
	checkVerdicts(t, []verdictCase{
		{"comments", "add x 1; add x 2; add x 3; r x = [3 1]", defaults, violation, "2 is missing"},
		{"comments", "add x 1; add x 2; r x = [1 2]; fail: add x 3", defaults, ok, "writes 2, reads 1"},

		// Each subkey has its own transaction, so a failed write explains a read.
		{"sequential", "fail: " + subkeys, defaults, ok, ""},
		{"sequential", subkeys + "; r y = {1:nil 0:nil}", defaults, ok, ": 2 reads saw"},
		{"sequential", subkeys + "; r y = {1:1 0:1}", defaults, violation, "no client wrote"},
		{"sequential", subkeys + strings.Repeat("; w y 1", 9), defaults, ok, ""}, // no floor on reading back

		{"monotonic", "a: ; w x 9; " + rising + "; add x 3", defaults, ok, ""},
		{"monotonic", "add x 3; " + rising, defaults, violation, "3 was lost"},
		{"monotonic", "b info: add x; add x 1; r x = {1:1 2:2}", defaults, ok, ""},
		{"monotonic", "add x 1; add x 2; r x = {b:1 a:2}", defaults, unknown, "neither a number nor a time"},

		// Independent keys get the worst verdict, but are vacuous only if all of them are.
		{"monotonic", rising + "; " + onY(rising), defaults, ok, "!nothing to check"},
		{"monotonic", "add x 3; " + rising + "; " + onY(rising), defaults, violation, "1 of 2 independent keys, such as key x"},
		{"monotonic", rising + "; add y 1", defaults, ok, "nothing to check on 1 key"},
	})
}

// Without -total, the first read of all accounts sets it. It counts each account once, before any own write.
func TestBankTotal(t *testing.T) {
	const transfer = "inc x -1, inc y 1; "
	checkVerdicts(t, []verdictCase{
		{"bank", "r x = 5, r x = 5, r y = 5; " + transfer + "r x = 4, r y = 6", defaults, ok, "saw 10"},
		{"bank", "w x 9, r x = 9, r y = 5, w x 5; r x = 5, r y = 5; r x = 5, r y = 5", defaults, ok, "saw 10"},
		{"bank", "r x = 5, r y = 5; " + transfer + "final: r x = 4, r y = 7", defaults, violation, "saw 11"},
		{"bank", transfer + "r x = 4", partial, vacuous, "no read of all 2 accounts"},
		{"bank", transfer + "r x = -1", partial, violation, "negative"},
		{"bank", "bank=1: r x = 5; bank=2: r x = 7; bank=1: w x 5; bank=1: r x = 5", defaults, ok, "2 independent keys"},
	})
}

func TestMutexOwnersAndContention(t *testing.T) {
	const acquire, release, uncontended = "cas x nil → 1; ", "cas x 1 → nil; ", "no client tried"
	const rival = "b refused: cas x nil → 1"
	checkVerdicts(t, []verdictCase{
		// Only a client that first appears after an unknown outcome may have inherited the lock.
		{"mutex", "info: " + acquire + "c: " + release + "c: " + acquire + rival, defaults, ok, ""},
		{"mutex", "c fail: " + acquire + "info: " + acquire + "c: " + release + "c: " + acquire + rival, defaults, unknown, "another held"},

		// A failed request holds nothing and frees nothing, but contends while it runs.
		{"mutex", "b fail: " + acquire + acquire + release + "b: cas x nil → 1", defaults, ok, uncontended},
		{"mutex", "b fail 10-22: " + acquire + acquire + release + "b: cas x nil → 1", defaults, ok, "!" + uncontended},
		{"mutex", acquire + "fail: " + release + rival, defaults, ok, "!" + uncontended},
	})
}

// Revisions follow real time, and each put has a new one.
func TestRevisions(t *testing.T) {
	checkVerdicts(t, []verdictCase{
		{"register", "b rev=2 10-28: r x = 1; rev=2: w x 1; rev=2: r x = 1; rev=3: w x 2", defaults, ok, "4 responses with revisions"},
		{"register", "rev=3 10-12: w x 1; b rev=2 10-14: r x = nil; rev=2: r x = 1", defaults, violation, "goes back to 2"},
		{"register", "rev=2: w x 1; b rev=2 12-20: w y 1; r x = 1", defaults, violation, "two puts"},
		{"register", "rev=2: r x = nil; rev=2: w x 1; r x = 1", defaults, violation, "before the put began"},
	})
}

func TestRegistersAndTheirOptions(t *testing.T) {
	racing := strings.Join(counted("c%d 1-9: w x %[1]d; d%[1]d 1-9: w x %[1]d", 1, 3), "; ") + "; r x = 1; r x = 2"
	checkVerdicts(t, []verdictCase{
		{"register", "w x 1; b: r x = 1", defaults, ok, "Tested:linearizable"},
		{"register", racing, defaults, violation, ""},
		{"register", racing, Options{Steps: 1}, unknown, ""},
		{"register", "r x = 1", Options{Initial: ":a"}, violation, ""},
		{"counter", "inc x -1; r x = 0", Options{Initial: "-9223372036854775808"}, violation, "not the sum"},
		// A client with several operations in flight has no order between a return and a call at one time.
		{"register", "10-12: w y 1; 11-13: w y 2; 20-25: w x 1; 25-30: r x = nil; r x = 1", defaults, ok, "!warning"},
		{"cas-register", "w x 1; fail: cas x 2 → 3 = 7; fail: cas x 2 → 3 = 1", defaults, violation, ""},
		{"etcd-register", "w x 1; fail=timeout: cas x 1 → 2; r x = 7", defaults, violation, ""},
	})
}

// With -partial true, a violation stands only if no missing operation can explain it.
func TestMissingOperations(t *testing.T) {
	checkVerdicts(t, []verdictCase{
		{"register", "w x 1; r x = nil", incomplete, violation, ""},
		{"register", "w x 1; r x = 5", Options{Incomplete: true, Initial: "5"}, violation, ""},
		{"register", "w x 1; w x 2; r x = 1; r x = 1", incomplete, violation, ""},
		{"cas-register", "w x 1; r x = 2; fail: cas x 7 → 8", incomplete, ok, "assumed 1 missing write"},
		{"cas-register", "w x 1; r x = 1; refused: cas x 1 → 2", incomplete, ok, "before compare-and-sets that failed"},
		{"counter", "inc x 3; inc x -1; r x = 0", incomplete, unknown, "may explain"},
		{"watch", "w x 7 = 1; w x 8 = 2; r x 0 = {x:[2 8]}", incomplete, unknown, "!not judged.*may explain"},
	})
}

// If all keys are those of a run, a model judges only its own part, as the run did.
func TestHistoriesOfRuns(t *testing.T) {
	keys := strings.NewReplacer("R", "s01/reg/0", "A", "s01/acct/0", "B", "s01/acct/1", "C", "s01/acct/2", "F", "s01/seq/1/").Replace
	// The transfer closes A. 16777416 is the balance 200 with the version 1.
	bank := keys("r A = nil, r B = nil, r C = nil, w A 100, w B 100, w C 100; r A = 100, r B = 100, del A, w B 16777416; " +
		"scan A {A:nil B:nil C:nil} = {B:16777416 C:100}; r A = nil, r B = 16777416, r C = 100; r A, r B, r C; scan A {A:nil B:nil C:nil}")
	sessions := Options{Consistency: "strong-session-serializable"}
	checkVerdicts(t, []verdictCase{
		{"register", keys("w R 1, add s01/set 1; r s01/ctr/0 = 7; r R = 1"), defaults, ok, ""},
		{"register", keys("w R 1; r R = 1; r y = 7"), defaults, violation, ""},
		{"register", "w t01/reg/0 1; r t01/reg/0 = 1; r t01/ctr/0 = 7", defaults, violation, ""},
		{"register", "r s01/ctr/0 = 7", defaults, violation, ""},
		{"bank", bank, defaults, ok, "2 reads of all accounts saw 300"},
		{"bank", bank, Options{Total: big.NewRat(299, 1)}, violation, "saw 300"},
		{"sequential", keys("w F0 1; w F1 1; r F1 = 1, r F0 = 1, r s01/seq/other = nil"), defaults, ok, ""},

		// A session is a client at one incarnation of a gateway.
		{"rw-register", keys("gateway=n1/1: w R 1; gateway=n1/1: r R = nil; b: r R = 1"), sessions, violation, ""},
		{"rw-register", keys("gateway=n1: w R 1; gateway=n1: r R = nil; b: r R = 1"), sessions, ok, ""},
	})
}
