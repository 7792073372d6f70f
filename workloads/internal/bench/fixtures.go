package bench

import (
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"strings"

	"simulacrum/checker/history"
	"simulacrum/workloads/driver"
)

// fixedStatistics returns the statement that turns automatic statistics off in a benchmark. Its small
// tables grow by a fifth within seconds, and each refresh makes all nodes plan all statements again.
// At full size that happens once in hours.
func fixedStatistics(b *driver.Base) []string {
	if !b.Benchmark {
		return nil
	}
	return []string{"SET CLUSTER SETTING sql.stats.automatic_collection.enabled = false"}
}

// Fixture implements driver.FixtureScript.
func (w *orders) Fixture() (driver.Fixture, error) {
	name := fmt.Sprintf("tpcc with %d warehouses, %d districts, %d customers and %d items", w.Warehouses, w.Districts, w.Customers, w.Items)
	return driver.Fixture{Name: name, Schema: append(w.Schema(), fixedStatistics(w.Base)...), Rows: w.Options.Rows}, nil
}

// Fixture implements driver.FixtureScript.
func (w *rows) Fixture() (driver.Fixture, error) {
	f := driver.Fixture{Name: fmt.Sprintf("sysbench with %d tables of %d rows", w.Tables, w.Options.Rows)}
	for n := range w.Tables {
		f.Schema = append(f.Schema, w.Schema(n+1)...)
	}
	f.Schema = append(f.Schema, fixedStatistics(w.Base)...)
	f.Rows = func(r *rand.Rand) iter.Seq2[string, string] {
		return func(yield func(table, row string) bool) {
			for n := range w.Tables {
				table := fmt.Sprintf("sbtest%d", n+1)
				for id := 1; id <= w.Options.Rows; id++ {
					if !yield(table, w.Row(r, id)) {
						return
					}
				}
			}
		}
	}
	return f, nil
}

// Fixture implements driver.FixtureScript.
func (w *records) Fixture() (driver.Fixture, error) {
	if w.Locality != "" {
		return driver.Fixture{}, errors.New("a fixture cannot have regions: remove fixture or ycsb.locality")
	}
	rows := func(yield func(table, row string) bool) {
		w.nameInitialRecords()
		values := make([]string, 1+w.Fields)
		for i, name := range w.names[:w.Records] {
			values[0] = name
			for k := range w.Fields {
				values[1+k] = text(w.initialValue(i, k))
			}
			if !yield("usertable", "('"+strings.Join(values, "', '")+"')") {
				return
			}
		}
	}
	return driver.Fixture{Name: fmt.Sprintf("ycsb with %d records", w.Records), Schema: w.schema(),
		Rows: func(*rand.Rand) iter.Seq2[string, string] { return rows }}, nil
}

// initialValue returns what a field holds in the fixture. It is above all values that clients write.
func (w *records) initialValue(record, field int) int64 { return 1e12 + int64(record*w.Fields+field) }

// initialRegisters returns the contents of the fixture for checker.Options.Initial.
func (w *records) initialRegisters() func(register string) history.Value {
	values := map[string]int64{}
	for i := range w.Records {
		for k := range w.Fields {
			values[w.register(i, k)] = w.initialValue(i, k)
		}
	}
	return func(register string) history.Value {
		if v, ok := values[register]; ok {
			return history.Int(v)
		}
		return history.NoKey()
	}
}
