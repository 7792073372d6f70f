package recorded

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
)

// lostReply returns an operation without a response.
func lostReply(process int, f, value string) []byte {
	return fmt.Appendf(nil, "{:process %d, :type :invoke, :f :%s, :value %s}\n{:process %[1]d, :type :info, :f :%[2]s, :value %[3]s}\n", process, f, value)
}

func TestNothingWrongOrUnjudgedPasses(t *testing.T) {
	const ok, violation, unknown = checker.OK, checker.Violation, checker.Unknown
	const huge, hugePlusOne = "20000000000000000000", "20000000000000000001"
	foreign, transfer := Options{Partial: true}, "0 transfer {:from 0, :to 1, :amount 1}"
	torn := slices.Concat(lostReply(0, "txn", "[[:send 1 10] [:send 2 20]]"), serially("1 poll [[:poll {1 [[0 10]]}]]"))
	loaded := serially("0 txn [[:r :x 7]]", "1 txn [[:w :x 1]]", "2 txn [[:r :x 1]]")
	for _, c := range []struct {
		model string
		text  []byte
		o     Options
		want  checker.Valid
		says  string
	}{
		{"list-append", serially("0 txn [[:append :x 1]]", "1 txn [[:r :x [1 666]]]"), foreign, violation, "garbage-read"},
		{"rw-register", loaded, foreign, unknown, "-waive unwritten-value"},
		{"rw-register", loaded, Options{Partial: true, Waive: checker.Waivers{"unwritten-value"}}, ok, ""},
		{"rw-register", serially("0 txn [[:r :x 0]]", "1 txn [[:w :x 1]]", "2 txn [[:r :x 1]]"), foreign, ok, ""},
		{"rw-register", serially("0 txn [[:r :x 7]]", "1 txn [[:r :x 8]]"), foreign, violation, "garbage-read"},

		{"kafka", torn, foreign, unknown, "none returned its message 20"},
		{"kafka", slices.Concat(torn, lostReply(2, "send", "[[:send 2 21]]"), serially("1 poll [[:poll {2 [[1 21]]}]]")), foreign, violation, "torn transaction"},
		{"kafka", slices.Concat(torn, serially("1 poll [[:poll {2 [[0 20]]}]]")), foreign, ok, ""},
		{"kafka", []byte(`{:process 0 :type :invoke :f :txn :value [[:send 1 10] [:poll]]} {:process 1 :type :invoke :f :txn :value [[:send 2 20] [:poll]]}
			{:process 0 :type :ok :f :txn :value [[:send 1 [0 10]] [:poll {2 [[0 20]]}]]} {:process 1 :type :ok :f :txn :value [[:send 2 [0 20]] [:poll {1 [[0 10]]}]]}`),
			foreign, violation, "G1c"},

		{"bank", serially("1 read {0 "+hugePlusOne+", 1 0}", transfer, "1 read {0 "+huge+", 1 1}"), foreign, ok, "saw " + hugePlusOne},
		{"bank", serially("1 read {0 "+huge+", 1 0}", transfer, "1 read {0 "+hugePlusOne+", 1 -1}"), foreign, violation, "negative"},
		{"bank", serially("1 read {0 "+huge+", 1 1}", transfer, "1 read {0 "+hugePlusOne+", 1 1}"), foreign, violation, "(+1)"},
		{"bank", serially(transfer, "1 read {0 9000000000000000000, 1 9000000000000000000, 2 446744073709551621}"), Options{Total: big.NewRat(5, 1)}, violation, ""},
		{"counter", serially("0 add "+huge, "0 add 1", "1 read "+hugePlusOne), foreign, ok, ""},
		{"counter", serially("0 add "+huge, "0 add 1", "1 read "+huge), foreign, violation, "not the sum"},

		{"g-set", serially("0 add 1", "1 read [1 1]"), foreign, violation, "twice"},
		{"broadcast", serially("0 broadcast 1", "1 read [1 1]"), Options{Duplicates: true}, ok, ""},
		{"set", serially("0 add 1", "0 add 2", "1 read [1 1]"), Options{Duplicates: true}, violation, "lost"},

		{"register", serially(`0 write ["k\n\u001b" 1]`, `0 read ["k\n\u001b" 2]`), foreign, violation, `"k\n\x1b"`},
		{"broadcast", []byte("0\t:invoke\t:broadcast\t0\n0\t:info\t:broadcast\t0\tan error\nof two lines\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t[5]\n"), foreign, violation, ""},
	} {
		vs, err := judge(c.model, c.text, c.o)
		if err != nil || checker.Worst(vs...) != c.want || !strings.Contains(fmt.Sprint(vs), c.says) {
			t.Errorf("%s: want %s with %q, got %v %v\n%s", c.model, c.want, c.says, vs, err, c.text)
		}
	}
}
