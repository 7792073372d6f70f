// Migrates, reads, writes, introspects and rolls back through knex and node-postgres.
const assert = require("node:assert/strict");
const { once } = require("node:events");
const { Client } = require("pg");
const db = require("knex")({ client: "pg", connection: process.env.DATABASE_URL });

const migrations = {
  rooms: {
    up: k => k.schema.createTable("rooms", t => {
      t.increments();
      t.string("name", 30).notNullable().unique();
      t.integer("beds").defaultTo(1);
      t.jsonb("extras");
    }),
    down: k => k.schema.dropTable("rooms"),
  },
  stays: {
    up: k => k.schema.createTable("stays", t => {
      t.integer("room").references("rooms.id").onDelete("CASCADE");
      t.enu("state", ["booked", "paid"]);
    }),
    down: k => k.schema.dropTable("stays"),
  },
};
const migrationSource = { getMigrations: async () => Object.keys(migrations), getMigrationName: n => n, getMigration: async n => migrations[n] };

async function main() {
  assert.deepEqual((await db.migrate.latest({ migrationSource }))[1], ["rooms", "stays"]);
  assert.deepEqual((await db.migrate.latest({ migrationSource }))[1], []);

  // node-postgres returns 32-bit integers as numbers, and larger ones as strings.
  assert.deepEqual(await db("rooms").insert({ name: "attic", extras: { floor: 3 } }, ["id", "beds"]), [{ id: 1, beds: 1 }]);
  await db("rooms").insert({ name: "attic", beds: 2 }).onConflict("name").merge(["beds"]);
  assert.deepEqual(await db("rooms").whereJsonPath("extras", "$.floor", ">", 2).pluck("beds"), [2]);
  assert.equal((await db("rooms").columnInfo("name")).maxLength, 30);

  const listener = new Client(process.env.DATABASE_URL);
  await listener.connect();
  await listener.query("LISTEN stays");
  const heard = once(listener, "notification", { signal: AbortSignal.timeout(60000) });
  await db.transaction(async tx => {
    await assert.rejects(tx.transaction(inner => inner("stays").insert({ room: 9 })), { constraint: "stays_room_foreign" });
    await tx("stays").insert({ room: 1, state: "booked" });
    await tx.raw("SELECT pg_notify('stays', ?)", ["attic"]);
  });
  assert.equal((await heard)[0].payload, "attic");
  await listener.end();

  await db.migrate.rollback({ migrationSource }, true);
  assert.equal(await db.schema.hasTable("rooms"), false);
}

main().then(() => db.destroy(), error => {
  console.error(error);
  process.exit(1);
});
