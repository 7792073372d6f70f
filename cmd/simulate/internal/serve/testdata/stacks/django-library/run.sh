#!/bin/bash
# Django: deferred foreign keys, full-text search and inspectdb across two migrations.
. "$(dirname "$0")/../lib.sh"
[ -n "${PYTHON:-}" ] || debs python3-django python3-psycopg2
port=$(psql -XAtq "$(fresh django)" -c '\echo :PORT')
dir=$(mktemp -d "$CACHE/django.XXXXXX")
trap 'rm -rf "$dir"' EXIT
cp -r "$HERE"/. "$dir" && cd "$dir"
PGPORT=$port timeout 200 "${PYTHON:-/usr/bin/python3}" check.py
