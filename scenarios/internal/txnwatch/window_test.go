package txnwatch

import (
	"fmt"
	"strconv"
	"testing"

	"simulacrum/checker/history"
	"simulacrum/internal/verdict/observed"
)

// A truncated history stays small, raises no false alarm, and still finds a read that misses a
// version from before the horizon.
func TestTruncatedHistory(t *testing.T) {
	p := New(Config{PrintKey: strconv.Quote})
	p.window.limit = 20 << 10
	var now int64
	at := func(n int64) history.Timestamp { return history.Timestamp{Wall: n} }
	end := func(ts int64, key string, found int64, writes ...observed.Write) {
		read := observed.Read{Key: key, Rows: []observed.Row{{Key: key, TS: at(found), Absent: found == 0}}}
		p.end(&Txn{recorder: p, Txn: observed.Txn{Begin: now, End: now, TS: at(ts), Stale: ts < now, Reads: []observed.Read{read}, Writes: writes}})
	}
	last := map[string]int64{}
	for now = 1; now < 2000; now++ {
		key := fmt.Sprint("k", now%10)
		if now < 3 {
			key = "old"
		}
		end(now, key, last[key], observed.Write{Key: key})
		last[key] = now
		if now%100 == 0 {
			if !p.checkSoFar(false) {
				t.Fatalf("a false violation at %d", now)
			}
			p.truncate()
			if len(p.ended) > 30 {
				t.Fatalf("%d transactions are left at %d", len(p.ended), now)
			}
		}
	}
	end(now, "old", 2)
	end(1, "old", 1) // a historical read of a discarded version
	end(50, "k5", 45)
	if !p.checkSoFar(false) || p.window.unchecked != 2 || p.window.discarded+int64(len(p.ended)) != now+2 {
		t.Errorf("a false violation, or wrong counts in %+v", p.window)
	}
	now++
	end(now, "old", 1)
	if p.checkSoFar(false) {
		t.Error("a read of a superseded version passes")
	}
}
