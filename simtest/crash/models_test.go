package crash

import (
	"fmt"
	"strings"
	"testing"
)

// replay applies a script such as "write a; remove a?" to a model. A question mark omits the acknowledgement.
func replay(m model, script string) (err error) {
	for text := range strings.SplitSeq(script, ";") {
		text, interrupted := strings.CutSuffix(text, "?")
		op := parseOperation(text)
		if len(op.value) == 1 {
			op.value += "s30"
		}
		m.begin(op)
		if !interrupted && err == nil {
			err = m.acknowledge(op)
		}
	}
	return err
}

func values(letters string) (all [][]byte) {
	for _, letter := range letters {
		all = append(all, valueOf(string(letter)+"s30"))
	}
	return all
}

func wantError(t *testing.T, name string, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("%s: got %v, want %q", name, err, want)
	}
}

func TestSequence(t *testing.T) {
	for _, c := range []struct{ script, holds, want string }{
		{"write a; write b?; write c", "abc", "<nil>"},
		{"write a; write b?; write c", "ac", "<nil>"},
		{"write a; write b", "a", "bs30 is missing"},
		{"write a; write b", "b", "as30 is missing"},
		{"write a?; write b", "ba", "out of order"},
		{"write a", "aa", "repeated"},
		{"write a; write b; remove a?", "b", "<nil>"},
		{"write a; write b; remove a", "ab", "is back"},
		{"write a; write b; pop?; pop b", "", "<nil>"},
		{"write a; write b; pop?; pop missing", "", "bs30 is missing"},
		{"write a; pop a; pop a", "", "is back"},
	} {
		m := newSequence(nil)
		err := replay(m, c.script)
		if err == nil {
			err = m.check(values(c.holds))
		}
		wantError(t, c.script, err, c.want)
	}
}

func TestRegisters(t *testing.T) {
	a := values("a")[0]
	for _, c := range []struct {
		script string
		holds  []byte
		want   string
	}{
		{"write key a; write key b?; remove key?", a, "<nil>"},
		{"write key a; remove key?", nil, "<nil>"},
		{"write key a?; write key b", a, "want bs30"},
		{"write key a; remove key", a, "want missing"},
		{"write key a", nil, "is missing"},
		{"write key a?", []byte{}, "is damaged"},
		{"write key a", append(a[:29:29], 0), "is damaged"},
	} {
		m := &registers{possible: map[string][]string{}}
		wantError(t, c.script, replay(m, c.script), "<nil>")
		wantError(t, c.script, m.check("key", c.holds, nil, nil), c.want)
	}
}

func TestOptions(t *testing.T) {
	wantError(t, "no promise", Options{}.validate(), "set Options.Survives")
	wantError(t, "negative", Options{Survives: Kill, States: -1}.validate(), "States is -1")
	wantError(t, "small", Options{Survives: Kill, MaxValueSize: 3}.validate(), "use 24 to")
}
