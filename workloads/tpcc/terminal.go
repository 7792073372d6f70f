package tpcc

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Kind is one of the five transactions.
type Kind uint8

// The transactions.
const (
	NewOrder Kind = iota
	Payment
	OrderStatus
	Delivery
	StockLevel
	Kinds // how many there are
)

// kinds have the specified share of 100 transactions, and the times in seconds that terminals take.
var kinds = [Kinds]struct {
	name                 string
	share, keying, think int
}{
	{"new order", 45, 18, 12},
	{"payment", 43, 3, 12},
	{"order status", 4, 2, 10},
	{"delivery", 4, 2, 5},
	{"stock level", 4, 2, 5},
}

// String is the name for people.
func (k Kind) String() string { return kinds[k].name }

// Keying is how long a terminal takes to enter a transaction, Think how long it looks at the answer on average.
func (o Options) Keying(k Kind) time.Duration { return o.pace(kinds[k].keying) }

// Think is the mean of an exponential distribution.
func (o Options) Think(k Kind) time.Duration { return o.pace(kinds[k].think) }

func (o Options) pace(seconds int) time.Duration {
	return time.Duration(max(0, o.Fill().Pace)*seconds) * time.Second / 100
}

// Ideal is how many new orders a terminal can enter in so much time, in thousandths, if every answer comes at once. Ten terminals at the
// specified pace have 12.86 a minute. 0: they take no time, and there is no such number.
func (o Options) Ideal(d time.Duration) int64 {
	cycle := time.Duration(0)
	for k := range Kinds {
		cycle += time.Duration(kinds[k].share) * (o.Keying(k) + o.Think(k))
	}
	if cycle == 0 {
		return 0
	}
	return int64(d/time.Microsecond) * int64(kinds[NewOrder].share) * 1000 / int64(cycle/time.Microsecond)
}

// Terminal enters transactions for a warehouse. It draws all that a transaction does before it begins, so that each attempt does the same.
type Terminal struct {
	Options
	Home int // its warehouse
	Rand *rand.Rand
}

// Deal draws the kind of the next transaction.
func (t *Terminal) Deal() Kind {
	at := t.Rand.IntN(100)
	for k := range Kinds {
		if at -= kinds[k].share; at < 0 {
			return k
		}
	}
	return NewOrder
}

// Deck deals kinds from shuffled sets of 100 cards with the specified shares. Unlike Terminal.Deal it
// keeps the mix of a short run exact, so that tpmC varies less. The zero Deck is ready to use.
type Deck struct{ cards []Kind }

// Deal returns the kind of the next transaction.
func (d *Deck) Deal(r *rand.Rand) Kind {
	if len(d.cards) == 0 {
		for k := range Kinds {
			d.cards = append(d.cards, slices.Repeat([]Kind{k}, kinds[k].share)...)
		}
	}
	i := r.IntN(len(d.cards))
	k := d.cards[i]
	d.cards = slices.Delete(d.cards, i, i+1)
	return k
}

// Job is a transaction that is drawn. Run is one attempt: its error is the database's, or ErrUnused. Wrong says what the attempt saw that cannot be.
type Job struct {
	Kind
	Remote   bool // it concerns two warehouses
	Rollback bool // it is to end with ErrUnused
	Home     int
	District int
	Run      func(x Exec) (wrong []string, err error)
}

// Next draws a transaction of a kind.
func (t *Terminal) Next(k Kind) Job {
	j := Job{Kind: k, Home: t.Home, District: int(between(t.Rand, 1, t.Districts))}
	body := [Kinds]func(*Job) func(*attempt){
		NewOrder: t.newOrder, Payment: t.payment, OrderStatus: t.orderStatus, Delivery: t.delivery, StockLevel: t.stockLevel,
	}[k](&j)
	j.Run = func(send Exec) ([]string, error) { return runAttempt(send, body) }
	return j
}

// other draws another warehouse; the same if there is no other.
func (t *Terminal) other() int {
	if t.Warehouses == 1 {
		return t.Home
	}
	w := t.Rand.IntN(t.Warehouses-1) + 1
	if w >= t.Home {
		w++
	}
	return w
}

func (t *Terminal) chance(percent int) bool { return t.Rand.IntN(100) < percent }

// chosen is a customer as a terminal enters them: by number, or six times of ten by last name.
type chosen struct {
	w, d int
	id   int64
	last string
}

func (t *Terminal) customer(w, d int) chosen {
	if t.chance(60) {
		return chosen{w: w, d: d, last: lastName(uneven(t.Rand, min(t.Customers, names), 4) - 1)}
	}
	return chosen{w: w, d: d, id: uneven(t.Rand, t.Customers, 4)}
}

// find returns the customer's ID. Among those with the same last name, it takes the median first name.
func (c chosen) find(x *attempt) int64 {
	if c.last == "" {
		return c.id
	}
	rows := x.exec("SELECT c_id FROM customer WHERE c_w_id = $1 AND c_d_id = $2 AND c_last = $3 ORDER BY c_first", int64(c.w), int64(c.d), c.last)
	if len(rows) == 0 {
		x.fail(&Missing{"customer " + c.last})
		return 0
	}

	return x.number(rows[len(rows)/2][0])
}
