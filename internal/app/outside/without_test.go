package outside

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"
)

func message(kind, body string) string {
	return kind + string(binary.BigEndian.AppendUint32(nil, uint32(len(body)+4))) + body
}

// session returns one connection whose requests each get one answer after a second.
func session(requests ...string) []Input {
	inputs := []Input{{Conn: 1, Kind: Open}}
	for i, r := range requests {
		inputs = append(inputs, Input{At: time.Duration(2*i) * time.Second, Conn: 1, Kind: Bytes, Answers: uint64(i), Since: time.Second, Data: []byte(r)})
	}
	return inputs
}

func TestWithoutTransactions(t *testing.T) {
	query := func(sql string) string { return message("Q", sql+"\x00") }
	sync := message("S", "")
	long := query("SELECT 'COMMIT; BEGIN'")
	inputs := session(
		message("", "\x04\xd2\x16\x2f"), message("", "\x00\x03\x00\x00user\x00root\x00\x00"),
		query("SELECT 1"),
		query("begin"), message("P", "end\x00COMMIT\x00\x00\x00")+sync, query("ROLLBACK TO s"), message("B", "\x00end\x00")+message("E", "\x00")+sync,
		long[:9], long[9:],
		query("COPY t FROM STDIN"), message("d", "1\n")+message("c", ""),
		message("X", ""),
	)
	if got, want := transactionNumbers(inputs)[1:], []int{0, 0, 1, 2, 0, 2, 2, 3, 3, 4, 4, 0}; !slices.Equal(got, want) {
		t.Fatalf("transactions %v, want %v", got, want)
	}
	names := WithOnly(inputs, []string{"#7", "c1/1"}, []Transaction{{1, 1}, {1, 4}})
	if want := []string{"#7", "c1/2-3"}; !slices.Equal(names, want) {
		t.Fatalf("names %v, want %v", names, want)
	}
	if got, want := Transactions(inputs, names), []Transaction{{1, 1}, {1, 4}}; !slices.Equal(got, want) {
		t.Errorf("%v are left, want %v", got, want)
	}
	// The statement stays prepared. Each request waits only for answers that still come.
	var got []string
	for _, in := range Without(inputs, names)[3:] {
		got = append(got, fmt.Sprintf("%c %d+%v", in.Data[0], in.Answers, in.Since))
	}
	if want := []string{"Q 2+1s", "P 3+3s", "Q 4+9s", "d 5+1s", "X 6+1s"}; !slices.Equal(got, want) {
		t.Errorf("requests %q, want %q", got, want)
	}
}
