# Each driver inserts its name, and finds the database only through the environment. See .ci/drivers.
set -eux
psql -Xc 'CREATE TABLE drivers (name text)'
echo psql | psql -Xc 'COPY drivers FROM STDIN'
pgbench -n -M prepared -t 2 -f - <<'END'
\startpipeline
INSERT INTO drivers VALUES ('pgbench');
SELECT count(*) FROM drivers;
\endpipeline
END
sysbench oltp_insert --db-driver=pgsql --pgsql-host="$PGHOST" --pgsql-port="$PGPORT" --pgsql-user="$PGUSER" \
  --pgsql-password="${PGPASSWORD:-}" --pgsql-db="$PGDATABASE" --table-size=1 prepare
psql -Xc "INSERT INTO drivers SELECT 'sysbench' FROM sbtest1"
./insert
java -XX:TieredStopAtLevel=1 -cp /usr/share/java/postgresql.jar Insert.java

ruby <<'END'
require 'active_record'
ActiveRecord::Base.establish_connection
class Driver < ActiveRecord::Base; end
Driver.create!(name: 'activerecord')
END

node <<'END'
(async () => {
  const url = process.env.DATABASE_URL, insert = 'INSERT INTO drivers VALUES ($1)';
  await new (require('pg').Pool)().query(insert, ['pg']);
  await require('knex')({ client: 'pg', connection: url })('drivers').insert({ name: 'knex' });
  const source = await new (require('typeorm').DataSource)({ type: 'postgres', url }).initialize();
  await source.transaction(manager => manager.query(insert, ['typeorm']));
  process.exit();
})();
END

/usr/bin/python3 <<'END'
import asyncio, os
import asyncpg, django.conf, django.db, sqlalchemy
from alembic.migration import MigrationContext

url = os.environ['DATABASE_URL']

async def insert():
    c = await asyncpg.connect(url)
    await c.executemany('INSERT INTO drivers VALUES ($1)', [['asyncpg']] * 2)

asyncio.run(insert())
with sqlalchemy.create_engine(url).begin() as c:
    c.execute(sqlalchemy.text("INSERT INTO drivers VALUES ('sqlalchemy')"))
    MigrationContext.configure(c).execute("INSERT INTO drivers VALUES ('alembic')")
django.conf.settings.configure(DATABASES={'default': {'ENGINE': 'django.db.backends.postgresql', 'NAME': os.environ['PGDATABASE']}})
django.db.connection.cursor().execute("INSERT INTO drivers VALUES ('django')")
END

want='activerecord alembic asyncpg django jdbc knex pg pgbench pgx postgres psql sqlalchemy sysbench typeorm'
[ "$(psql -XAtc 'SELECT DISTINCT name FROM drivers ORDER BY 1' | xargs)" = "$want" ]
psql -Xc 'DELETE FROM drivers' || psql -Xc 'DELETE FROM drivers'
