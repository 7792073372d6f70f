package history

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// WriteJSONL writes a history, one operation a line, with the fields always in
// the same order, so that two equal histories are equal files:
//
//	{"id":0,"client":"c1","gateway":"n1","call":5,"return":9,"outcome":"ok","ts":"17,0","actions":[{"f":"cas","key":"x","arg":2,"expect":null,"result":1}]}
//
// A field that says nothing is left out: return when there was no answer, ts
// when the database gave none, stale when false, timing when call and return were
// recorded. A value is null for an absent
// key, an integer, a list, or {"rows":[["k",1],…]}. What was no integer in the file
// that it came from is {"edn":"…"}. Bytes that are not UTF-8 in a name or error are
// replaced.
func WriteJSONL(w io.Writer, h *History) error {
	bw := bufio.NewWriterSize(w, 1<<16)
	var buf []byte
	for i := range h.Ops {
		buf = AppendJSON(buf[:0], &h.Ops[i])
		buf = append(buf, '\n')
		if _, err := bw.Write(buf); err != nil {
			return fmt.Errorf("writing the history: %w", err)
		}
	}
	if err := bw.Flush(); err != nil {
		return fmt.Errorf("writing the history: %w", err)
	}
	return nil
}

// AppendJSON appends one operation in the form of WriteJSONL, without a newline.
func AppendJSON(b []byte, op *Op) []byte {
	b = append(b, `{"id":`...)
	b = strconv.AppendInt(b, int64(op.ID), 10)
	b = appendString(append(b, `,"client":`...), op.Client)
	if op.Gateway != "" {
		b = appendString(append(b, `,"gateway":`...), op.Gateway)
	}
	b = strconv.AppendInt(append(b, `,"call":`...), op.Call, 10)
	if op.Return != Never {
		b = strconv.AppendInt(append(b, `,"return":`...), op.Return, 10)
	}
	b = appendString(append(b, `,"outcome":`...), op.Outcome.String())
	if op.Stale {
		b = append(b, `,"stale":true`...)
	}
	if op.Timing != CallAndReturn {
		b = appendString(append(b, `,"timing":`...), timingNames[op.Timing])
	}
	if op.Err != "" {
		b = appendString(append(b, `,"err":`...), op.Err)
	}
	if !op.TS.IsZero() {
		b = appendString(append(b, `,"ts":`...), op.TS.String())
	}
	if op.Kind != "" {
		b = appendString(append(b, `,"kind":`...), op.Kind)
	}
	if op.Purpose != ForWorkload {
		b = appendString(append(b, `,"purpose":`...), purposeNames[op.Purpose])
	}
	if op.Queued != 0 {
		b = strconv.AppendInt(append(b, `,"queued":`...), op.Queued, 10)
	}
	b = appendBreaks(b, op)
	if op.Text != "" {
		b = appendString(append(b, `,"text":`...), op.Text)
	}
	b = append(b, `,"actions":[`...)
	for i, a := range op.Actions {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendString(append(b, `{"f":`...), a.F.String())
		b = appendString(append(b, `,"key":`...), a.Key)
		b = appendField(b, `,"arg":`, a.Arg)
		b = appendField(b, `,"expect":`, a.Expect)
		b = appendField(b, `,"result":`, a.Result)
		b = append(b, '}')
	}
	return append(b, "]}"...)
}

// appendBreaks appends the field breaks of a long operation: the start and the end of each, in one list.
func appendBreaks(b []byte, op *Op) []byte {
	if op.Return != Never && op.Latency() < LongOperation {
		return b
	}
	before, start := `,"breaks":[`, len(b)
	for each := range op.AllBreaks {
		b, before = fmt.Appendf(b, "%s%d,%d", before, each.From, each.To), ","
	}
	if len(b) > start {
		b = append(b, ']')
	}
	return b
}

func appendField(b []byte, name string, v Value) []byte {
	if v.IsNone() {
		return b
	}
	return appendValue(append(b, name...), v)
}

func appendValue(b []byte, v Value) []byte {
	switch v.Kind() {
	case IntKind:
		return appendNumber(b, v.rest.words, v.n)
	case ListKind:
		b = append(b, '[')
		for i, n := range v.List() {
			if i > 0 {
				b = append(b, ',')
			}
			b = appendNumber(b, v.rest.words, n)
		}
		return append(b, ']')
	case RowsKind:
		b = append(b, `{"rows":[`...)
		for i, r := range v.Rows() {
			if i > 0 {
				b = append(b, ',')
			}
			b = appendString(append(b, '['), r.Key)
			b = appendValue(append(b, ','), r.Value)
			b = append(b, ']')
		}
		return append(b, "]}"...)
	default:
		// None inside rows says no more than absent does.
		return append(b, "null"...)
	}
}

// appendNumber appends an integer, or the word that it stands for: {"edn":":a"}.
func appendNumber(b []byte, words *Words, n int64) []byte {
	text, ok := words.text(n)
	if _, err := strconv.ParseInt(text, 10, 64); !ok || err == nil {
		return words.append(b, n)
	}
	return append(appendString(append(b, `{"edn":`...), text), '}')
}

// appendString quotes s as JSON. Nearly all names are plain ASCII, which needs
// no detour through reflection.
func appendString(b []byte, s string) []byte {
	for i := 0; i < len(s); i++ {
		if c := s[i]; c < ' ' || c >= 0x7f || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			q, err := json.Marshal(strings.ToValidUTF8(s, "\uFFFD"))
			if err != nil {
				panic("history: a string did not encode: " + err.Error())
			}
			return append(b, q...)
		}
	}
	b = append(b, '"')
	b = append(b, s...)
	return append(b, '"')
}
