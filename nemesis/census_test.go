package nemesis

import (
	"strings"
	"testing"
)

func TestNodeThatIsAddedTwiceCountsOnce(t *testing.T) {
	p, err := ParsePlan("at T+1s add-node n10\nat T+2s add-node n10\nat T+5s decommission n1,n2,n3,n4,n5,n6,n7,n8")
	if err != nil {
		t.Fatal(err)
	}
	m := bounds(twelve()).Model
	m.Copies = []Copies{{N: 3}}
	if why := p.leaves(m); !strings.Contains(why, "leaves 2 nodes for 3 replicas") {
		t.Errorf("got %q", why)
	}
}
