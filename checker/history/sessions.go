package history

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
)

// Research checkers store completed transactions on registers, without times. In Plume's format,
// each line has a step with its key, value, session and transaction. AWDIT's tests separate
// transactions and sessions by lines. These two histories are the same:
//
//	w(7,1,0,0)      w 7 1
//	w(7,2,0,1)      ---
//	r(7,2,1,2)      w 7 2
//	                ===
//	                r 7 2

var (
	plumeStart = regexp.MustCompile(`^[rw]\s*\(\s*-?\d`)
	awditStart = regexp.MustCompile(`^[-=\s]*[rw][ \t]+\d+[ \t]+-?\d`)
)

// abortedTransaction is the number of every aborted transaction in Plume's format.
const abortedTransaction = "-1"

// sessionReader collects the transactions of a file in the order of their first steps.
type sessionReader struct {
	ops     []Op
	lines   []int // of the first step of each operation
	names   interner
	words   *Words
	ignored Ignored
	// maxSteps limits the size of one transaction.
	maxSteps int
}

func newSessionReader() *sessionReader {
	return &sessionReader{names: interner{}, words: &Words{}, ignored: Ignored{}, maxSteps: maxParts}
}

// begin adds a transaction without steps, and returns its index.
func (r *sessionReader) begin(session uint64, outcome Outcome, line int) int {
	op := Op{Client: r.names.of("p" + strconv.FormatUint(session, 10)), Outcome: outcome, Timing: SessionOnly}
	if outcome == Fail {
		op.Err = "aborted"
	}
	r.ops = append(r.ops, op)
	r.lines = append(r.lines, line)
	return len(r.ops) - 1
}

// add appends a step to the transaction with an index.
func (r *sessionReader) add(index int, a Action) error {
	op := &r.ops[index]
	if len(op.Actions) == r.maxSteps {
		return fmt.Errorf("the transaction of line %d has more than %d steps, which is the limit; check the file's transaction numbers or separators", r.lines[index], r.maxSteps)
	}
	op.Actions = append(op.Actions, a)
	return nil
}

// step parses the letter, key and value of a step.
func (r *sessionReader) step(letter, key, value []byte) (Action, error) {
	k, err := parseUnsigned("key", key)
	if err != nil {
		return Action{}, err
	}
	n, err := parseUnsigned("value", value)
	if err != nil {
		return Action{}, err
	}
	v := Int(int64(n))
	if n >= uint64(firstWord) {
		v.n = r.words.code(strconv.AppendUint(nil, n, 10))
		v.rest = r.words.ints
	}
	var digits [20]byte
	name := r.names.bytes(strconv.AppendUint(digits[:0], k, 10))
	switch string(letter) {
	case "r":
		return Action{F: Read, Key: name, Result: v}, nil
	case "w":
		return Action{F: Write, Key: name, Arg: v}, nil
	}
	return Action{}, fmt.Errorf("the step is %q; expected r or w", brief(letter, 20))
}

func parseUnsigned(what string, text []byte) (uint64, error) {
	n, err := strconv.ParseUint(string(bytes.TrimSpace(text)), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("the %s is %q; expected an unsigned integer of at most 64 bits", what, brief(text, 30))
	}
	return n, nil
}

// history returns the transactions that have steps. All of them span the same interval.
func (r *sessionReader) history() *History {
	h := &History{Ops: r.ops[:0], Words: r.words, Ignored: r.ignored.List(), Untimed: true, Lines: make(map[int]int, len(r.ops))}
	for i, op := range r.ops {
		if len(op.Actions) == 0 {
			continue
		}
		op.ID, op.Return = len(h.Ops), int64(len(r.ops))*perPlace
		op.Text = "line " + strconv.Itoa(r.lines[i])
		h.Lines[op.ID] = r.lines[i]
		h.Ops = append(h.Ops, op)
	}
	return h
}

// eachLine calls visit for each line that is not blank, and adds the place to its error.
func (t *Text) eachLine(visit func(text []byte, line int) error) error {
	for {
		text, line, ok, err := t.nextLine()
		if err != nil {
			return fmt.Errorf("history %w", err)
		}
		if !ok {
			return nil
		}
		text = bytes.TrimSpace(text)
		if len(text) == 0 {
			continue
		}
		if err := visit(text, line); err != nil {
			return fmt.Errorf("history line %d: %w, in %s", line, err, brief(text, 80))
		}
	}
}

// readAWDIT reads AWDIT's format for tests. It has neither aborted transactions nor initial values.
func (t *Text) readAWDIT() (*History, error) {
	const none = -1
	r := newSessionReader()
	session, open := uint64(0), none
	err := t.eachLine(func(text []byte, line int) error {
		if len(bytes.Trim(text, "-=")) == 0 {
			if bytes.ContainsRune(text, '=') {
				session++
			}
			open = none
			return nil
		}
		var fields [][]byte
		for field := range bytes.FieldsSeq(text) {
			fields = append(fields, field)
			if len(fields) > 3 {
				break
			}
		}
		if len(fields) != 3 {
			return errors.New("expected a step such as `w 7 1`, --- after a transaction, or === after a session")
		}
		a, err := r.step(fields[0], fields[1], fields[2])
		if err != nil {
			return err
		}
		if open == none {
			open = r.begin(session, OK, line)
		}
		return r.add(open, a)
	})
	if err != nil {
		return nil, err
	}
	return r.history(), nil
}

// plumeReader reads Plume's format. Keys start at 0. The lines of different transactions may
// alternate, and a session runs its transactions in the order of their first lines.
type plumeReader struct {
	*sessionReader
	transactions map[uint64]plumeTransaction // by number
}

type plumeTransaction struct {
	index   int
	session uint64
}

func (t *Text) readPlume() (*History, error) {
	r := plumeReader{newSessionReader(), map[uint64]plumeTransaction{}}
	if err := t.eachLine(r.line); err != nil {
		return nil, err
	}
	r.dropInitialWrites()
	h := r.history()
	h.Initial = Int(0)
	return h, nil
}

// line adds the step on a line to its transaction.
func (r plumeReader) line(text []byte, line int) error {
	letter, rest, _ := bytes.Cut(text, []byte("("))
	rest, closed := bytes.CutSuffix(rest, []byte(")"))
	fields := bytes.SplitN(rest, []byte(","), 5)
	if !closed || len(fields) != 4 {
		return errors.New("expected one step, as r(key,value,session,transaction) or w(key,value,session,transaction)")
	}
	a, err := r.step(bytes.TrimSpace(letter), fields[0], fields[1])
	if err != nil {
		return err
	}
	session, err := parseUnsigned("session", fields[2])
	if err != nil {
		return err
	}
	if string(bytes.TrimSpace(fields[3])) == abortedTransaction {
		return r.addAborted(a, session, line)
	}
	number, err := parseUnsigned("transaction", fields[3])
	if err != nil {
		return fmt.Errorf("%w, or %s if it aborted", err, abortedTransaction)
	}
	txn, known := r.transactions[number]
	if !known {
		txn = plumeTransaction{r.begin(session, OK, line), session}
		r.transactions[number] = txn
	}
	if txn.session != session {
		return fmt.Errorf("transaction %d is in session %d here, but in session %d on line %d; number the transactions across all sessions", number, session, txn.session, r.lines[txn.index])
	}
	return r.add(txn.index, a)
}

// addAborted adds a step of an aborted transaction. The file does not say which steps belong
// together, so each write becomes a failed operation.
func (r plumeReader) addAborted(a Action, session uint64, line int) error {
	switch {
	case a.F == Read:
		r.ignored.add("reads of aborted transactions")
	case writesZero(a):
		r.ignored.add(initialWrites)
	default:
		return r.add(r.begin(session, Fail, line), a)
	}
	return nil
}

const initialWrites = "writes of the initial value 0"

func writesZero(a Action) bool { return a.F == Write && a.Arg.Equal(Int(0)) }

// dropInitialWrites empties each transaction that begins a session and only writes 0. AWDIT adds one
// when it converts a history. It would make the source of every read of 0 ambiguous.
func (r plumeReader) dropInitialWrites() {
	begun := map[string]bool{}
	for i := range r.ops {
		op := &r.ops[i]
		if op.Outcome != OK || begun[op.Client] {
			continue
		}
		begun[op.Client] = true
		if !slices.ContainsFunc(op.Actions, func(a Action) bool { return !writesZero(a) }) {
			r.ignored[initialWrites] += len(op.Actions)
			op.Actions = nil
		}
	}
}
