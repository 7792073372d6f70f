package recorded

import (
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

const ok, violation, unknown, vacuous = checker.OK, checker.Violation, checker.Unknown, checker.Vacuous

// verdictCase is a history in the notation of parse, with its expected outcome.
type verdictCase struct {
	model, history string
	options        Options
	want           checker.Valid
	// says is a regular expression that the verdicts match or, after "!", do not match.
	says string
}

// checkVerdicts also verifies that Judge leaves each history unchanged.
func checkVerdicts(t *testing.T, cases []verdictCase) {
	t.Helper()
	for _, c := range cases {
		h := parse(c.history)
		verdicts, err := must(Find(c.model)).Judge(h, c.options)
		text := ""
		for _, v := range verdicts {
			text += fmt.Sprintf("%v%v\n%+v\n", v, v.Sensitivity, v.Consistency)
		}
		pattern, negated := strings.CutPrefix(c.says, "!")
		if err != nil || checker.Worst(verdicts...) != c.want || regexp.MustCompile(pattern).MatchString(text) == negated {
			t.Errorf("%s, %q: want %s and %q, got %v\n%s", c.model, c.history, c.want, c.says, err, text)
		}
		if !reflect.DeepEqual(h, parse(c.history)) {
			t.Errorf("%s has changed %q", c.model, c.history)
		}
	}
}

var (
	token = regexp.MustCompile(`\{.*?\}|\[.*?\]|[^\s→]+`)
	row   = regexp.MustCompile(`([^\s{]+):(\[.*?\]|[^\s}]+)`)
)

// parse returns the history of a text such as "w x 1, w y 1; b info 12-30: r x = 1". Semicolons
// separate operations, and commas their actions, which look as Action.String prints them. By default
// the n-th operation belongs to client a, runs from 10n to 10n+5, and succeeds.
func parse(text string) *history.History {
	h := &history.History{}
	for i, part := range strings.Split(text, "; ") {
		op := history.Op{ID: i, Client: "a", Call: int64(10*i + 10), Return: int64(10*i + 15), Outcome: history.OK}
		if attributes, actions, found := strings.Cut(part, ": "); found {
			for _, word := range strings.Fields(attributes) {
				setAttribute(&op, word)
			}
			part = actions
		}
		for _, action := range strings.FieldsFunc(part, func(r rune) bool { return r == ',' }) {
			op.Actions = append(op.Actions, parseAction(action))
		}
		h.Ops = append(h.Ops, op)
	}
	return h
}

func setAttribute(op *history.Op, word string) {
	name, value, _ := strings.Cut(word, "=")
	switch name {
	case "info", "fail":
		op.Outcome, op.Err = must(history.ParseOutcome(name)), value
	case "refused":
		op.Outcome, op.Err = history.Fail, history.ConditionFailed
	case "stale":
		op.Stale = true
	case "final":
		op.Kind = history.FinalRead
	case "assign":
		op.Kind = history.Assign
	case "bank":
		op.Kind = history.IndependentBank + value
	case "gateway":
		op.Gateway = value
	case "ts":
		op.TS.Wall = number(value)
	case "rev":
		op.Revision = number(value)
	default:
		if call, end, isInterval := strings.Cut(word, "-"); isInterval {
			op.Call, op.Return = number(call), number(end)
		} else {
			op.Client = word
		}
	}
}

func parseAction(text string) history.Action {
	request, result, _ := strings.Cut(text, " = ")
	words := token.FindAllString(request, -1)
	a := history.Action{F: must(history.ParseF(words[0])), Result: parseValue(result)}
	args := words[1:]
	if len(args) > 0 && args[0][0] != '{' { // a scan may omit its key
		a.Key, args = args[0], args[1:]
	}
	for _, arg := range args {
		a.Expect, a.Arg = a.Arg, parseValue(arg)
	}
	return a
}

func parseValue(text string) history.Value {
	switch {
	case text == "":
		return history.Value{}
	case text == "nil":
		return history.NoKey()
	case text[0] == '[':
		var list []int64
		for _, item := range strings.Fields(strings.Trim(text, "[]")) {
			list = append(list, number(item))
		}
		return history.List(list...)
	case text[0] == '{':
		var rows []history.Row
		for _, match := range row.FindAllStringSubmatch(text, -1) {
			rows = append(rows, history.Row{Key: match[1], Value: parseValue(match[2])})
		}
		return history.Rows(rows...)
	}
	return history.Int(number(text))
}

func number(text string) int64 { return must(strconv.ParseInt(text, 10, 64)) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
