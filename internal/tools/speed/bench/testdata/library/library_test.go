package library

import (
	"database/sql"
	"flag"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/simtest/dbtest"
)

var size = flag.Int("size", 1, "the number of statements")

func insert(db *sql.DB, rows int) error {
	_, err := db.Exec("CREATE TABLE t (k INT PRIMARY KEY)")
	for k := 0; k < rows && err == nil; k++ {
		_, err = db.Exec("INSERT INTO t VALUES ($1)", k)
	}
	return err
}

func TestStatements(t *testing.T) {
	dbtest.Run(t, dbtest.Config{}, func(t *testing.T, c *dbtest.Cluster) {
		if err := insert(c.DB("us-east"), *size); err != nil {
			t.Fatal(err)
		}
	})
}

func TestCases(t *testing.T) {
	dbtest.Check(t, dbtest.Config{}, func(t *rapid.T, c *dbtest.Cluster) {
		if err := insert(c.DB("us-east"), 20); err != nil {
			t.Fatal(err)
		}
	})
}
