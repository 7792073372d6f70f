package history

import (
	"bytes"
	"errors"
	"fmt"
)

// Jepsen prints each event as a line too, in history.txt of its store and, behind the
// date, level and thread, among everything else in jepsen.log:
//
//	3	:invoke	:txn	[[:r 8 nil]]
//	2026-06-10 10:31:29,707{GMT}	INFO	[jepsen worker 3] jepsen.util: 3	:ok	:txn	[[:r 8 [1 2]]]
//
// Behind the value an error may follow. The tabs may have become blanks on the way.

// readLines reads events from lines. In a log, lines that hold none are left out;
// otherwise they continue the error of the event before them, or are errors.
func (t *Text) readLines(shape Shape, log bool) (*History, error) {
	j := newJepsen(shape, false)
	var p parser
	j.lookLines(t, &p)
	for found, inError := false, false; ; {
		text, line, ok, err := t.nextLine()
		if err != nil {
			return nil, fmt.Errorf("history %w", err)
		}
		if !ok {
			if !found && log {
				return nil, errors.New("history: no line is an event such as `3	:invoke	:read	nil`")
			}
			return j.finish()
		}
		v, is, err := p.lineEvent(text)
		if blank := len(bytes.TrimSpace(text)) == 0; !is && (log || blank) {
			if !blank {
				j.ignored.add("lines that are not events")
			}
			continue
		}
		if !is && inError {
			continue
		}
		if found, inError = true, v.error != nil || string(v.process.name()) == "nemesis"; !is {
			err = errors.New("is not an event such as `3	:invoke	:read	nil`")
		}
		if err == nil {
			if process, _, _ := cutType(text); !bytes.Equal(bytes.Fields(text)[0], process) {
				j.ignored.add("text before the process of an event")
			}
			v.line = line
			t.renamer.event(&v)
			err = j.event(&v)
		}
		if err != nil {
			return nil, fmt.Errorf("history line %d: %w, in %s", line, err, brief(text, 80))
		}
	}
}

// lookLines reads ahead as look does.
func (j *jepsen) lookLines(t *Text, p *parser) {
	for rest := t.buf; j.shape != Transactions && len(rest) > 0 && j.keyed == keyedPerhaps; {
		var line []byte
		line, rest, _ = bytes.Cut(rest, []byte("\n"))
		if v, is, err := p.lineEvent(line); is && err == nil {
			t.renamer.event(&v)
			j.note(&v)
		}
	}
}

// lineEvent finds the event in a line, if it holds one. It is good until the next call.
func (p *parser) lineEvent(line []byte) (v event, is bool, err error) {
	if hard := []byte("\u00a0"); bytes.Contains(line, hard) && !bytes.Contains(line, []byte{'"'}) {
		line = bytes.ReplaceAll(line, hard, []byte(" ")) // copied from a page
	}
	process, rest, found := cutType(line)
	if !found {
		return v, false, nil
	}
	*p = parser{last: true, text: process, nodes: p.nodes[:0]}
	if err := p.form(0); err != nil {
		return v, false, nil
	}
	p.text, p.at = rest, 0
	read := 1
	for ; read < 4; read++ { // type, f, value
		if p.space(0) != nil || p.at == len(rest) {
			break
		}
		if err = p.form(0); err != nil {
			break
		}
	}
	nodes := p.nodes
	v.process, nodes = nodes.cut()
	if string(v.process.name()) == "nemesis" {
		return v, true, nil // whatever it printed
	}
	if err != nil || read < 3 {
		return v, true, errors.New("is not a complete event such as `3	:invoke	:read	nil`")
	}
	v.typForm, nodes = nodes.cut()
	v.fForm, nodes = nodes.cut()
	v.typ, v.f = v.typForm.name(), v.fForm.name()
	if v.fForm.isNil() {
		v.f = nil
	}
	v.value, v.hasValue = nodes, read == 4
	if text := bytes.TrimSpace(rest[p.at:]); len(text) > 0 {
		v.error = form{{kind: textNode, size: 1, text: text}}
	}
	return v, true, nil
}

// cutType splits a line before the type of its event, and gives the word before that
// alone.
func cutType(line []byte) (process, rest []byte, found bool) {
	for at := 0; ; at++ {
		n := bytes.IndexByte(line[at:], ':')
		if n < 0 {
			return nil, nil, false
		}
		at += n
		word := line[at:]
		if end := bytes.IndexAny(word, " \t"); end > 0 {
			word = word[:end]
		}
		switch string(word) {
		case ":invoke", ":ok", ":fail", ":info":
			before := bytes.TrimRight(line[:at], " \t")
			behind := bytes.TrimLeft(line[at+len(word):], " \t")
			if len(before) == at || len(before) == 0 || !bytes.HasPrefix(behind, []byte(":")) && !bytes.HasPrefix(behind, []byte("nil")) {
				continue // somebody writes about it
			}
			return before[bytes.LastIndexAny(before, " \t")+1:], line[at:], true
		}
	}
}
