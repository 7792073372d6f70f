package recorded

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
)

// sampleOps returns valid operations for a model, each as "f|invoked value|returned value".
func sampleOps(m Model) []string {
	switch m.Name {
	case "mutex":
		return []string{"acquire|nil|nil", "release|nil|nil", "acquire|nil|nil"}
	case "unique-ids":
		return []string{"generate|nil|1", "generate|nil|2"}
	case "list-append":
		return []string{"txn|[[:append 1 2]]|[[:append 1 2]]", "txn|[[:r 1 nil]]|[[:r 1 [2]]]"}
	case "watch":
		return []string{"txn|[[:w 1 2]]|[[:w 1 2 {:result 1}]]", "txn|[[:w 1 3]]|[[:w 1 3 {:result 2}]]"}
	case "lease":
		return []string{"txn|[[:w 1 2]]|[[:w 1 2 {:result 900}]]", "txn|[[:add 1 [2 3]]]|[[:add 1 [2 3]]]", "txn|[[:r 1 nil]]|[[:r 1 [3]]]"}
	}
	return map[history.Shape][]string{
		history.Registers:    {"write|1|1", "cas|[1 2]|[1 2]", "read|nil|2"},
		history.Strings:      {`put|"a"|"a"`, `append|"b"|"b"`, `get|nil|"ab"`},
		history.Transactions: {"txn|[[:w 1 2]]|[[:w 1 2]]", "txn|[[:r 1 nil] [:r 3 nil]]|[[:r 1 2] [:r 3 nil]]", "txn|[[:w 3 4]]|[[:w 3 4]]", "txn|[[:r 1 nil] [:r 3 nil]]|[[:r 1 2] [:r 3 4]]"},
		history.Accounts:     {"read|nil|{0 5, 1 5}", "transfer|{:from 0, :to 1, :amount 2}|{:from 0, :to 1, :amount 2}", "read|nil|{0 3, 1 7}"},
		history.Sets:         {"add|1|1", "add|2|2", "read|nil|[1 2]"},
		history.Counters:     {"add|1|1", "add|2|2", "read|nil|3"},
		history.Queues:       {"enqueue|1|1", "enqueue|2|2", "dequeue|nil|1", "dequeue|nil|2"},
		history.Sequences:    {"write|1|1", `read|1|[1 ["b" "a"]]`},
		history.Rising:       {"add|1|1", "add|2|2", "read|nil|[{:val 1, :sts 10} {:val 2, :sts 20}]"},
		history.Logs:         {"send|[[:send 1 2]]|[[:send 1 [0 2]]]", "send|[[:send 1 3]]|[[:send 1 [1 3]]]", "poll|[[:poll]]|[[:poll {1 [[0 2] [1 3]]}]]"},
	}[m.Shape]
}

const ednEvent = "{:process %d :type :%s :f :%s :value %s}\n"

// sampleText prints the sample of a model. event is the format of an event, and value that of its
// value. The operation at index odd has the given outcome.
func sampleText(m Model, event, value string, odd int, outcome string) (text string) {
	for i, op := range sampleOps(m) {
		parts, typ := strings.Split(op, "|"), "ok"
		if i == odd && outcome != "ok" {
			parts[2], typ = parts[1], outcome
		}
		text += fmt.Sprintf(event, i, "invoke", parts[0], fmt.Sprintf(value, parts[1]))
		text += fmt.Sprintf(event, i, typ, parts[0], fmt.Sprintf(value, parts[2]))
	}
	return text
}

// parsed returns all that a reader made of a text, or its error.
func parsed(text string, format history.Format, shape history.Shape) string {
	h, err := history.ReadAs([]byte(text), format, shape)
	if err != nil {
		return "error: " + err.Error()
	}
	var b []byte
	for i := range h.Ops {
		b = fmt.Appendln(history.AppendJSON(b, &h.Ops[i]), h.Ops[i].Revision, h.Ops[i].Etcd)
	}
	return fmt.Sprint(string(b), h.Ignored)
}

var (
	atom    = regexp.MustCompile(`\d+|nil|null|"[a-z]"|:(read|write|add|txn)\b`)
	keyword = regexp.MustCompile(`:([a-z]+)`)
)

// sampleIn returns the sample of a model in a format, or the format's own sample.
func sampleIn(t *rapid.T, m Model, format history.Format) string {
	odd, outcome := rapid.IntRange(0, 3).Draw(t, "odd"), rapid.SampledFrom([]string{"ok", "fail", "info"}).Draw(t, "outcome")
	value := "%s"
	if m.Shape != history.Logs && m.Shape != history.Sequences && rapid.Bool().Draw(t, "independent") {
		value = "[9 %s]"
	}
	edn := sampleText(m, ednEvent, value, odd, outcome)
	switch format {
	case history.EDN:
		return edn
	case history.JSON: // its parser does not insist on commas and colons
		return strings.ReplaceAll(keyword.ReplaceAllString(edn, `"$1"`), "nil", "null")
	case history.TXT, history.Log:
		return sampleText(m, "%d\t:%s\t:%s\t%s\n", value, odd, outcome)
	case history.JSONL:
		h, err := history.ReadAs([]byte(edn), history.EDN, m.Shape)
		var b strings.Builder
		if err != nil || history.WriteJSONL(&b, h) != nil {
			t.Fatal(err)
		}
		return b.String()
	case history.Etcd:
		return sampleText(Model{}, "INFO jepsen.util - %d :%s :%s %s\n", "%s", odd, outcome)
	case history.KV:
		text := sampleText(Model{Shape: history.Strings}, "{:process %d, :type :%s, :f :%s, :key \"k\", :value %s}\n", "%s", odd, outcome)
		return strings.NewReplacer(`"a"`, `"x 0 1 y"`, `"b"`, `"x 0 2 y"`, `"ab"`, `"x 0 1 yx 0 2 y"`).Replace(text)
	case history.Plume:
		return "w(1,2,0,0)\nw(3,4,0,0)\nr(1,2,1,1)\nr(3,4,1,1)\nw(1,5,1,-1)\n"
	case history.AWDIT:
		return "w 1 2\nw 3 4\n===\nr 1 2\n---\nr 3 4\n"
	case history.Operations:
		return `{"ClientId":1,"Input":{"Type":"txn","Txn":{"Conditions":[{"Key":"k","ExpectedRevision":0}],"OperationsOnSuccess":[{"Type":"put-operation","Put":{"Key":"k","Value":{"Value":"v","Hash":0}}}],"OperationsOnFailure":null}},"Call":1,"Output":{"Txn":{"Results":[{"KVs":null,"Deleted":0}]},"Revision":2},"Return":2}
{"ClientId":2,"Input":{"Type":"range","Range":{"Start":"k","Limit":0,"Revision":0}},"Call":3,"Output":{"Range":{"KVs":[{"Key":"k","Value":{"Value":"v"},"ModRevision":0}],"Count":0},"Revision":2},"Return":4}`
	}
	t.Fatalf("the format %s has no sample", format)
	return ""
}

// Changing or adding any field changes the parsed history, or is refused, or is named as ignored.
func TestReadersAccountForEveryField(t *testing.T) {
	soak.QuickChecks(t, 30)
	fields := strings.Fields("type f value process time index error id client node kind text final? stale result ts more key arg expect other")
	for _, format := range history.Formats() {
		t.Run(string(format), rapid.MakeCheck(func(t *rapid.T) {
			models := Models()
			m := models[rapid.IntRange(0, len(models)-1).Draw(t, "model")]
			text := sampleIn(t, m, format)
			before := parsed(text, format, m.Shape)
			if strings.HasPrefix(before, "error") || !strings.HasSuffix(before, "\n[]") {
				t.Fatalf("%s does not use all of\n%s\n%s", m.Name, text, before)
			}
			var changed string
			if ends := regexp.MustCompile(`\}`).FindAllStringIndex(text, -1); len(ends) > 0 && rapid.Bool().Draw(t, "add") {
				at, layout := rapid.SampledFrom(ends).Draw(t, "map")[0], " :%s %s"
				if strings.HasPrefix(text, `{"`) {
					layout = `,"%s":%s`
				}
				value := rapid.SampledFrom([]string{"777", `"z"`, "true", "[777]"}).Draw(t, "value")
				changed = text[:at] + fmt.Sprintf(layout, rapid.SampledFrom(fields).Draw(t, "field"), value) + text[at:]
			} else {
				at := rapid.SampledFrom(atom.FindAllStringIndex(text, -1)).Draw(t, "atom")
				value := "777"
				if first := text[at[0]]; first == '"' || first == ':' {
					value = map[byte]string{'"': `"z"`, ':': ":other"}[first]
				}
				changed = text[:at[0]] + value + text[at[1]:]
			}
			if parsed(changed, format, m.Shape) == before {
				t.Fatalf("%s reads these alike:\n%s\n%s", m.Name, text, changed)
			}
		}))
	}
}

func sampleHistory(t rapid.TB, m Model) *history.History {
	event := ednEvent
	if m.inputs().has(finalReads) {
		event = strings.Replace(event, "}", " :final? true}", 1)
	}
	h, err := history.ReadAs([]byte(sampleText(m, event, "%s", -1, "")), history.EDN, m.Shape)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// For each value of each kind of action, some change alters the verdict, or every change is
// refused or named. So a model consumes what its inputs claim.
func TestModelsAccountForEveryValue(t *testing.T) {
	values := []history.Value{history.Int(1), history.Int(77), history.NoKey(), history.List(2),
		history.Rows(history.Row{Key: "y", Value: history.List(7, 7)}, history.Row{Key: "z", Value: history.NoKey()})}
	for _, m := range Models() {
		h := sampleHistory(t, m)
		want, err := m.Judge(h, Options{})
		if err != nil || checker.Worst(want...) == checker.Violation {
			t.Errorf("%s: %v %v", m.Name, want, err)
		}
		consumed, silent := map[string]bool{}, map[string]bool{}
		for i := range h.Ops {
			a := &h.Ops[i].Actions[0]
			for name, field := range map[string]*history.Value{"argument": &a.Arg, "condition": &a.Expect, "result": &a.Result} {
				name += " of " + a.F.String()
				was := *field
				for _, *field = range values {
					got, err := m.Judge(h, Options{})
					named := m.ignoredStep(&h.Ops[i], *a, &h.Ops[i]) != "" || strings.Contains(fmt.Sprint(m.Ignored(h)), name)
					consumed[name] = consumed[name] || err == nil && fmt.Sprint(got) != fmt.Sprint(want)
					silent[name] = silent[name] || err == nil && !named
				}
				*field = was
			}
		}
		for name := range silent {
			if silent[name] && !consumed[name] {
				t.Errorf("%s neither uses nor names the %s", m.Name, name)
			}
		}
	}
}

// Two independent keys with the same operations do not disturb each other.
func TestIndependentKeys(t *testing.T) {
	for _, m := range Models() {
		if slices.Contains([]string{"kafka", "sequential", "watch", "lease"}, m.Name) {
			continue // their operations name their keys in other ways
		}
		one, _ := judge(m.Name, []byte(sampleText(m, ednEvent, "%s", -1, "")), Options{})
		withKey := func(key string) string { return strings.Replace(ednEvent, "}", " :key "+key+"}", 1) }
		for _, text := range []string{
			sampleText(m, ednEvent, "[8 %s]", -1, "") + sampleText(m, ednEvent, "[9 %s]", -1, ""),
			sampleText(m, withKey(":a"), "%s", -1, "") + sampleText(m, withKey(":b"), "%s", -1, ""),
		} {
			if two, err := judge(m.Name, []byte(text), Options{}); err != nil || checker.Worst(two...) != checker.Worst(one...) {
				t.Errorf("%s: one key: %v\ntwo keys: %v %v\n%s", m.Name, one, two, err, text)
			}
		}
	}
}

func TestTimesAsTextMustAgreeWithTheFile(t *testing.T) {
	for _, times := range [][2]string{{"9", "10"}, {"2026-01-01T00:00:09Z", "2026-01-01T00:00:10Z"}} {
		const text = "{:process 0 :type :ok :f :write :value 1 :time %q}\n{:process 1 :type :ok :f :read :value 1 :time %q}"
		if got := parsed(fmt.Sprintf(text, times[0], times[1]), history.EDN, history.Registers); !strings.Contains(got, "[field :time") {
			t.Errorf("rising times: %s", got)
		}
		if got := parsed(fmt.Sprintf(text, times[1], times[0]), history.EDN, history.Registers); !strings.Contains(got, "line 2: :time contradicts") {
			t.Errorf("falling times: %s", got)
		}
	}
}
