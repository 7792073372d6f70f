// This test runs in a module of its own, so that GORM is no requirement of the project. See .ci/gorm.
package gorm_test

import (
	"context"
	"database/sql"
	"flag"
	"testing"
	"time"

	"gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"
	"pgregory.net/rapid"

	"simulacrum/simtest/dbtest"
)

type Note struct {
	gorm.Model
	Text string
}

func open(db *sql.DB) (*gorm.DB, error) {
	return gorm.Open(postgres.New(postgres.Config{Conn: db}), &gorm.Config{Logger: logger.Discard})
}

func migrate(db *sql.DB) error {
	orm, err := open(db)
	if err != nil {
		return err
	}
	if err := orm.AutoMigrate(&Note{}); err != nil {
		return err
	}
	return orm.Create(&Note{}).Error
}

func property(t *rapid.T, c *dbtest.Cluster) {
	orm, err := open(c.DB("us-east"))
	if err != nil {
		t.Fatal(err)
	}
	call := func() { // errors are expected
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		orm.WithContext(ctx).Model(&Note{}).Where("id = ?", 1).Update("text", "changed")
		orm.WithContext(ctx).Create(&Note{Text: "new"})
	}
	c.Inject(c.Faults().Draw(t, "fault"))
	c.Concurrently(t, call, call)
}

func TestCasesRepeat(t *testing.T) {
	flag.Set("rapid.seed", "1")
	var traces [2][]uint64
	for i := range traces {
		observe := func(s dbtest.Summary) { traces[i] = append(traces[i], s.Trace) }
		dbtest.Check(t, dbtest.Config{Setup: migrate, Isolation: "read-committed", Observe: observe}, property)
	}
	var sum uint64
	for i, first := range traces[0] {
		sum += first
		if second := traces[1][i]; first != second {
			t.Errorf("case %d has the traces %016x and %016x", i, first, second)
		}
	}
	t.Logf("the sum of the traces is %016x", sum)
}
