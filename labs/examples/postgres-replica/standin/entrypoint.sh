#!/bin/bash
# Creates the database on the first start, and then runs the server as the user postgres. Other commands run unchanged.
set -eo pipefail
[[ $1 == -* ]] && set -- postgres "$@"
[[ $1 == postgres ]] || exec "$@"

if ((EUID == 0)); then
	mkdir -p "$PGDATA"
	chown -R postgres:postgres "$PGDATA" /var/run/postgresql
	chmod 700 "$PGDATA"
	exec gosu postgres "$0" "$@"
fi

if [[ ! -s $PGDATA/PG_VERSION ]]; then
	export POSTGRES_USER=${POSTGRES_USER:-postgres}
	export POSTGRES_DB=${POSTGRES_DB:-$POSTGRES_USER}
	method=${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}
	if [[ -z $POSTGRES_PASSWORD && $method != trust ]]; then
		echo "set POSTGRES_PASSWORD, or POSTGRES_HOST_AUTH_METHOD=trust" >&2
		exit 1
	fi
	initdb --auth=trust --username="$POSTGRES_USER" --pwfile=<(echo "${POSTGRES_PASSWORD:-unused}") $POSTGRES_INITDB_ARGS
	echo "host all all all $method" >>"$PGDATA/pg_hba.conf"

	# The scripts get a server that has the final settings, but accepts no TCP connections.
	pg_ctl start --wait --options="$(printf '%q ' "${@:2}" -c listen_addresses=)"
	[[ $POSTGRES_DB == postgres ]] || createdb --username="$POSTGRES_USER" "$POSTGRES_DB"
	for script in /docker-entrypoint-initdb.d/*; do
		case $script in
		*.sh) if [[ -x $script ]]; then "$script"; else source "$script"; fi ;;
		*.sql) psql --set=ON_ERROR_STOP=1 --username="$POSTGRES_USER" --file="$script" "$POSTGRES_DB" ;;
		esac
	done
	pg_ctl stop --wait --mode=fast
fi
exec "$@"
