package property

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"simulacrum/simtest/dbtest"
	"simulacrum/simtest/fault"
)

var (
	bugs = []Bug{LostUpdate, DoublePayment, LostOrder}
	bug  Bug
)

func init() {
	flag.Func("bug", fmt.Sprint("plant one of the bugs ", bugs), func(name string) error {
		bug = Bug(name)
		if !slices.Contains(bugs, bug) {
			return fmt.Errorf("use one of %v", bugs)
		}
		return nil
	})
}

var config = dbtest.Config{Setup: Migrate, Isolation: "read-committed"}

func TestShop(t *testing.T) {
	dbtest.Check(t, config, func(t *rapid.T, c *dbtest.Cluster) {
		m := &model{shop: Shop{DB: c.DB("us-east"), Bug: bug}}
		t.Repeat(map[string]func(*rapid.T){
			"order": m.order,
			"pay":   func(t *rapid.T) { m.payment(t)() },
			"race":  func(t *rapid.T) { c.Concurrently(t, m.payment(t), m.payment(t)) },
			"fault": func(t *rapid.T) { c.Inject(c.Faults().Draw(t, "fault")) },
			"":      m.check,
		})
	})
}

// model is what the shop has been asked to do.
type model struct {
	shop          Shop
	want, checked Totals
	payments      int
}

// payment draws a payment, and returns the function that makes it.
func (m *model) payment(t *rapid.T) func() {
	account := rapid.IntRange(1, 2).Draw(t, "account")
	amount := rapid.IntRange(1, 100).Draw(t, "amount")
	m.want.Charged += amount
	m.payments++
	id := m.payments
	return func() {
		if err := m.shop.Pay(id, account, amount); err != nil {
			t.Fatal(err)
		}
	}
}

func (m *model) order(t *rapid.T) {
	m.want.Orders++
	if err := m.shop.Order(m.want.Orders); err != nil {
		t.Fatal(err)
	}
}

// check compares the shop with the model. It skips the steps that only inject a fault, so that the next
// request meets the fault, and not this query.
func (m *model) check(t *rapid.T) {
	if m.checked == m.want {
		return
	}
	m.checked = m.want
	got, err := m.shop.Totals()
	if err != nil {
		t.Fatal(err)
	}
	if got != m.want {
		t.Fatalf("the shop has %+v, want %+v", got, m.want)
	}
}

func TestOrderWhileRegionIsDown(t *testing.T) {
	dbtest.Run(t, config, func(t *testing.T, c *dbtest.Cluster) {
		shop := Shop{DB: c.DB("us-east"), Bug: bug}
		c.Inject(fault.Fault{Kind: fault.Partition, Target: fault.Region("us-east"), For: time.Minute})
		if err := shop.Order(1); err != nil {
			t.Fatal(err)
		}
		if got, err := shop.Totals(); err != nil || got.Orders != 1 {
			t.Fatalf("the shop has %+v, %v; want one order", got, err)
		}
	})
}
