package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/recorded"
	"simulacrum/simtest/run"
)

// checkText runs simulate check on a history, and returns the exit code and all output.
func checkText(t *testing.T, args, text string) (int, string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	a, _, out, errs := newApp(t)
	code := a.run(append(strings.Fields("check -verbose -model "+args), file))
	return code, fmt.Sprint(out, errs)
}

// events returns the two events of an operation.
func events(process int, f, asked, outcome, answer string) string {
	return fmt.Sprintf("{:process %d :type :invoke :f :%s :value %s}\n{:process %[1]d :type :%[4]s :f :%[2]s :value %[5]s}\n", process, f, asked, outcome, answer)
}

func TestCheckKafka(t *testing.T) {
	send := func(process, offset, message int) string {
		return events(process, "send", fmt.Sprintf(`[[:send "k" %d]]`, message), "ok", fmt.Sprintf(`[[:send "k" [%d %d]]]`, offset, message))
	}
	poll := func(process int, pairs string) string {
		return events(process, "poll", "[[:poll]]", "ok", `[[:poll {"k" [`+pairs+`]}]]`)
	}
	unacknowledged := func(outcome string) string {
		return events(3, "send", `[[:send "k" 13]]`, outcome, `[[:send "k" 13]]`)
	}
	const all = "[0 10] [2 11] [5 12]"
	sent := send(0, 0, 10) + send(0, 2, 11) + send(0, 5, 12)
	assign, subscribe := events(1, "assign", `["k"]`, "ok", `["k"]`), events(1, "subscribe", `["k"]`, "ok", `["k"]`)
	for _, c := range []struct {
		history string
		exit    int
		want    string
	}{
		{assign + poll(1, "[0 10]") + poll(1, "[2 11] [5 12]") + events(1, "crash", "nil", "info", "nil"), run.ExitOK, "ignored: events of the operation :crash (2)"},
		{poll(1, all) + assign + poll(1, all), run.ExitOK, "3 messages"},
		{subscribe + poll(1, all) + poll(1, all), run.ExitOK, "3 messages"},
		{unacknowledged("info") + poll(1, all+" [6 13]"), run.ExitOK, "4 messages"},
		{poll(1, "[0 10]") + events(1, "poll", "[[:poll]]", "info", "[[:poll]]") + poll(1, "[5 12]") + poll(2, all), run.ExitOK, "3 messages"},
		{poll(1, "[0 10]"), run.ExitUnknown, "2 acknowledged messages never polled"},
		{poll(1, ""), run.ExitVacuous, "no poll returned"},
		{poll(1, "[2 11] [5 12]"), run.ExitSafety, "lost write"},
		{poll(1, "[0 10] [5 12]") + poll(2, all), run.ExitSafety, "poll skip"},
		{poll(1, "[0 10]") + poll(1, "[5 12]") + poll(2, all), run.ExitSafety, "poll skip"},
		{poll(1, all) + poll(1, "[5 12]"), run.ExitSafety, "nonmonotonic poll"},
		{send(0, 3, 13) + poll(1, "[0 10] [2 11] [3 13] [5 12]"), run.ExitSafety, "nonmonotonic send"},
		{send(2, 5, 13) + poll(1, all), run.ExitSafety, "inconsistent offsets"},
		{poll(1, all+" [6 12]"), run.ExitSafety, "duplicate"},
		{unacknowledged("fail") + poll(1, all+" [6 13]"), run.ExitSafety, "aborted read"},
		{poll(1, all+" [6 13]"), run.ExitSafety, "no client sent"},
		{poll(1, all+" [6 13]") + unacknowledged("info"), run.ExitSafety, "before its send began"},
		{poll(1, "[0]"), run.ExitUsage, ":8: a poll returned"},
	} {
		if code, out := checkText(t, "kafka", sent+c.history); code != c.exit || !strings.Contains(out, c.want) {
			t.Errorf("exit code %d, want %d and %q in:\n%s\nfor:\n%s", code, c.exit, c.want, out, c.history)
		}
	}
}

func TestCheckNamesWhatItIgnores(t *testing.T) {
	final := func(process int, value string) string {
		return strings.ReplaceAll(events(process, "read", "nil", "ok", value), "}", " :final? true}")
	}
	published := events(0, "publish", "1", "ok", "1") + events(0, "stats", "nil", "ok", "{:n 1}") + events(0, "read", "nil", "ok", "[1]")
	broadcast := events(0, "broadcast", "1", "ok", "1")
	for _, c := range []struct {
		args, history string
		exit          int
		want          string
	}{
		{"set", published, run.ExitUsage, "-rename"},
		{"set -rename publish=add -rename stats=skip", published, run.ExitOK, "ignored: events of the operation :stats (2)"},
		{"set -rename publish=add,stats=skip,fetch=read", published, run.ExitOK, "no operation is named fetch"},
		{"rw-register -consistency read-committed", "w(1,1,0,0)\nr(1,1,1,1)\nr(2,7,1,2)\n", run.ExitSafety, "garbage-read"},
		{"rw-register -consistency read-committed", "r 1 1\n===\nw 1 1\n", run.ExitOK, "read as awdit"},
		{"set -rename publish", published, run.ExitUsage, "FROM=TO"},
		{"list-append -rename push=append", events(0, "txn", "[[:push 1 1]]", "ok", "[[:push 1 1]]") + events(0, "txn", "[[:r 1 nil]]", "ok", "[[:r 1 [1]]]"), run.ExitOK, "ok"},
		{"broadcast", broadcast + final(1, "[1]") + final(2, "[1]"), run.ExitOK, "in 2 final reads"},
		{"broadcast", broadcast + final(1, "[]") + final(2, "[1]"), run.ExitSafety, "missing from a final read"},
		{"set-full", broadcast + final(1, "[]") + final(2, "[1]"), run.ExitSafety, "missing from a final read"},
		{"register", strings.ReplaceAll(events(0, "write", "1", "ok", "1"), "}", " :rev 7}") + "{:process :nemesis :type :info :f :kill}\n{:process 1 :type :info :f :write :value 2}\n" +
			events(0, "read", "nil", "ok", "1"), run.ExitOK, "ignored: events of the nemesis (1), field :rev (2)"},
		{"pn-counter", events(0, "add", "1", "ok", "1") + events(0, "read", "nil", "ok", "0") + final(0, "1"), run.ExitOK, "reads without :final? true (1)"},
		{"register -keys 1", events(0, "write", "[1 1]", "ok", "[1 1]") + events(0, "write", "[2 1]", "ok", "[2 1]") + events(0, "read", "[1 nil]", "ok", "[1 1]"), run.ExitOK, "do not match -keys (1)"},
	} {
		if code, out := checkText(t, c.args, c.history); code != c.exit || !strings.Contains(out, c.want) {
			t.Errorf("%s: exit code %d, want %d and %q in:\n%s", c.args, code, c.exit, c.want, out)
		}
	}
}

// No model passes a history whose only write has an unknown outcome and is never seen.
func TestCheckNeedsACommit(t *testing.T) {
	soak.Slow(t)
	for _, m := range recorded.Models() {
		for _, f := range []string{"w", "append", "add", "inc", "cas"} {
			for _, empty := range []string{"null", "[]"} {
				text := fmt.Sprintf(`{"id":0,"client":"a","call":1,"outcome":"info","actions":[{"f":%q,"key":"k","arg":1}]}
{"id":1,"client":"b","call":2,"return":3,"outcome":"ok","actions":[{"f":"r","key":"k","result":%s}]}`, f, empty)
				if code, out := checkText(t, m.Name, text); code == run.ExitOK {
					t.Errorf("%s passes with %s:\n%s", m.Name, f, out)
				}
			}
		}
	}
}

func TestCheckEtcdRevisions(t *testing.T) {
	op := func(call int, put bool, revision int) string {
		request, response := `"Type":"range","Range":{"Start":"other"}`, `"Range":{}`
		if put {
			request = fmt.Sprintf(`"Type":"txn","Txn":{"OperationsOnSuccess":[{"Type":"put-operation","Put":{"Key":"a","Value":{"Value":"%d"}}}]}`, call)
			response = `"Txn":{"Results":[{}]}`
		}
		return fmt.Sprintf(`{"ClientId":%d,"Input":{%s},"Call":%[1]d,"Output":{%[3]s,"Revision":%d},"Return":%d}`+"\n", call, request, response, revision, call+5)
	}
	for history, want := range map[string]string{
		op(10, true, 3) + op(12, true, 2) + op(20, false, 3): "revisions: ok",
		op(10, true, 3) + op(20, false, 2):                   "goes back to 2",
		op(10, true, 3) + op(12, true, 3):                    "two puts",
		op(10, false, 3) + op(20, true, 3):                   "before the put began",
	} {
		if _, out := checkText(t, "etcd-register", history); !strings.Contains(out, want) {
			t.Errorf("no %q in:\n%s", want, out)
		}
	}
}
