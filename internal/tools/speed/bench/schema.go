package main

import (
	"context"
	_ "embed"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/app/postgres"
	"simulacrum/internal/host/cputime"
)

const schemaTables = 500

// schemaTemplate has a statement per line. As in a dump, each paragraph runs for all tables in turn.
//
//go:embed testdata/schema.sql
var schemaTemplate string

// measureSchema loads a large schema into simulate serve, with three and nine nodes, and into PostgreSQL.
func measureSchema(binary string) error {
	load := func(server, url string, pid int) error {
		used, err := loadSchema(url, pid)
		if err != nil {
			return fmt.Errorf("%s: %w", server, err)
		}
		fmt.Printf("%s: %.1f s\n", server, used.Seconds())
		return nil
	}
	for _, c := range []struct{ name, scenario string }{{"three nodes", threeNodes}, {"nine nodes", ""}} {
		_, err := serve(binary, c.scenario, "postgresql", func(url string, pid int) error { return load(c.name, url, pid) })
		if err != nil {
			return err
		}
	}
	pg, err := postgres.Launch()
	if err != nil {
		return err
	}
	defer pg.Stop()
	return load("PostgreSQL", pg.ConnString(), pg.PID())
}

// forTable fills in the names of the nth table and of the one that it references.
func forTable(sql string, n int) string {
	return strings.NewReplacer("$table", fmt.Sprint("t", n), "$parent", fmt.Sprint("t", n/4)).Replace(sql)
}

// loadSchema creates the tables, and returns the processor time of the server since its start.
func loadSchema(url string, pid int) (time.Duration, error) {
	ctx := context.Background()
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		return 0, err
	}
	defer conn.Close(ctx)
	for section := range strings.SplitSeq(schemaTemplate, "\n\n") {
		for n := range schemaTables {
			for sql := range strings.Lines(forTable(section, n)) {
				if err := conn.Exec(ctx, sql).Close(); err != nil {
					return 0, fmt.Errorf("%s: %w", sql, err)
				}
			}
		}
	}
	return cputime.Of(pid)
}
