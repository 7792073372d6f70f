package plant

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"simulacrum/checker/history"
)

var token = regexp.MustCompile(`\{.*?\}|\[.*?\]|[^\s→]+`)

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
		for _, action := range strings.Split(part, ", ") {
			op.Actions = append(op.Actions, parseAction(action))
		}
		h.Ops = append(h.Ops, op)
	}
	return h
}

func setAttribute(op *history.Op, word string) {
	call, end, isInterval := strings.Cut(word, "-")
	switch {
	case word == "info", word == "fail":
		op.Outcome = must(history.ParseOutcome(word))
	case word == "refused":
		op.Outcome, op.Err = history.Fail, history.ConditionFailed
	case word == "stale":
		op.Stale = true
	case word == "setup":
		op.Purpose = history.ForSetup
	case word[0] == '@':
		op.TS.Wall = number(word[1:])
	case end == "never":
		op.Call, op.Return = number(call), history.Never
	case isInterval:
		op.Call, op.Return = number(call), number(end)
	default:
		op.Client = word
	}
}

func parseAction(text string) history.Action {
	request, result, _ := strings.Cut(text, " = ")
	words := token.FindAllString(request, -1)
	a := history.Action{F: must(history.ParseF(words[0])), Result: parseValue(result)}
	args := words[1:]
	if a.F != history.Scan {
		a.Key, args = args[0], args[1:]
	}
	for _, arg := range args {
		a.Expect, a.Arg = a.Arg, parseValue(arg)
	}
	return a
}

func parseValue(text string) history.Value {
	items := strings.Fields(strings.Trim(text, "[]{}"))
	switch {
	case text == "":
		return history.Value{}
	case text == "nil":
		return history.NoKey()
	case text[0] == '[':
		var list []int64
		for _, item := range items {
			list = append(list, number(item))
		}
		return history.List(list...)
	case text[0] == '{':
		var rows []history.Row
		for _, item := range items {
			key, value, _ := strings.Cut(item, ":")
			rows = append(rows, history.Row{Key: key, Value: parseValue(value)})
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

// format prints outcomes and actions as parse reads them. U is the value that no client wrote.
func format(ops ...history.Op) string {
	var parts []string
	for _, op := range ops {
		var actions []string
		for _, a := range op.Actions {
			actions = append(actions, a.String())
		}
		parts = append(parts, strings.TrimPrefix(op.Outcome.String()+": "+strings.Join(actions, ", "), "ok: "))
	}
	return strings.NewReplacer("nothing", "nil", fmt.Sprint(int64(unwritten)), "U", "  ", " ").Replace(strings.Join(parts, "; "))
}
