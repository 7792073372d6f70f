package recorded

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/toy"
)

// An ordinary workload tests every level. Registers do not show the order of their writes, which is
// all that four of the levels add.
func TestOrdinaryWorkloadTestsEveryLevel(t *testing.T) {
	for _, name := range []string{"list-append", "rw-register"} {
		m, _ := Find(name)
		h := toy.Make(toy.Config{Seed: 1, Txns: 100, Clients: 10, Keys: 6, Gateways: 1, Actions: 4, Registers: name == "rw-register"}).History
		for _, level := range modelNames() {
			vs, err := m.Judge(h, Options{Consistency: Names(level)})
			if err != nil {
				t.Fatal(err)
			}
			needsLists := strings.HasPrefix(level, "strong-") && strings.HasSuffix(level, "committed")
			want := name == "list-append" || !needsLists
			if c := vs[0].Consistency; c.Checked != level || (c.Tested == level) != want || (vs[0].Valid == checker.OK) != want {
				t.Errorf("%s, %s: %+v %v", name, level, c, vs)
			}
		}
	}
}

func TestStrongestTestedLevel(t *testing.T) {
	const appendX, readX = "0 txn [[:append :x 1]]", "1 txn [[:r :x [1]]]"
	ownRead := serially(appendX, "0 txn [[:r :x [1]]]")
	updates := serially("0 txn [[:r :x []] [:append :x 1]]", "1 txn [[:r :x [1]] [:append :x 2]]")
	// A place that lies beyond the first transactions, and far from its other half.
	distant := serially(slices.Concat([]string{"0 txn [[:r :y []] [:append :x 1]]"}, slices.Repeat([]string{readX}, 600), []string{"2 txn [[:r :x [1]] [:append :y 1]]"})...)
	aborted := events(`
0 invoke [[:r :y nil] [:append :x 1]] 0
1 invoke [[:r :x nil] [:append :y 1]] 1
0 ok [[:r :y []] [:append :x 1]] 2
1 fail [[:r :x nil] [:append :y 1]] 3
0 invoke [[:r :x nil]] 4
0 ok [[:r :x [1]]] 5`)
	for i, c := range []struct {
		text          []byte
		level, tested string
	}{
		{serially(appendX, readX), "strict-serializable", "strict-serializable"},
		{serially("0 txn [[:append :x 1] [:append :y 1]]", readX), "strict-serializable", noStaleReads},
		{ownRead, "strict-serializable", "strong-session-serializable"},
		{ownRead, "read-your-writes", "read-your-writes"},
		{ownRead, "causal", "pram"},
		{serially(appendX, readX), "read-your-writes", "read-committed"},
		{serially(appendX, readX), "monotonic-reads", "read-committed"},
		{serially(appendX, readX, readX), "monotonic-reads", "monotonic-reads"},
		{serially(appendX, readX), "snapshot-isolation", "read-committed"},
		{serially(appendX, "1 txn [[:r :x []]]"), "read-committed", ""},
		{updates, "snapshot-isolation", "snapshot-isolation"},
		{updates, "serializable", "snapshot-isolation"},
		// Both also write z, so snapshot isolation would already prevent the skew.
		{serially("0 txn [[:r :y []] [:append :x 1] [:append :z 1]]", "1 txn [[:r :x [1]] [:append :y 1] [:append :z 2]]"), "serializable", "read-committed"},
		{distant, "serializable", "serializable"},
		{aborted, "serializable", "serializable"},
	} {
		vs, err := judge("list-append", c.text, Options{Consistency: Names(c.level)})
		want := checker.Vacuous
		if c.tested == c.level || c.tested == noStaleReads {
			want = checker.OK
		}
		if err != nil || vs[0].Valid != want || vs[0].Consistency.Tested != c.tested {
			t.Errorf("case %d, %s: want %s and %q, got %v %v", i, c.level, want, c.tested, vs, err)
		}
	}
}

// counted returns the operations of a format for the numbers from first to last.
func counted(format string, first, last int) (ops []string) {
	for n := first; n <= last; n++ {
		ops = append(ops, fmt.Sprintf(format, n))
	}
	return ops
}

// unanswered returns the events of an operation that did not succeed.
func unanswered(outcome, op string) []byte {
	return []byte(strings.Replace(string(serially(op)), ":ok", ":"+outcome, 1))
}

func TestPassNeedsEvidence(t *testing.T) {
	const ok, violation, unknown, vacuous = checker.OK, checker.Violation, checker.Unknown, checker.Vacuous
	const transfer = "0 transfer {:from 0, :to 1, :amount 1}"
	type parts = [][]byte
	set, moreAdds := serially("0 add 1", "1 read [1]"), serially(counted("0 add %d", 2, 20)...)
	failedFinal := unanswered("info", "2 read nil, :final? true")
	weak := Options{Consistency: "read-committed"}
	for i, c := range []struct {
		model string
		text  parts
		o     Options
		want  checker.Valid
		says  string
	}{
		{"set", parts{set, moreAdds}, Options{}, unknown, "only 1 of 20"},
		{"set", parts{set, moreAdds}, Options{MinReadBack: 5, HasMinReadBack: true}, ok, ""},
		{"set", parts{set, serially("0 add 2", "0 add 3")}, Options{}, ok, ""},
		{"set", parts{set, serially("0 add 2")}, Options{MinReadBack: 100, HasMinReadBack: true}, unknown, "1 of 2"},
		{"counter", parts{serially("0 add 1", "1 read 1"), moreAdds}, Options{}, unknown, "no successful read"},
		{"register", parts{serially(counted("0 write %d", 1, 40)...), serially("1 read 40")}, Options{}, unknown, "overwritten"},
		{"list-append", parts{serially(counted("0 txn [[:append :x %d]]", 1, 20)...), serially("1 txn [[:r :x [1]]]")}, weak, unknown, "do not return"},
		{"rw-register", parts{serially(counted("0 txn [[:w :x %d]]", 1, 9)...), serially("1 txn [[:r :x 1]]")}, weak, unknown, "do not return"},

		{"set", parts{set, serially("0 add 2"), unanswered("fail", "1 read nil")}, Options{}, unknown, "no final read"},
		{"set-full", parts{set, serially("0 add 2"), unanswered("fail", "1 read nil")}, Options{}, ok, ""},
		{"broadcast", parts{set, failedFinal}, Options{}, unknown, "no final read"},
		{"broadcast", parts{set, failedFinal, serially("1 read [1], :final? true")}, Options{}, ok, "1 final read failed"},
		{"set", parts{serially("0 add 1", "1 read [], :final? true", "2 read [1], :final? true")}, Options{}, violation, "missing from a final read"},
		{"pn-counter", parts{unanswered("info", "3 add 2"), serially("0 add 1", "1 read 3, :final? true", "2 read 1, :final? true")}, Options{}, violation, "disagree"},
		{"pn-counter", parts{unanswered("info", "3 add 2"), serially("0 add 1", "1 read 1, :final? true", "2 read 3, :final? true")}, Options{}, unknown, "disagree"},

		{"rw-register", parts{serially("0 txn [[:w :x 1]]", "1 txn [[:r :x 9]]")}, Options{}, violation, "no transaction wrote 9"},
		{"rw-register", parts{serially("1 txn [[:r :x 9]]", "0 txn [[:w :x 1]]", "1 txn [[:r :x 1]]")}, Options{}, unknown, "no operation wrote"},
		{"rw-register", parts{serially("1 txn [[:r :x 1]]", "0 txn [[:w :x 1]]")}, weak, violation, "before its write began"},
		{"total-queue", parts{unanswered("fail", "0 enqueue 1"), serially("1 dequeue 1")}, Options{}, violation, "had failed"},
		{"long-fork", parts{serially("0 txn [[:w :x 1]]", "1 txn [[:r :x 1] [:r :y 1]]")}, Options{}, violation, "no client wrote"},

		{"bank", parts{serially("1 read {0 4, 1 5}", "1 read {0 4, 1 5}")}, Options{}, vacuous, "transfer"},
		{"bank", parts{serially("1 read {0 4, 1 5}", "1 read {0 3, 1 6}")}, Options{}, ok, ""},
		{"bank", parts{serially(transfer, "1 read {0 4, 1 5}")}, Options{}, vacuous, "-total"},
		{"fifo-queue", parts{serially("0 enqueue 1", "1 dequeue 1", "0 enqueue 2", "1 dequeue 2")}, Options{}, vacuous, "both elements"},
		{"mutex", parts{serially("0 acquire nil", "0 release nil", "0 acquire nil")}, Options{}, vacuous, "another"},
		{"mutex", parts{serially("0 acquire nil", "1 release nil", "2 acquire nil")}, Options{}, unknown, "another held"},
		{"mutex", parts{unanswered("info", "0 acquire nil"), serially("5 release nil", "1 acquire nil", "1 release nil", "5 acquire nil")}, Options{}, ok, ""},
		{"mutex", parts{serially("0 acquire nil"), []byte("{:process 1, :type :invoke, :f :acquire}\n{:process 1, :type :ok, :f :acquire, :value false}")}, Options{}, ok, ""},
	} {
		c.o.Partial = true
		vs, err := judge(c.model, slices.Concat(c.text...), c.o)
		if err != nil || checker.Worst(vs...) != c.want || !strings.Contains(fmt.Sprint(vs), c.says) {
			t.Errorf("case %d, %s: want %s with %q, got %v %v", i, c.model, c.want, c.says, vs, err)
		}
	}
}

func TestMonotonicRunReadsItsWritesBack(t *testing.T) {
	ops := []string{`0 txn [[:r "all/max" nil] [:w "all/max" 1]], :ts "1,0"`}
	for n := 1; n < 20; n++ {
		ops = append(ops, fmt.Sprintf(`0 txn [[:r "all/max" %d] [:w "all/max" %d]], :ts "%[2]d,0"`, n, n+1))
	}
	if vs, err := judge("monotonic", serially(ops...), Options{}); err != nil || checker.Worst(vs...) != checker.OK {
		t.Errorf("%v %v", vs, err)
	}
}

func TestFailedCASThatMayNotHaveCompared(t *testing.T) {
	for suffix, refused := range map[string]bool{"": false, ", :error :precondition-failed": false, ", :error :connection-refused": true} {
		vs, err := judge("etcd-register", slices.Concat(serially("0 write 1"), unanswered("fail", "1 cas [1 2]"+suffix)), Options{})
		if (err != nil) != refused || !refused && checker.Worst(vs...) != checker.Violation {
			t.Errorf("%q: %v %v", suffix, vs, err)
		}
	}
}

func TestErrorOfSuccessIsNamed(t *testing.T) {
	f, err := Open(Stdin, strings.NewReader("{:process 0, :type :ok, :f :write, :value 1, :error :timeout}"), "", 0)
	if err != nil || !slices.Contains(f.History.Ignored, "field :error of :ok (1)") {
		t.Errorf("%+v %v", f.History, err)
	}
}
