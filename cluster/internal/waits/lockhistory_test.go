package waits

import (
	"strings"
	"testing"
)

func TestLockHistory(t *testing.T) {
	readT, writeT := claim{"t", share}, claim{"t", exclusive}
	readU, writeU := claim{"u", share}, claim{"u", exclusive}
	granted := func(session string, wanted claim, began, returned int, held ...claim) *lockRequest {
		return &lockRequest{claim: wanted, session: session, held: held, began: seconds(began), returned: seconds(returned), heldUntil: seconds(returned + 1)}
	}
	failed := func(session string, wanted claim, began, returned int, held ...claim) *lockRequest {
		return &lockRequest{claim: wanted, session: session, held: held, began: seconds(began), returned: seconds(returned), isVictim: true}
	}
	for _, c := range []struct {
		name, want string
		history    lockHistory
	}{
		{"one victim", "", lockHistory{failed("a", writeT, 1, 3, readU), granted("b", writeU, 2, 4, readT)}},
		{"two victims", "in no deadlock", lockHistory{failed("a", writeT, 1, 3, readU), failed("b", writeU, 2, 4, readT)}},
		{"two holders", "held a conflicting", lockHistory{granted("a", writeT, 1, 3), granted("b", readT, 2, 3)}},
		{"overtaking", "passed", lockHistory{granted("a", writeT, 1, 9), granted("b", readT, 2, 3)}},
		{"upgrade", "", lockHistory{granted("a", writeT, 1, 9), granted("b", writeT, 2, 3, readT)}},
		{"reordering resolves a cycle", "", lockHistory{
			granted("a", writeT, 1, 9), granted("b", readT, 2, 4, readU), granted("c", writeU, 3, 6, readT),
		}},
		{"victim instead of reordering", "in no deadlock", lockHistory{
			granted("a", writeT, 1, 7), granted("b", readT, 2, 9, readU), failed("c", writeU, 3, 6, readT),
		}},
		{"reordering beside a victim", "passed", lockHistory{
			granted("a", writeT, 1, 9, readU), granted("b", readT, 2, 4, readU), failed("c", writeU, 3, 6, readT),
		}},
	} {
		err := c.history.check()
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}
