package sql

import (
	"fmt"
	"regexp"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// regional is emails in a database with regions: clients of all regions want the same addresses, and each belongs to one row, wherever that lives.
//
//	regional-by-row   rows live in the regions of the clients that made them
//	global-tables     all regions read all rows at home
//	domiciling        as the first, and no byte of a row may rest outside of its region
//
// Besides, clients look rows up that live in their own region, and ask how many requests that sent to others.
type regional struct {
	*emails
	home   int // rows that were found at home without a request to another region
	abroad int // and with one: leases had moved, or the gateway did not know where ranges are yet
}

// The workloads with regions.
const (
	byRow      = "regional-by-row"
	global     = "global-tables"
	domiciling = "domiciling"
)

// Kinds of what is done besides.
const kindHome = "row looked up at home"

func newRegional(b *driver.Base) *regional {
	return &regional{emails: newEmails(b)}
}

func (w *regional) Setup(t env.Task, c *driver.Client) error {
	if err := driver.AwaitNodes(t, c); err != nil {
		return err
	}
	regions, err := driver.ClusterRegions(t, c, "")
	if err != nil {
		return err
	}
	list := driver.AddRegionsSQL(regions)
	if w.SurviveRegion && w.WorkloadName != domiciling {
		list = append(list, "ALTER DATABASE defaultdb SURVIVE REGION FAILURE")
	}
	locality := "REGIONAL BY ROW"
	switch w.Name() {
	case global:
		locality = "GLOBAL"
	case domiciling:
		list = append(list, "ALTER DATABASE defaultdb PLACEMENT RESTRICTED")
	}
	for _, table := range []string{"users", "members"} {
		list = append(list, "CREATE TABLE IF NOT EXISTS "+table+" (id INT PRIMARY KEY, email STRING NOT NULL CHECK (email <> ''), home STRING NOT NULL DEFAULT '"+
			driver.Domicile+"' || gateway_region(), UNIQUE INDEX by_email (email)) LOCALITY "+locality)
	}
	if err := w.ExecSetup(t, c, list); err != nil || w.Name() != domiciling {
		return err // clients begin while ranges are on their way
	}
	return w.placed(t, c)
}

var regionOf = regexp.MustCompile(`region=([^,"}]*)`)

// placed waits until each range is within one region and each region holds a lease. A row that is
// written earlier would leave data in other regions.
func (w *regional) placed(t env.Task, c *driver.Client) error {
	for {
		res, err := c.KV.(driver.SQL).Exec(t, "SELECT lease_holder_locality, replica_localities FROM [SHOW RANGES FROM DATABASE defaultdb]")
		if err != nil {
			return err
		}
		homes, placed := map[string]bool{}, 0
		for _, row := range res.Rows {
			in := map[string]bool{}
			for _, m := range regionOf.FindAllStringSubmatch(row[1], -1) {
				in[m[1]] = true
			}
			if holder := regionOf.FindStringSubmatch(row[0]); holder != nil && len(in) == 1 {
				homes[holder[1]] = true
				placed++
			}
		}
		if placed == len(res.Rows) && len(homes) == c.Regions {
			return nil
		}
		if err := t.Sleep(time.Second); err != nil {
			return err
		}
	}
}

func (w *regional) Once(t env.Task, c *driver.Client) driver.Outcome {
	if c.Rand.IntN(4) > 0 {
		return w.emails.Once(t, c)
	}
	return w.Transact(t, c, driver.TxnOptions{Name: "look up"}, func(x *driver.Transaction) error {
		return w.lookUp(t, x, driver.HotOr(c.Rand, len(w.addresses), w.Hot, w.HotPercent))
	})
}

// lookUp finds the row of an address, and notes how far the gateway had to go if the row was at home. In a GLOBAL table every row is.
func (w *regional) lookUp(t env.Task, x *driver.Transaction, i int) error {
	res, err := x.Exec(t, "SELECT id, home = '"+driver.Domicile+"' || gateway_region() FROM "+w.table(i)+" WHERE email = $1", w.addresses[i])
	if err != nil {
		return err
	}
	far, err := x.Exec(t, "SHOW far_requests")
	if err != nil {
		return err
	}
	if found := w.recordOwner(x, i, res); w.Name() != global && (!found || res.Rows[0][1] != "t" && res.Rows[0][1] != "true") {
		return nil
	}
	if far.Rows[0][0] != "0" {
		w.abroad++
		return nil
	}
	w.home++
	x.Count(kindHome)
	return nil
}

// ReadBack also looks the addresses of a slot up as clients do.
func (w *regional) ReadBack(t env.Task, c *driver.Client, slot int) error {
	err := w.TransactUntilOK(t, c, func(x *driver.Transaction) error {
		for i := slot; i < len(w.addresses); i += w.Slots {
			if err := w.lookUp(t, x, i); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return w.emails.ReadBack(t, c, slot)
}

func (w *regional) Wants() []string { return append(w.emails.Wants(), kindHome) }

func (w *regional) Check(h *history.History, ctx driver.Context) []checker.Verdict {
	v := checker.Verdict{Check: "home", Valid: checker.OK, Counts: []checker.Count{{Name: "at home", N: int64(w.home)}, {Name: "elsewhere too", N: int64(w.abroad)}}}
	v.Summary = fmt.Sprintf("%d of %d lookups of local rows sent no request to another region", w.home, w.home+w.abroad)
	return append(w.emails.Check(h, ctx), v)
}
