#!/bin/bash
# knex: migrations and nested transactions, with a listener on node-postgres.
. "$(dirname "$0")/../lib.sh"
DATABASE_URL=$(fresh stack_knex_notify)
npms pg@8 knex@3
DATABASE_URL=$DATABASE_URL timeout 200 node check.cjs
