package guest

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestReadsEndBetweenSegments(t *testing.T) {
	n := &ports{segments: segmenter{ethernetSegment, rand.New(rand.NewPCG(1, 1))}}
	sent, short := bytes.Repeat([]byte("abcde"), 800), 0
	for range 50 {
		c, buffer := &conn{net: n, in: sent}, make([]byte, len(sent))
		for at := 0; at < len(sent); {
			size, e := c.read(buffer[at:])
			at += size
			if e != 0 || size == 0 || at < len(sent) && at%ethernetSegment != 0 {
				t.Fatalf("a read of %d bytes ends at %d with error %d", size, at, e)
			}
			if at < len(sent) {
				short++
			}
		}
		if !bytes.Equal(buffer, sent) {
			t.Fatal("the reads have changed the data")
		}
	}
	if short == 0 {
		t.Error("no read was short")
	}
}
