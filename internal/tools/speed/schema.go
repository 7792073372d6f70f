package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"simulacrum/internal/cputime"
	"simulacrum/internal/postgres"
)

const (
	schemaTables    = 500
	maxSchemaLoad   = 30 * time.Second
	maxCatalogRatio = 5
	// minQueryTime is how long a query is repeated, since /proc counts in steps of 10 ms.
	minQueryTime = 300 * time.Millisecond
)

var (
	// schemaTemplate has a statement per line. As in a dump, each paragraph runs for all tables in turn.
	//
	//go:embed testdata/schema.sql
	schemaTemplate string
	// catalogQueries has a paragraph per query, of the kinds that ORMs send, after a line with its name.
	//
	//go:embed testdata/catalog.sql
	catalogQueries string
)

// schemaCost is what a server spent on loading the schema, and on one run of each catalog query.
type schemaCost struct {
	load    time.Duration
	queries []queryCost
}

type queryCost struct {
	name string
	rows int
	time time.Duration
}

// measureSchema loads a large schema and queries its catalog, in simulate serve and in PostgreSQL.
func measureSchema(binary string) ([]target, error) {
	var ours schemaCost
	_, err := serve(binary, "", "postgresql", func(url string, pid int) (err error) {
		ours, err = loadAndInspect(url, pid, "SELECT 1")
		return err
	})
	if err != nil {
		return nil, err
	}
	var small time.Duration
	_, err = serve(binary, threeNodes, "postgresql", func(url string, pid int) (err error) {
		small, err = loadSchema(url, pid)
		return err
	})
	if err != nil {
		return nil, err
	}
	pg, err := postgres.Launch()
	if err != nil {
		return nil, err
	}
	defer pg.Stop()
	theirs, err := loadAndInspect(pg.ConnString(), pg.PID(), "ANALYZE") // or its plans would be poor
	if err != nil {
		return nil, fmt.Errorf("PostgreSQL: %w", err)
	}
	load := func(cluster string, d time.Duration) target {
		return target{fmt.Sprintf("load of %d tables, %s", schemaTables, cluster), fmt.Sprintf("%.1f s (PostgreSQL %.1f s)", d.Seconds(), theirs.load.Seconds()),
			fmt.Sprint("at most ", maxSchemaLoad), d <= maxSchemaLoad}
	}
	targets := []target{load("default cluster", ours.load), load("three nodes", small)}
	for i, q := range ours.queries {
		reference := theirs.queries[i]
		if q.rows != reference.rows {
			return nil, fmt.Errorf("%s: %d rows, but %d in PostgreSQL", q.name, q.rows, reference.rows)
		}
		a, b := 1000*q.time.Seconds(), 1000*reference.time.Seconds()
		targets = append(targets, target{q.name, fmt.Sprintf("%.1f times (%.2f ms, %.2f ms)", a/b, a, b), fmt.Sprintf("at most %d times", maxCatalogRatio), a <= maxCatalogRatio*b})
	}
	return targets, nil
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

// loadAndInspect measures a server whose processes descend from pid. The statement afterLoad is not measured.
func loadAndInspect(url string, pid int, afterLoad string) (c schemaCost, err error) {
	ctx := context.Background()
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		return c, err
	}
	defer conn.Close(ctx)
	c.load, err = loadSchema(url, pid)
	if err = errors.Join(err, conn.Exec(ctx, afterLoad).Close()); err != nil {
		return c, err
	}
	for text := range strings.SplitSeq(catalogQueries, "\n\n") {
		q, err := measureQuery(ctx, conn, pid, text)
		if err != nil {
			return c, fmt.Errorf("%s: %w", q.name, err)
		}
		c.queries = append(c.queries, q)
	}
	return c, nil
}

// measureQuery returns the mean cost of a query. A query about one table runs for each table in turn.
// Every such round follows a schema change, so that it starts with empty caches.
func measureQuery(ctx context.Context, conn *pgconn.PgConn, pid int, text string) (q queryCost, err error) {
	name, sql, _ := strings.Cut(text, "\n")
	q.name = strings.TrimPrefix(name, "-- ")
	runs, perRound := 0, 1
	if strings.Contains(sql, "$table") {
		perRound = schemaTables
	}
	for ; q.time < minQueryTime; runs += perRound {
		if err := conn.Exec(ctx, "COMMENT ON TABLE t0 IS 'changed'").Close(); err != nil {
			return q, err
		}
		before, err := cputime.Of(pid)
		if err != nil {
			return q, err
		}
		for n := range perRound {
			results, err := conn.Exec(ctx, forTable(sql, n)).ReadAll()
			if err != nil {
				return q, err
			}
			q.rows = len(results[0].Rows)
		}
		after, err := cputime.Of(pid)
		if err != nil {
			return q, err
		}
		q.time += after - before
	}
	q.time /= time.Duration(runs)
	return q, nil
}
