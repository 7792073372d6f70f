package compact

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/db/internal/fuzztest"
	_ "simulacrum/internal/host/soak" // seeds rapid
)

type leaf struct {
	Flag  bool
	Small int8
	Large uint64
	Share float64
	Text  string
	Raw   []byte
	Pair  [2]string
}

type record struct {
	Inner   leaf
	Pointer *leaf
	List    []*leaf
	ByID    map[uint32][]int32
}

type chain struct {
	Next *chain
	record
	Last record
}

func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want, got := rapid.Make[record]().Draw(t, "record"), record{}
		b, err := Append(nil, &want)
		if err == nil {
			err = Decode(b, &got)
		}
		if again, _ := Append(nil, &got); err != nil || !reflect.DeepEqual(got, want) || !bytes.Equal(again, b) {
			t.Fatalf("got %+v, %v", got, err)
		}
	})
}

func TestUnexportedFieldsHaveNoNumber(t *testing.T) {
	set := record{Inner: leaf{Flag: true}}
	if b, _ := Append(nil, &chain{record: set, Last: set}); !bytes.Equal(b, []byte{2, 1, 1, 1, 0, 0, 0}) {
		t.Errorf("got %v", b)
	}
}

func TestErrors(t *testing.T) {
	for want, input := range map[string][]byte{
		"unknown field 3": {3, 1, 0},
		"overflows int8":  {2, 1, 2, 0x80, 2, 0, 0, 0},
		"nested structs":  bytes.Repeat([]byte{1, 1}, maxDepth+1),
	} {
		if err := Decode(input, new(chain)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	if _, err := Append(nil, &struct{ ByName map[string]int }{map[string]int{}}); err == nil {
		t.Error("a map with text keys was encoded")
	}
}

func FuzzDecode(f *testing.F) {
	seed, _ := Append(nil, &chain{Next: &chain{}, Last: record{List: []*leaf{nil, {Text: "a", Raw: []byte{1}}}, ByID: map[uint32][]int32{1: {2}}}})
	f.Add(seed)
	f.Fuzz(fuzztest.Target(func(t *testing.T, b []byte) {
		if c := new(chain); Decode(b, c) == nil {
			if again, err := Append(nil, c); err != nil || len(again) > len(b) || Decode(again, new(chain)) != nil {
				t.Fatalf("%x encodes as %x, %v", b, again, err)
			}
		}
	}))
}
