package clients

// Client is a program that speaks PostgreSQL's protocol. Its parts are shell commands, which find the cluster in PGHOST, PGPORT, PGUSER,
// PGDATABASE and URL, and what Build has made in SCRATCH. TESTDATA is this package's.
type Client struct {
	Name    string
	Quick   bool     // part of every test run
	Needs   []string // programs, each with the Debian package that has it: "sysbench", "java default-jdk-headless"
	Build   string   // makes programs from modules; runs once
	Prepare string
	// Run is what goes on while a region is lost, and ends without an error at nodes that survive. At the lost ones it is started again.
	// Every place has a number, PLACE, so that programs can keep apart what they write.
	Run string
	// Check looks at the data afterwards.
	Check string
}

// branches are pgbench's tables with one branch and few accounts: the 100,000 of its smallest scale are loaded by the client pgbench-load.
const branches = `pgbench -q -i -I dtp
psql -qc "INSERT INTO pgbench_branches VALUES (1, 0)" -c "INSERT INTO pgbench_tellers SELECT g, 1, 0 FROM generate_series(1, 10) g" \
	-c "INSERT INTO pgbench_accounts SELECT g, 1, 0 FROM generate_series(1, 1000) g"`

// sums fails unless history, tellers and branches agree, as they do after any number of whole transactions.
const sums = `psql -At -c "SELECT count(*) > 0 AND sum(delta) = (SELECT sum(bbalance) FROM pgbench_branches)
	AND sum(delta) = (SELECT sum(tbalance) FROM pgbench_tellers) FROM pgbench_history" | grep -qx t`

// List is all clients.
var List = []Client{
	{
		Name: "psql", Needs: []string{"psql postgresql-client"},
		Prepare: `psql -q <<'SQL'
CREATE TABLE items (id INT PRIMARY KEY, name TEXT NOT NULL, price DECIMAL(10,2), INDEX name_idx (name));
CREATE TABLE orders (id INT PRIMARY KEY, item INT REFERENCES items (id), place INT);
INSERT INTO items VALUES (1, 'Ball', 2.22), (2, 'Glo,ve', NULL);
SQL
psql -c '\d' | grep -q 'public | items *| table'
psql -c '\dt' | grep -q 'public | orders *| table'
psql -c '\l' | grep -q defaultdb
psql -c '\d items' | grep -q '"name_idx" btree (name'
psql -c '\d orders' | grep -q 'FOREIGN KEY (item) REFERENCES items(id)'
psql -c "\copy items TO '$SCRATCH/items.csv' WITH (FORMAT csv, HEADER)"
psql -c "\copy items TO '$SCRATCH/items.bin' WITH (FORMAT binary)" -c 'DELETE FROM items' -c "\copy items FROM '$SCRATCH/items.bin' WITH (FORMAT binary)"
psql -c "\copy items TO '$SCRATCH/again.csv' WITH (FORMAT csv, HEADER)"
cmp "$SCRATCH/items.csv" "$SCRATCH/again.csv"`,
		Run: `for i in $(seq 1500); do echo "INSERT INTO orders VALUES ($PLACE * 10000 + $i, 1 + $i % 2, $PLACE) ON CONFLICT DO NOTHING;"; done | psql -q -v ON_ERROR_STOP=1`,
		Check: `psql -At -c "SELECT count(*) FROM orders WHERE place = 1" | grep -qx 1500
psql -At -c "SELECT count(*) FROM orders WHERE place = 2" | grep -qx 1500`,
	},
	{
		Name: "pg_dump", Needs: []string{"pg_dump postgresql-client"},
		// A dump that is restored and dumped again must not change.
		Prepare: dialect + `
psql -q -v ON_ERROR_STOP=1 -f "$TESTDATA/dump.sql" -c 'CREATE DATABASE restored'
pg_dump | grep -v restrict >"$SCRATCH/first.sql"
grep -q 'ADD GENERATED ALWAYS AS IDENTITY' "$SCRATCH/first.sql"
psql -q -v ON_ERROR_STOP=1 -d restored -f "$SCRATCH/first.sql"
pg_dump restored | grep -v restrict | diff - "$SCRATCH/first.sql"`,
		Run: dialect + `
for i in 1 2 3; do pg_dump | grep -v restrict | diff - "$SCRATCH/first.sql"; done`,
	},
	{
		Name: "pgbench", Quick: true, Needs: []string{"pgbench postgresql-contrib"},
		Prepare: branches,
		Run:     `for m in simple extended prepared; do pgbench -n -M $m -c 4 -t 10 --max-tries 1000; done`,
		Check:   sums,
	},
	{
		Name: "pgbench-load", Needs: []string{"pgbench postgresql-contrib"},
		Prepare: `pgbench -q -i -s 1
PGOPTIONS='-c dialect=postgresql' pgbench -q -i -I dtGvpf -s 1 # divides integers`,
		Run:   `for m in simple extended prepared; do pgbench -n -M $m -c 8 -T 10 --max-tries 1000; pgbench -n -S -M $m -c 8 -T 5; done`,
		Check: sums,
	},
	{
		Name: "sysbench", Needs: []string{"sysbench"},
		Prepare: sysbench + ` oltp_read_write prepare`,
		Run:     sysbench + ` --threads=4 --time=15 oltp_read_write run && ` + sysbench + ` --threads=8 --time=5 oltp_point_select run`,
		Check:   `psql -At -c "SELECT count(*) FROM sbtest1" | grep -qx 1000 && ` + sysbench + ` oltp_read_write cleanup`,
	},
	{
		Name:    "go-tpc",
		Build:   `cp -r "$TESTDATA/tpcc" . && cd tpcc && GOFLAGS=-mod=mod go build -o ../tpcc.bin .`,
		Prepare: `"$SCRATCH/tpcc.bin" "$URL" prepare 4`,
		Run:     `"$SCRATCH/tpcc.bin" "$URL" run 4 200`,
		Check:   `"$SCRATCH/tpcc.bin" "$URL" check 1`,
	},
	{
		Name: "go-ycsb",
		Build: `dir=$(go mod download -json github.com/pingcap/go-ycsb@v1.0.3 | sed -n 's/.*"Dir": "\(.*\)",/\1/p')
mkdir -p ycsb && cd ycsb && cp "$dir"/cmd/go-ycsb/*.go . && chmod u+w *.go && cp "$dir/workloads/workloada" ..
# the databases besides PostgreSQL take an hour to build
grep -v 'go-ycsb/db/' main.go | sed 's#^import (#import (\n\t_ "github.com/pingcap/go-ycsb/db/pg"#' >m && mv m main.go
printf 'module scratch/ycsb\n\ngo 1.27\n\nrequire github.com/pingcap/go-ycsb v1.0.3\n' >go.mod
GOFLAGS=-mod=mod go build -o ../ycsb.bin .`,
		Prepare: ycsb + ` && "$SCRATCH/ycsb.bin" load $Y`,
		Run:     ycsb + ` && "$SCRATCH/ycsb.bin" run $Y`,
		Check:   `psql -At -c "SELECT count(*) FROM usertable" | grep -qx 500`,
	},
	{
		Name: "jdbc", Needs: []string{"java default-jdk-headless"},
		Build:   `test -e /usr/share/java/postgresql.jar || { echo "install libpostgresql-jdbc-java"; exit 1; }`,
		Prepare: jdbc + ` schema`,
		Run:     jdbc + ` run $PLACE`,
	},
}

const (
	dialect  = `export PGOPTIONS="-c dialect=postgresql -c default_int_size=4"`
	sysbench = `sysbench --db-driver=pgsql --pgsql-host=$PGHOST --pgsql-port=$PGPORT --pgsql-user=$PGUSER --pgsql-db=$PGDATABASE --tables=2 --table-size=1000`
	ycsb     = `Y="pg -P $SCRATCH/workloada -p pg.host=$PGHOST -p pg.port=$PGPORT -p pg.user=$PGUSER -p pg.db=$PGDATABASE -p pg.sslmode=disable
	-p recordcount=500 -p operationcount=20000 -p threadcount=4"`
	jdbc = `java -cp /usr/share/java/postgresql.jar "$TESTDATA/jdbc/Session.java" "jdbc:postgresql://$PGHOST:$PGPORT/$PGDATABASE?sslmode=disable"`
)
