// Command testsuite is the suite under test. Its first argument is "wallet", "script", "requests" or "driver".
//
// The tests start it hundreds of times. Their own binary would initialize the whole database each time.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

func main() {
	var err error
	switch os.Args[1] {
	case "wallet":
		err = wallet(os.Args[2])
	case "script":
		err = runScript(os.Args[2:])
	case "requests":
		err = runRequests(os.Args[2:])
	case "driver":
		err = runDriver(os.Args[2])
	default:
		err = fmt.Errorf("unknown suite %q", os.Args[1])
	}
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

// wallet migrates, deposits "twice", or makes one deposit with a retry loop that is "naive" or "idempotent".
func wallet(mode string) error {
	if mode == "migrate" { // it connects by the PG* variables
		_, err := query("", "CREATE TABLE deposits (id int, amount int); INSERT INTO deposits VALUES (0, 5); SELECT 0")
		return err
	}
	if mode == "twice" {
		return depositTwice()
	}
	url := os.Getenv("DATABASE_URL")
	if _, err := query(url, "CREATE TABLE scratch (id int); SELECT 0"); err != nil { // fails if runs share a cluster
		return err
	}
	deposit := "INSERT INTO deposits SELECT 1, 10"
	if mode == "idempotent" {
		deposit += " WHERE NOT EXISTS (SELECT 1 FROM deposits WHERE id = 1)"
	}
	retry := func(sql string) (result string, err error) {
		for range 20 {
			if result, err = query(url, sql); err == nil {
				break
			}
		}
		return result, err
	}
	if _, err := retry(deposit + "; SELECT 0"); err != nil {
		return err
	}
	// The division is 0 only in the PostgreSQL dialect, and the cluster must agree with the host about the time.
	balance, err := retry(fmt.Sprintf("SELECT sum(amount) + 1 / 2 FROM deposits WHERE abs(extract(epoch FROM now()) - %d) < 3600", time.Now().Unix()))
	if err == nil && balance != "15" {
		err = fmt.Errorf("the balance is %s", balance)
	}
	return err
}

// query runs statements on a new connection and returns the first value of the last one.
func query(url, sql string) (string, error) {
	ctx := context.Background()
	c, err := pgx.Connect(ctx, url)
	if err != nil {
		return "", err
	}
	defer c.Close(ctx)
	results, err := c.PgConn().Exec(ctx, sql).ReadAll()
	if err != nil {
		return "", err
	}
	return string(results[len(results)-1].Rows[0][0]), nil
}

// runScript is a suite with one step in each argument. The first word of a step says how it treats errors.
func runScript(steps []string) error {
	for _, step := range steps {
		verb, sql, _ := strings.Cut(step, " ")
		if verb != "assert" {
			sql += "; SELECT true"
		}
		result, err := query("", sql)
		if err != nil && verb == "retry" {
			result, err = query("", sql)
		}
		if verb != "ignore" && result != "t" {
			return fmt.Errorf("FAILED %s: %v", verb, err)
		}
	}
	return nil
}
