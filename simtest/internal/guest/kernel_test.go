package guest

import (
	"bytes"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "simulacrum/internal/host/soak" // seeds rapid
)

func TestAddressSpace(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		whole := region{100, 64}
		s, taken := &addressSpace{free: []region{whole}}, []region{}
		for _, size := range rapid.SliceOf(rapid.Uint64Range(0, 20)).Draw(t, "sizes; 0 releases") {
			if size == 0 && len(taken) > 0 {
				s.release(taken[0])
				taken = taken[1:]
			} else if r, ok := s.allocate(max(size, 1)); ok {
				if slices.ContainsFunc(taken, func(o region) bool { return o.at < r.end() && r.at < o.end() }) {
					t.Fatalf("%v overlaps one of %v", r, taken)
				}
				taken = append(taken, r)
			}
		}
		for _, r := range rapid.Permutation(taken).Draw(t, "order") {
			s.release(r)
		}
		if !slices.Equal(s.free, []region{whole}) {
			t.Fatalf("free at the end: %v", s.free)
		}
	})
}

func FuzzDNSQuery(f *testing.F) {
	const header = "id\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00"
	f.Add([]byte(header + "\x02N1\x00\x00\x01\x00\x01"))
	f.Add([]byte(header + "\x011\x010\x010\x0210\x07in-addr\x04arpa\x00\x00\x0c\x00\x01"))
	f.Add([]byte(header + "\x02n1\x00\x00"))
	hosts := NewHosts([]string{"n1"}, nil)
	f.Fuzz(func(t *testing.T, query []byte) {
		q, ok := parseDNSQuery(query)
		if !ok {
			return
		}
		response := hosts.answer(query, q)
		if echoed, _ := parseDNSQuery(response); echoed != q || !bytes.HasPrefix(response, query[:2]) {
			t.Errorf("%q does not answer %q", response, query)
		}
	})
}

func TestPublicNames(t *testing.T) {
	hosts := NewHosts([]string{"n1"}, nil)
	for name, want := range map[string]bool{"example.com": true, "n2": false, "_grpc_config.n1": false, "a.localhost": false, "host.invalid": false} {
		if got := hosts.isPublicName(name); got != want {
			t.Errorf("isPublicName(%q) = %t", name, got)
		}
	}
}

func TestTrimmedPaths(t *testing.T) {
	s := &Sources{Dir: "/src", Module: "example.test/lib"}
	for name, want := range map[string]string{
		"example.test/lib@v1.2.0/testdata/a": "/src/testdata/a", "example.test/lib/a": "/src/a", "example.test/library/a": "example.test/library/a",
	} {
		if got := s.untrim(name); got != want {
			t.Errorf("untrim(%q) = %q, want %q", name, got, want)
		}
	}
}

func FuzzControlMessages(f *testing.F) {
	for _, option := range []socketOption{optionPacketInfo, optionPacketInfo6} {
		to := Address{127, 0, 0, 2}
		control, _ := (&file{options: map[socketOption]uint32{option: 1}}).controlMessages(to, 100)
		if source, e := (&guest{}).requestedSource(control); source != to || e != 0 {
			f.Errorf("%v selects the source %v, error %d", control, source, e)
		}
		f.Add(control[:20])
	}
	f.Fuzz(func(t *testing.T, control []byte) {
		limited := false
		g := &guest{cfg: Config{Limit: func(Limit) { limited = true }}}
		if _, e := g.requestedSource(control); limited != (e == eNOSYS) {
			t.Errorf("error %d, limit reported: %t", e, limited)
		}
	})
}
