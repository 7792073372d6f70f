package outside

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"simulacrum/nemesis/faultspec"
)

// Kind is what an input is.
type Kind uint8

// The kinds.
const (
	Open     Kind = iota // a program connects: Node and From
	Bytes                // it sends Data
	Close                // it closes the connection, or is gone
	Taken                // it has read N more bytes, which makes room for further ones
	Fault                // a fault is requested: Spec or Text
	Heal                 // all faults end
	End                  // the session is over
	Clock                // the host's clock shows N microseconds since 1970
	SetupEnd             // the programs have loaded their schema and data
)

// Input is one thing that comes from outside.
type Input struct {
	At     time.Duration // since T+0
	Events uint64        // that were executed before it
	Conn   uint64        // from 1 on; 0: none
	Kind   Kind
	// Answers is how many pieces the connection had been sent, and Since the time since the last: where the moments do not fit, an input
	// comes as long after the answer before it as it did when it was recorded.
	Answers uint64
	Since   time.Duration

	Node, From string
	Data       []byte
	N          int64
	Text       string
	// Spec is the fault, unless Text has it in the form that ParseFault accepts.
	Spec *faultspec.Spec
	// NewRequest is set if Data does not depend on the connection's earlier responses, as when a pool
	// has passed the connection to another goroutine.
	NewRequest bool
}

// FaultSpec returns the fault of an input of the kind Fault.
func (in *Input) FaultSpec() (faultspec.Spec, error) {
	if in.Spec != nil {
		return *in.Spec, nil
	}
	return faultspec.Parse(in.Text)
}

// newRequestMark precedes the bytes of an input with NewRequest.
const newRequestMark = "new "

// String returns the line of the log, which Parse reads back.
func (in *Input) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "T+%s #%d ", in.At, in.Events)
	if in.Conn > 0 {
		fmt.Fprintf(&b, "c%d ", in.Conn)
	}
	switch in.Kind {
	case Open:
		fmt.Fprintf(&b, "open %s %s", in.Node, in.From)
	case Bytes:
		fmt.Fprintf(&b, "%d+%s ", in.Answers, in.Since)
		if in.NewRequest {
			b.WriteString(newRequestMark)
		}
		b.WriteString(strconv.QuoteToASCII(string(in.Data)))
	case Close:
		fmt.Fprintf(&b, "%d+%s close", in.Answers, in.Since)
	case Taken:
		fmt.Fprintf(&b, "%d+%s taken %d", in.Answers, in.Since, in.N)
	case Fault:
		text := in.Text
		if in.Spec != nil {
			text = in.Spec.String()
		}
		b.WriteString("fault " + text)
	case Heal:
		b.WriteString("heal")
	case End:
		b.WriteString("end")
	case SetupEnd:
		b.WriteString("setup-end")
	case Clock:
		b.WriteString("time " + time.UnixMicro(in.N).UTC().Format(time.RFC3339Nano))
	}
	return b.String()
}

// Parse reads a line of the log.
func Parse(line string) (Input, error) {
	in := Input{}
	rest := line
	word := func() string {
		w, r, _ := strings.Cut(rest, " ")
		rest = r
		return w
	}
	bad := func(what, got string) (Input, error) { return in, fmt.Errorf("%s, not %q", what, got) }
	at := word()
	d, err := time.ParseDuration(strings.TrimPrefix(at, "T+"))
	if err != nil || !strings.HasPrefix(at, "T+") || d < 0 {
		return bad("a line begins with a time such as T+1.5s", at)
	}
	in.At = d
	number := word()
	if in.Events, err = strconv.ParseUint(strings.TrimPrefix(number, "#"), 10, 64); err != nil || !strings.HasPrefix(number, "#") {
		return bad("the time is followed by a number of events such as #17", number)
	}
	if strings.HasPrefix(rest, "c") {
		conn := word()
		if in.Conn, err = strconv.ParseUint(conn[1:], 10, 64); err != nil || in.Conn == 0 {
			return bad("a connection is a number such as c4", conn)
		}
		return in, in.ofConnection(rest)
	}
	switch w := word(); w {
	case "fault":
		in.Kind, in.Text = Fault, rest
	case "heal":
		in.Kind = Heal
	case "end":
		in.Kind = End
	case "setup-end":
		in.Kind = SetupEnd
	case "time":
		host, err := time.Parse(time.RFC3339Nano, rest)
		if err != nil || host.Year() < 1971 || host.Year() > 2099 {
			return bad("expected a time in the years 1971 to 2099, such as 2026-01-01T12:00:00.5Z", rest)
		}
		in.Kind, in.N = Clock, host.UnixMicro()
	default:
		return bad("here stands a connection, time, fault, heal, setup-end or end", w)
	}
	return in, nil
}

// ofConnection parses the part of a line that follows the connection's number.
func (in *Input) ofConnection(rest string) error {
	first, rest, _ := strings.Cut(rest, " ")
	if first == "open" {
		in.Kind = Open
		var ok bool
		if in.Node, in.From, ok = strings.Cut(rest, " "); !ok || in.Node == "" || in.From == "" {
			return fmt.Errorf("a connection opens to a node from a region, as in \"open n1 us-east\", not %q", rest)
		}
		return nil
	}
	answers, since, ok := strings.Cut(first, "+")
	var err error
	if in.Answers, err = strconv.ParseUint(answers, 10, 64); err != nil || !ok {
		return fmt.Errorf("here stands a number of answers and the time since the last, as in 14+1.093ms, not %q", first)
	}
	if in.Since, err = time.ParseDuration(since); err != nil {
		return fmt.Errorf("%q is no time", since)
	}
	rest, in.NewRequest = strings.CutPrefix(rest, newRequestMark)
	if strings.HasPrefix(rest, `"`) {
		text, err := strconv.Unquote(rest)
		in.Kind, in.Data = Bytes, []byte(text)
		if err != nil {
			return fmt.Errorf("the bytes are no quoted text: %w", err)
		}
		return nil
	}
	switch w, n, _ := strings.Cut(rest, " "); w {
	case "close":
		in.Kind = Close
	case "taken":
		in.Kind = Taken
		if in.N, err = strconv.ParseInt(n, 10, 64); err != nil || in.N <= 0 {
			return fmt.Errorf("%q is no number of bytes", n)
		}
	default:
		return fmt.Errorf("a connection sends bytes in quotes, closes or has taken bytes, not %q", w)
	}
	return nil
}
