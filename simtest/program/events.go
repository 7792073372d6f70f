package program

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"simulacrum/checker/history"
	"simulacrum/simtest"
	"simulacrum/simtest/world"
)

// events turns what a client program writes to its standard output into operations of the history: a line when one begins, and a line when
// the program knows how it ended.
//
//	{"begin": 7, "node": "n1", "actions": [{"f": "w", "key": "x", "arg": 3}]}
//	{"end": 7, "outcome": "ok"}
//
// The number is the program's own, for one operation at a time. Actions are those of history.jsonl: r, w, cas (with "expect"), inc, add,
// del, append, deq; several are one transaction. "results" has the value that each of them found, null for an absent key. "kind"
// may name the sort of operation in history.jsonl.
type events struct {
	client *simtest.Client
	line   []byte
	open   map[int64]*history.Op // looked up only

	input   strings.Reader
	decoder *json.Decoder // of input
}

const maxLine = 1 << 20

// write adds the lines that text completes to the history. A line that is not an event is a failure of the program.
func (e *events) write(text []byte) {
	e.line = append(e.line, text...)
	buffer := e.line
	for {
		end := bytes.IndexByte(e.line, '\n')
		if end < 0 {
			break
		}
		line := strings.TrimSpace(string(e.line[:end]))
		e.line = e.line[end+1:]
		if line == "" {
			continue
		}
		if err := e.event(line); err != nil {
			e.fail(fmt.Errorf("a client wrote an invalid history event to its standard output: %s\n%w", firstLine(line), err))
		}
	}
	if len(e.line) == 0 {
		e.line = buffer[:0]
	}
	if len(e.line) > maxLine {
		e.fail(fmt.Errorf("a client wrote a history event of more than %d bytes to its standard output", maxLine))
	}
}

// fail reports a mistake of the client program and ends its process. It does not return.
func (e *events) fail(err error) {
	world.ReportGuestFailure(e.client, err.Error(), "")
	e.client.Fatal(err)
}

// event is a line, of either kind. The tags spare the decoder a second search without regard to case.
type event struct {
	Begin   *int64            `json:"begin"`
	End     *int64            `json:"end"`
	Node    string            `json:"node"`
	Kind    string            `json:"kind"`
	Actions []eventAction     `json:"actions"`
	Outcome string            `json:"outcome"`
	Error   string            `json:"error"`
	Results []json.RawMessage `json:"results"`
}

type eventAction struct {
	F      string          `json:"f"`
	Key    string          `json:"key"`
	Arg    json.RawMessage `json:"arg"`
	Expect json.RawMessage `json:"expect"`
}

// decode parses a line of any form. A new decoder for each would cost more than the parsing.
func (e *events) decode(line string) (v event, err error) {
	if e.decoder == nil {
		e.decoder = json.NewDecoder(&e.input)
		e.decoder.DisallowUnknownFields()
	}
	e.input.Reset(line)
	start := e.decoder.InputOffset()
	err = e.decoder.Decode(&v)
	if err != nil || e.decoder.InputOffset()-start != int64(len(line)) {
		e.decoder = nil // it holds the rest of the line
	}
	return v, err
}

// event adds a line to the history.
func (e *events) event(line string) error {
	v, ok := plainEvent(line)
	if !ok {
		var err error
		if v, err = e.decode(line); err != nil {
			return err
		}
	}
	switch {
	case v.Begin != nil && v.End == nil:
		return e.begin(&v)
	case v.End != nil && v.Begin == nil:
		return e.end(&v)
	}
	return errors.New(`each line has either "begin" or "end"`)
}

func (e *events) begin(v *event) error {
	if e.open[*v.Begin] != nil {
		return fmt.Errorf("operation %d has not ended yet", *v.Begin)
	}
	if len(v.Actions) == 0 {
		return errors.New(`an operation needs "actions"`)
	}
	var all []history.Action
	for _, a := range v.Actions {
		f, err := history.ParseF(a.F)
		if err != nil {
			return err
		}
		do := history.Action{F: f, Key: a.Key}
		if do.Arg, err = value(a.Arg); err == nil {
			do.Expect, err = value(a.Expect)
		}
		if err != nil {
			return err
		}
		all = append(all, do)
	}
	e.open[*v.Begin] = e.client.Begin(v.Node, all...)
	e.open[*v.Begin].Kind = v.Kind
	return nil
}

func (e *events) end(v *event) error {
	op := e.open[*v.End]
	if op == nil {
		return fmt.Errorf("operation %d has not begun", *v.End)
	}
	if len(v.Results) > len(op.Actions) {
		return fmt.Errorf("%d results of %d actions", len(v.Results), len(op.Actions))
	}
	outcome, err := history.ParseOutcome(v.Outcome)
	for i := range v.Results {
		if err == nil {
			op.Actions[i].Result, err = value(v.Results[i])
		}
	}
	if err != nil {
		return err
	}
	delete(e.open, *v.End)
	var why error
	if v.Error != "" {
		why = errors.New(v.Error)
	}
	switch outcome {
	case history.OK:
		e.client.OK(op)
	case history.Fail:
		e.client.Failed(op, why)
	default:
		e.client.Unknown(op, why)
	}
	return nil
}

// value parses valid JSON: an integer, a list of integers, rows, or null for an absent key. An empty
// text is no value.
func value(text json.RawMessage) (history.Value, error) {
	if v, ok := plainIntegers(text); ok {
		return v, nil
	}
	if v, ok := plainRows(text); ok {
		return v, nil
	}
	var list []int64
	switch {
	case len(text) == 0:
		return history.Value{}, nil
	case string(text) == "null":
		return history.NoKey(), nil
	case text[0] == '{':
		return rows(text)
	case json.Unmarshal(text, &list) == nil:
		return history.List(list...), nil
	}
	return history.Value{}, fmt.Errorf("the value %.50s is neither an integer, nor a list of integers, nor rows, nor null", text)
}

// plainIntegers parses an integer, or a list of them without spaces, several times faster than package json.
func plainIntegers(text []byte) (history.Value, bool) {
	if len(text) == 0 || text[0] == '{' || text[0] == 'n' {
		return history.Value{}, false
	}
	if text[0] != '[' {
		n, err := strconv.ParseInt(string(text), 10, 64)
		return history.Int(n), err == nil
	}
	if text[len(text)-1] != ']' { // plainRows has cut a nested list
		return history.Value{}, false
	}
	list := make([]int64, 0, bytes.Count(text, []byte(","))+1)
	for element := range bytes.SplitSeq(text[1:len(text)-1], []byte(",")) {
		n, err := strconv.ParseInt(string(element), 10, 64)
		if err != nil {
			return history.Value{}, false
		}
		list = append(list, n)
	}
	return history.List(list...), true
}

// plainRows is like plainIntegers for rows whose keys need no decoding.
func plainRows(text []byte) (history.Value, bool) {
	rest, hasStart := bytes.CutPrefix(text, []byte(`{"rows":[["`))
	rest, hasEnd := bytes.CutSuffix(rest, []byte(`]]}`))
	if !hasStart || !hasEnd || bytes.IndexByte(rest, '\\') >= 0 || !utf8.Valid(rest) {
		return history.Value{}, false
	}
	var all []history.Row
	for more := true; more; {
		key, afterKey, _ := bytes.Cut(rest, []byte(`"`))
		var numbers []byte
		numbers, rest, more = bytes.Cut(afterKey, []byte(`],["`))
		numbers, hasComma := bytes.CutPrefix(numbers, []byte(","))
		v, ok := plainIntegers(numbers)
		if !hasComma || !ok {
			return history.Value{}, false
		}
		all = append(all, history.Row{Key: string(key), Value: v})
	}
	return history.Rows(all...), true
}

// rows reads {"rows": [["key", value], ...]}.
func rows(text json.RawMessage) (history.Value, error) {
	var fields map[string][][]json.RawMessage
	err := json.Unmarshal(text, &fields)
	pairs, found := fields["rows"]
	all := make([]history.Row, len(pairs))
	for i, pair := range pairs {
		if found = found && len(pair) == 2 && pair[0][0] == '"' && pair[1][0] != '{'; found && err == nil {
			if err = json.Unmarshal(pair[0], &all[i].Key); err == nil {
				all[i].Value, err = value(pair[1])
			}
		}
	}
	if err != nil || !found || len(fields) != 1 {
		return history.Value{}, fmt.Errorf(`the value %.50s is not of the form {"rows": [["key", 1], ["other", [2, 3]]]}`, text)
	}
	return history.Rows(all...), nil
}
