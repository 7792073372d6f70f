package history

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
)

// describe detects the format of a text, and returns what the reader made of it.
func describe(text []byte) string {
	format, err := Detect(text)
	if err != nil {
		return err.Error()
	}
	h, err := ReadAs(text, format, Transactions)
	if err != nil {
		return err.Error()
	}
	var lines []string
	for i := range h.Ops {
		lines = append(lines, h.Ops[i].String())
	}
	if !h.Initial.IsNone() {
		lines = append(lines, "initial "+h.Initial.String())
	}
	return strings.Join(append(lines, h.Ignored...), "\n")
}

func TestReadSessions(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"the lines of transactions alternate", "w(7,1,4,9)\nr(7,1,2,3)\nw(8,1,4,9)\nr(08,0,4,1)\n", `
op 0 of p4 [no times] ok w 7 1; w 8 1: line 1
op 1 of p2 [no times] ok r 7 = 1: line 2
op 2 of p4 [no times] ok r 8 = 0: line 4
initial 0`},
		{"aborted transactions", "w(7,1,0,-1)\nr(7,5,0,-1)\nw(7,0,0,-1)\nr(7,1,1,0)\n", `
op 0 of p0 [no times] fail w 7 1 (aborted): line 1
op 1 of p1 [no times] ok r 7 = 1: line 4
initial 0
reads of aborted transactions (1)
writes of the initial value 0 (1)`},
		{"only the first transaction of a session sets initial values", "w(7,1,0,0)\nw(7,0,0,1)\nw(7,0,1,2)\nw(8,0,1,2)\n", `
op 0 of p0 [no times] ok w 7 1: line 1
op 1 of p0 [no times] ok w 7 0: line 2
initial 0
writes of the initial value 0 (2)`},
		{"numbers of 64 bits", "w (18446744073709551615, 18446744073709551615, 0, 0)\n", `
op 0 of p0 [no times] ok w 18446744073709551615 18446744073709551615: line 1
initial 0`},
		{"AWDIT's separators", "=====\nw 7 0\nw 8 1\n-----\n-\n\nr\t7  0\n=\nr 8 1\n---\n", `
op 0 of p1 [no times] ok w 7 0; w 8 1: line 2
op 1 of p1 [no times] ok r 7 = 0: line 7
op 2 of p2 [no times] ok r 8 = 1: line 9`},
	} {
		if got := describe([]byte(c.text)); got != c.want[1:] {
			t.Errorf("%s:\n%s\nwant%s", c.name, got, c.want)
		}
	}
}

func TestReadSessionsErrors(t *testing.T) {
	for _, c := range [][2]string{
		{"w(7,1,0,0)\nr(7,1,0\n", "line 2: expected one step, as r(key,value,session,transaction)"},
		{"w(7,1,0,0) r(7,1,0,0)\n", "line 1: expected one step"},
		{"w(7,1,0,0)\n\nx(7,1,0,0)\n", `line 3: the step is "x"; expected r or w`},
		{"w(7,-1,0,0)\n", `line 1: the value is "-1"; expected an unsigned integer`},
		{"w(7,1,a,0)\n", `line 1: the session is "a"`},
		{"w(7,1,0,-2)\n", "or -1 if it aborted"},
		{"w(7,1,0,0)\nr(7,1,1,0)\n", "line 2: transaction 0 is in session 1 here, but in session 0 on line 1; number the transactions across all sessions"},
		{"w 7 1\nr 7 1 2\n", "line 2: expected a step such as `w 7 1`"},
		{"w 7 1\nr k 1\n", `line 2: the key is "k"`},
	} {
		if got := describe([]byte(c[0])); !strings.Contains(got, c[1]) {
			t.Errorf("%q: got %s, want %s", c[0], got, c[1])
		}
	}
}

func TestReadSessionsAsSaved(t *testing.T) {
	for _, text := range []string{"w(7,1,0,0)\nr(7,1,1,1)\n", "w 7 1\n===\nr 7 1\n"} {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		w.Write([]byte(text))
		w.Close()
		want := describe([]byte(text))
		for _, saved := range []string{"\ufeff" + strings.ReplaceAll(text, "\n", " \r\n"), strings.TrimSpace(text), packed.String()} {
			if got := describe([]byte(saved)); got != want {
				t.Errorf("%q:\n%s\nwant\n%s", saved, got, want)
			}
		}
	}
}

func TestTransactionSizeLimit(t *testing.T) {
	r := newSessionReader()
	r.maxSteps = 1
	txn := r.begin(0, OK, 3)
	if err := r.add(txn, Action{}); err != nil {
		t.Fatal(err)
	}
	if err := r.add(txn, Action{}); err == nil || !strings.Contains(err.Error(), "line 3 has more than 1 steps") {
		t.Errorf("got %v", err)
	}
}

// Any bytes are an error with its line, or transactions that have steps and no times.
func FuzzReadSessions(f *testing.F) {
	f.Add([]byte("w(7,1,0,0)\nw(7,2,0,-1)\nr(7,18446744073709551615,1,1)\nw(7,0,2,2)\n"))
	f.Add([]byte("w 7 1\n---\nw 7 2\n===\nr 7 2\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, format := range []Format{Plume, AWDIT} {
			text, err := NewText(bytes.NewReader(data))
			if err != nil {
				return
			}
			h, err := text.Read(format, Transactions)
			if err != nil {
				if !strings.HasPrefix(err.Error(), "history ") {
					t.Fatalf("the error has no place: %v", err)
				}
				continue
			}
			for i, op := range h.Ops {
				if op.ID != i || len(op.Actions) == 0 || op.Timing != SessionOnly || h.Lines[i] == 0 {
					t.Fatalf("operation %d is %s", i, &op)
				}
			}
		}
	})
}

// The copy of a history in a report must not turn bounds into recorded times.
func TestCopiesKeepTiming(t *testing.T) {
	h := &History{}
	for i, timing := range []Timing{CallAndReturn, ReturnOnly, SessionOnly, SessionOnly} {
		h.Ops = append(h.Ops, Op{ID: i, Client: "p0", Return: 9, Outcome: OK, Timing: timing, Actions: []Action{{F: Write, Key: "x", Arg: Int(1)}}})
	}
	for format, write := range map[Format]func(io.Writer, *History) error{JSONL: WriteJSONL, EDN: WriteEDN} {
		var b bytes.Buffer
		if err := write(&b, h); err != nil {
			t.Fatal(err)
		}
		got, err := ReadAs(b.Bytes(), format, Transactions)
		if err != nil || !slices.EqualFunc(got.Ops, h.Ops, func(a, b Op) bool { return a.String() == b.String() }) {
			t.Errorf("%s: %v, %v from\n%s", format, got, err, &b)
		}
		misspelled := bytes.Replace(b.Bytes(), []byte("return-only"), []byte("return"), 1)
		if _, err := ReadAs(misspelled, format, Transactions); err == nil {
			t.Errorf("%s accepts an unknown timing", format)
		}
	}
}

// The reader gives an operation without an invocation only the bounds that the file proves.
func TestResponsesWithoutInvocations(t *testing.T) {
	for _, c := range []struct{ name, events, want string }{
		{"sessions in turn", ":process 0 :type :ok|:process 0 :type :fail|:process 1 :type :info", "p0 ok 0..3000 no times|p0 fail 0..3000 no times|p1 info 0..3000 no times"},
		{"no process", ":type :ok|:type :ok", "p?0 ok 0..2000 no times|p?1 ok 0..2000 no times"},
		{"ids", ":process 0 :type :ok :id 9|:process 0 :type :fail :id 2", "p0 ok 0..2000 no times|p0 fail 0..2000 no times"},
		{"an index is no time", ":process 0 :type :ok :index 0|:process 1 :type :ok :index 1", "p0 ok 0..2000 no times|p1 ok 0..2000 no times"},
		{"times of responses", ":process 0 :type :ok :time 20|:process 0 :type :ok :time 40|:process 1 :type :ok :time 10", "p0 ok 10..20|p1 ok 10..10|p0 ok 20..40"},
		{"times overrule line numbers", ":process 0 :type :ok :time 20 :index 0|:process 1 :type :ok :time 10 :index 1", "p0 ok 10..20|p1 ok 10..10"},
		{"a clock steps back", ":process 0 :type :ok :time 20 :index 0|:process 0 :type :ok :time 10 :index 1", "p0 ok 20..20|p0 ok 20..20"},
		{"a process with invocations is logged as it runs", ":process 1 :type :ok|:process 0 :type :invoke|:process 0 :type :ok|:process 0 :type :ok",
			"p1 ok 0..4000 no times|p0 ok 1000..2000|p0 ok 2000..3000"},
		{"a note", ":process 0 :type :ok|:process 1 :type :info :f :start", "p0 ok 0..1000 no times"},
	} {
		var text strings.Builder
		for event := range strings.SplitSeq(c.events, "|") {
			if !strings.Contains(event, ":f ") {
				event += " :f :write :value 1"
			}
			text.WriteString("{" + event + "}\n")
		}
		h, err := ReadEDN(strings.NewReader(text.String()), Registers)
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		var got []string
		for _, op := range h.Ops {
			got = append(got, fmt.Sprintf("%s %s %d..%d", op.Client, op.Outcome, op.Call, op.Return))
			if op.Timing == SessionOnly {
				got[len(got)-1] += " no times"
			}
		}
		if strings.Join(got, "|") != c.want || !h.Untimed {
			t.Errorf("%s: got %q, want %s; untimed: %v", c.name, got, c.want, h.Untimed)
		}
	}
}
