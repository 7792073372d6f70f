package shard

import "testing"

// Every part is made once, whatever the number of parts, and none is much larger than another.
func TestOf(t *testing.T) {
	for _, all := range []int{0, 1, 7, 100, 1 << 40} {
		for _, n := range []int{1, 3, 7, 1000} {
			end := 0
			for i := range n {
				from, to := Of(all, i, n)
				if size := to - from; from != end || size < all/n || size > all/n+1 {
					t.Fatalf("part %d of %d of %d is %d-%d, and the one before ends at %d", i, n, all, from, to, end)
				}
				end = to
			}
			if end != all {
				t.Errorf("%d parts of %d end at %d", n, all, end)
			}
		}
	}
}

func TestParse(t *testing.T) {
	for s, want := range map[string][2]int{"0/6": {0, 6}, "6/6": {0, 6}, "5/6": {5, 6}, "1/1": {0, 1}} {
		if i, n, err := Parse(s); err != nil || [2]int{i, n} != want {
			t.Errorf("%s is %d of %d (%v)", s, i, n, err)
		}
	}
	for _, s := range []string{"", "3", "7/6", "-1/6", "0/0", "a/6", "1/6/7", "1/1000001"} {
		if i, n, err := Parse(s); err == nil {
			t.Errorf("%q is %d of %d", s, i, n)
		}
	}
}
