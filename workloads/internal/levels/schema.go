package levels

// The numbers of rows and values. They are small, so that transactions meet.
const (
	accounts, total = 4, "400"
	parents         = 2
	uniqueValues    = 2
)

// schema returns the statements that create the tables. Each may run again after a lost response.
func schema() []string {
	return []string{
		`CREATE TABLE IF NOT EXISTS accounts (id int PRIMARY KEY, balance int NOT NULL, INDEX (balance));
		CREATE TABLE IF NOT EXISTS parents (id int PRIMARY KEY, note int);
		CREATE TABLE IF NOT EXISTS cascaded (id int PRIMARY KEY, parent int REFERENCES parents ON DELETE CASCADE ON UPDATE CASCADE, INDEX (parent));
		CREATE TABLE IF NOT EXISTS nulled (id int PRIMARY KEY, parent int REFERENCES parents ON DELETE SET NULL ON UPDATE SET NULL);
		CREATE TABLE IF NOT EXISTS restricted (id int PRIMARY KEY, parent int REFERENCES parents DEFERRABLE, INDEX (parent));
		CREATE TABLE IF NOT EXISTS indexed (id int PRIMARY KEY, v int UNIQUE);
		CREATE TABLE IF NOT EXISTS postponed (id int PRIMARY KEY, v int UNIQUE DEFERRABLE INITIALLY DEFERRED);
		CREATE TABLE IF NOT EXISTS unindexed (id int PRIMARY KEY, v int, live bool DEFAULT true, UNIQUE WITHOUT INDEX (v) WHERE live);
		CREATE TABLE IF NOT EXISTS bookings (id int PRIMARY KEY, slots int8range, EXCLUDE USING gist (slots WITH &&));
		CREATE TABLE IF NOT EXISTS seats (id int PRIMARY KEY, holder int NOT NULL, note int, INDEX by_holder (holder));
		CREATE TABLE IF NOT EXISTS jobs (id int PRIMARY KEY, turn int NOT NULL, INDEX (turn));
		CREATE TABLE IF NOT EXISTS roster (id int PRIMARY KEY, on_duty bool NOT NULL);
		CREATE TABLE IF NOT EXISTS careless (id int PRIMARY KEY, n int NOT NULL);
		CREATE TABLE IF NOT EXISTS lists (id int PRIMARY KEY, elements text NOT NULL);
		CREATE TABLE IF NOT EXISTS receipts (id int PRIMARY KEY)`,

		`INSERT INTO accounts SELECT generate_series(0, 3), 100 ON CONFLICT DO NOTHING;
		INSERT INTO jobs SELECT generate_series(1, 40), 0 ON CONFLICT DO NOTHING;
		INSERT INTO parents VALUES (0, 0), (1, 0) ON CONFLICT DO NOTHING;
		INSERT INTO roster VALUES (0, true), (1, true) ON CONFLICT DO NOTHING;
		INSERT INTO careless VALUES (0, 0), (1, 0) ON CONFLICT DO NOTHING`,

		`ALTER TABLE accounts SPLIT AT VALUES (2)`,
		`ALTER TABLE cascaded SPLIT AT VALUES (0)`,
		`ALTER TABLE lists SPLIT AT VALUES (2)`,
	}
}

func childTables() []string  { return []string{"cascaded", "nulled", "restricted"} }
func uniqueTables() []string { return []string{"indexed", "postponed", "unindexed"} }

// uniqueRows returns the predicate of a table's unique constraint as a clause, or "".
func uniqueRows(table string) string {
	if table == "unindexed" {
		return " WHERE live"
	}
	return ""
}

// Invariants implements driver.Isolated. The queries add 0 to the columns, so that
// the optimizer cannot conclude the result from the constraint that is being tested.
func (w *workload) Invariants() []string {
	all := []string{
		"SELECT sum(balance) = " + total + " AND min(balance) >= 0 FROM accounts HAVING count(*) > 0",
		"SELECT bool_or(on_duty) FROM roster HAVING count(*) > 0",
		"SELECT count(*) = 1 FROM bookings, generate_series(lower(slots), upper(slots) - 1) AS slot GROUP BY slot",
	}
	for _, table := range childTables() {
		all = append(all, "SELECT parent + 0 IN (SELECT id FROM parents) FROM "+table+" WHERE parent IS NOT NULL")
	}
	for _, table := range uniqueTables() {
		all = append(all, "SELECT count(*) = 1 FROM "+table+uniqueRows(table)+" GROUP BY v + 0")
	}
	return all
}
