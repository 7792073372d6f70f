package recorded

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
)

// A model either rejects a doubtful history, or states what it has not checked.
func TestDoubtfulHistories(t *testing.T) {
	const ok, violation, unknown, vacuous = checker.OK, checker.Violation, checker.Unknown, checker.Vacuous
	type parts = [][]byte
	send := func(process, offset int) []byte {
		return fmt.Appendf(nil, `{:process %d :type :invoke :f :send :value [[:send 1 %d]]}
{:process %[1]d :type :ok :f :send :value [[:send 1 [%[2]d %[2]d]]]}
`, process, offset)
	}
	pollAll := serially("2 poll [[:poll {1 [[0 0] [1 1] [2 2]]}]]")
	skipAfter := func(op []byte) parts {
		return parts{send(0, 0), send(0, 1), send(0, 2), pollAll, serially("1 poll [[:poll {1 [[0 0]]}]]"), op, serially("1 poll [[:poll {1 [[2 2]]}]]")}
	}
	transfer := func(fields string) parts {
		return parts{serially("0 transfer {:from 0 "+fields+"}", "1 read {0 4, 1 5}", "1 read {0 4, 1 5}")}
	}
	readAs := func(written, read string) parts { return parts{serially("0 write "+written, "1 read "+read)} }
	subkeys := func(names string) parts { return parts{serially("0 write 1", "1 r [1 ["+names+"]]")} }
	unwatched := slices.Concat(counted(`"f":"w","arg":%[1]d,"result":%[1]d`, 1, 1), []string{`"f":"r","arg":0,"result":{"rows":[["k",[1,1]]]}`},
		counted(`"f":"w","arg":%[1]d,"result":%[1]d`, 2, 10))
	ungranted := inSequence(`"f":"w","arg":1,"result":21000`, `"f":"add","arg":[1,7]`, `"f":"r","result":[7]`, `"f":"add","arg":[6,8]`, `"f":"r","result":[8]`)
	resumeAfter := func(revision int, rows string) parts {
		return parts{inSequence(append(unwatched[:4:4], fmt.Sprintf(`"f":"r","arg":%d,"result":{"rows":[%s]}`, revision, rows))...)}
	}
	queue := serially("0 enqueue 1", "0 enqueue 2", "1 dequeue 1")
	for i, c := range []struct {
		model string
		text  parts
		want  checker.Valid
		says  string // if empty, there must be no warning
	}{
		{"kafka", skipAfter(unanswered("fail", "1 assign [1]")), violation, "poll skip"},
		{"kafka", skipAfter(unanswered("fail", "1 subscribe [1]")), violation, "poll skip"},
		{"kafka", skipAfter(serially("1 assign [1]")), ok, "remark: 1 skip"},
		{"kafka", skipAfter(unanswered("fail", "1 poll [[:poll]]")), ok, "remark: 1 skip"},
		{"kafka", parts{send(0, 0), send(0, 2), send(1, 1), pollAll}, ok, "producers are not ordered"},
		{"kafka", parts{send(0, 0), send(1, 1), send(0, 2), pollAll, serially("2 assign [1]"), pollAll}, ok, ""},
		{"bank", transfer(":to 0 :amount 1"), vacuous, "moves money"},
		{"bank", transfer(":to 1 :amount 0"), vacuous, "moves money"},
		{"bank", transfer(":to 1 :amount 1"), ok, ""},
		{"register", readAs(`{:a/b 1 :c 2 :d/e 3 "f" 4}`, `#:a{:b 1 :_/c 2 :d/e 3 "f" 4}`), ok, ""},
		{"register", readAs("{:b 1}", "#:a{:b 1}"), violation, ""},
		{"register", readAs(`#inst "2020-01-01"`, `#inst "2020-01-01T01:00:00.000+01:00"`), ok, ""},
		{"register", readAs(`#inst "2020-01-01"`, `#inst "2020-01-01T00:00:00.001Z"`), violation, ""},
		{"register", readAs(`#uuid "AB"`, `#uuid "ab"`), ok, ""},
		{"monotonic", parts{serially("0 add 1", "0 add 2", "1 read [{:val 1 :sts 0} {:val 2 :sts 0}]")}, vacuous, "the timestamp 0"},
		{"sequential", subkeys(`"1_1" "1_0"`), ok, ""},
		{"sequential", subkeys(`"1_1" "7_0"`), violation, "another key"},
		{"sequential", subkeys(`"1_1" "0_1"`), checker.Unknown, "right subkey"},
		{"watch", parts{inSequence(unwatched...)}, unknown, "only 1 of 10"},
		{"watch", parts{inSequence(unwatched[:4]...)}, ok, "no watcher received 2 of the 3"},
		{"watch", resumeAfter(2, `["k",[3,3]]`), ok, "skipped k = 2"},
		{"watch", resumeAfter(1, `["k",[2,2]],["k",[3,3]]`), ok, ""},
		{"total-queue", parts{serially("0 enqueue 1", "1 drain [1]", "0 enqueue 2")}, unknown, "end the test with a drain"},
		{"total-queue", parts{serially("0 enqueue 1", "0 enqueue 2", "1 drain [1]")}, violation, "2 was never"},
		{"fifo-queue", parts{queue, unanswered("fail", "1 dequeue nil, :error :empty")}, checker.Unknown, "record them as :ok"},
		{"fifo-queue", parts{queue, serially("1 dequeue nil")}, violation, ""},
		{"lease", parts{ungranted}, checker.Unknown, "such as lease 6"},
	} {
		vs, err := judge(c.model, slices.Concat(c.text...), Options{})
		text := fmt.Sprint(vs)
		if err != nil || checker.Worst(vs...) != c.want || !strings.Contains(text, c.says) || c.says == "" && strings.Contains(text, "warning") {
			t.Errorf("case %d, %s: want %s with %q, got %v %v", i, c.model, c.want, c.says, vs, err)
		}
	}
}
