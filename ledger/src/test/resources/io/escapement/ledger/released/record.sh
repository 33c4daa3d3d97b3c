#!/usr/bin/env bash
# Records a release for the upgrade tests: NAME.sql.gz, a dump of a ledger that its own code has
# created and filled, and NAME.signatures. Add NAME to ReleasedLedger afterwards.
#
# Needs psql, pg_dump and a scratch server of the oldest supported PostgreSQL, so that the dump
# loads into all of them.
set -euo pipefail
usage='PGHOST=... PGPORT=... PGUSER=superuser record.sh NAME path/to/its/bin/escapement'
name=${1:?$usage}
launcher=${2:?$usage}
here=$(dirname "$0")

export PGDATABASE="release_$name" PGTZ=UTC
export ESCAPEMENT_LEDGER_URL="jdbc:postgresql://${PGHOST:?$usage}:${PGPORT:?$usage}/$PGDATABASE"
export ESCAPEMENT_LEDGER_USER=${PGUSER:?$usage} ESCAPEMENT_LEDGER_PASSWORD=${PGPASSWORD:-none}
createdb
trap 'dropdb "$PGDATABASE"' EXIT

"$launcher" migrate --skip-topics
psql -XqAt -v ON_ERROR_STOP=1 -f "$here/work.sql" > /dev/null
psql -XqAt -v ON_ERROR_STOP=1 -f "$here/signatures.sql" > "$here/$name.signatures"
# Without psql's own commands, so that JDBC can load it.
pg_dump --no-owner --inserts | grep -Ev '^\\(un)?restrict ' | gzip -9n > "$here/$name.sql.gz"
