#!/bin/bash
# Measures a database's log beside pgBackRest, in one run: what each costs the server, what each loses when the machine
# and one node are destroyed, and how long each takes to bring back a running server.
#
#   beside-pgbackrest.sh [SCALE [SECONDS]]
#
# SCALE is pgbench's; 70 makes 1 GB. SECONDS is the length of each timed run. COMPRESS names pgBackRest's compression.
# It needs root, holdfast in PATH, Debian's postgresql and pgbackrest, and 20 GB in TMPDIR.
set -euE -o pipefail
scale=${1:-70} seconds=${2:-15} part=${3:-}
me=$(readlink -f "$0")
if [ -z "$part" ]; then
	T=$(mktemp -d)
	export T
	trap 'rm -rf "$T"' EXIT
	unshare --net --pid --fork --mount-proc --kill-child bash "$me" "$scale" "$seconds" town
	exit
fi
cd "$T"
PATH=$T/bin:$(dirname "$(printf '%s\n' /usr/lib/postgresql/*/bin/initdb | tail -n 1)"):$PATH
export PGHOST=$T/socket PGUSER=postgres
trap 'echo "line $LINENO has failed"; tail -n 20 said ./*/server.log' ERR

as=(setpriv --reuid postgres --regid postgres --clear-groups)
backrest="pgbackrest --no-config --stanza=shop --repo1-path=$T/repo --lock-path=$T/repo/lock --log-level-file=off"
export PGBACKREST_REPO1_CIPHER_TYPE=aes-256-cbc PGBACKREST_REPO1_CIPHER_PASS=benchmark
compress=--compress-type=${COMPRESS:-gz}

on() { HOME=$T/$1 HOLDFAST_HOME=$T/$1/home HOLDFAST_CACHE=$T/$1/cache holdfast "${@:2}" </dev/null >said 2>&1; }
sql() { psql -XAtq -v ON_ERROR_STOP=1 -c "$1"; }
await() { until "$@" >/dev/null 2>&1; do sleep 0.1; done; }
is_up() { [ "$(sql 'select pg_is_in_recovery()')" = f ]; }
calc() { awk "BEGIN { printf \"%.2f\", $1 }"; }
lsn() { sql "select pg_current_wal_lsn() - '0/0'"; }
# cpu prints the seconds of some processes, and of the children that they have waited for.
cpu() { for pid; do sed 's/.*) //' "/proc/$pid/stat"; done | awk '{ n += $12 + $13 + $14 + $15 } END { print n / 100 }'; }
memory() { awk '/^RssAnon/ { own = $2 } /^VmHWM/ { peak = $2 } END { printf "%d and %d", own / 1024, peak / 1024 }' "/proc/$1/status"; }
archive_with() { sql "alter system set archive_command = '$1'" && sql 'select pg_reload_conf()' >/dev/null; }
is_archived() { ! ls srv/db/pg_wal/archive_status/*.ready; }
await_service() {
	local second
	second=$(date -d '1 second' +%FT%T)
	sql 'insert into orders default values'
	until on shop restore --database postgresql --at "$second" --target unused --dry-run; do sleep 1; done
}
tps() { pgbench -n -c 4 -T "$seconds" postgres | awk '/^tps/ { printf "%d", $3 }'; }

production() {
	"${as[@]}" postgres -D srv/db -k "$T/socket" -h '' -c archive_mode=on -c archive_timeout=60 -c max_wal_size=4GB >server.log 2>&1 &
	await is_up
	archive_with true
	pgbench -q -i -s "$scale" postgres 2>said
	sql 'create table orders (at float8 default extract(epoch from clock_timestamp()))'
	echo "the database has $(sql "select pg_database_size('postgres') / 1000000") MB"
	on shop setup "$T/srv" --bootstrap net/bootstrap --name shop --kit "$T/kit" --yes --no-notify --scheduler cron --continuous
	local service gateway archiver
	service=$(pgrep -nf -- 'holdfast run .*--follow') gateway=$(pgrep -nf 'holdfast serve s3') archiver=$(pgrep -f 'postgres: archiver')
	local push="$backrest $compress --pg1-path=$T/srv/db archive-push %p"
	local here=(--pg1-path="$T/srv/db" --pg1-socket-path="$T/socket")
	"${as[@]}" $backrest "${here[@]}" stanza-create

	tps >/dev/null # the first changes write whole pages
	for _ in 1 2 3; do
		await_service
		echo -n "transactions a second: with the service $(tps)"
		await_service
		kill -STOP "$service"
		echo -n ", with neither $(tps)"
		archive_with "$push"
		echo ", with pgBackRest $(tps)"
		archive_with true
		kill -CONT "$service"
	done

	archive_with "$push"
	"${as[@]}" $backrest $compress "${here[@]}" backup --type=full --start-fast --process-max=2 --repo1-retention-full=1
	on shop run postgresql-base
	await_service
	await is_archived
	local log ours through theirs
	log=$(lsn) ours=$(cpu "$service") through=$(cpu "$gateway") theirs=$(cpu "$archiver")
	for ((i = 0; i < scale / 2; i++)); do
		sql "update pgbench_accounts set abalance = (random() * 1e9)::int where aid between $i * 100000 and $i * 100000 + 99999"
	done
	sql 'select pg_switch_wal()' >/dev/null
	await is_archived
	await_service
	log=$(calc "($(lsn) - $log) / 1e9")
	echo "CPU seconds for each of $log GB of log: the service $(calc "($(cpu "$service") - $ours) / $log")," \
		"its gateway $(calc "($(cpu "$gateway") - $through) / $log"), pgBackRest $(calc "($(cpu "$archiver") - $theirs) / $log")"
	echo "memory in MiB, anonymous and at its peak with the program's file: the service $(memory "$service"), its gateway $(memory "$gateway")"

	echo 'insert into orders default values' >order.sql
	pgbench -n -f order.sql -R 50 -T $((seconds * 3)) postgres >/dev/null
	sql 'select max(at) from orders' >last-order
}

# judge takes the time at which a restore has begun.
judge() {
	await is_up
	echo "$1: a running server after $(calc "$EPOCHREALTIME - $2") s; $(calc "$(cat last-order) - $(sql 'select coalesce(max(at), 0) from orders')") s of orders are lost"
	"${as[@]}" pg_ctl stop -m immediate -D "$1" >said
	rm -rf "$1"
	sync
}

town() {
	ip link set lo up
	chmod 755 .
	mkdir bin office shop rescue srv
	install -d -o postgres -g postgres socket repo srv/db
	printf '#!/bin/sh\ncase $1 in -l) cat "$HOME/crontab" 2>/dev/null ;; *) cat "${1:--}" >"$HOME/crontab" ;; esac; exit 0\n' >bin/crontab
	printf '#!/bin/sh\n[ "$3" = cron.target ]\n' >bin/systemctl
	chmod +x bin/*
	"${as[@]}" initdb -D srv/db -A trust -N >said
	on office testnet up --nodes 4 --dir net --audit-every 2h --repair-after 24h
	unshare --pid --fork --mount-proc --kill-child bash "$me" "$scale" "$seconds" production
	rm -rf shop srv socket/.s.*
	on office testnet break wipe node-1 --dir net
	sync

	local began=$EPOCHREALTIME
	on rescue recover --phrase-file kit --database postgresql --target "$T/holdfast"
	echo "holdfast: the files after $(calc "$EPOCHREALTIME - $began") s"
	sh -ec "$(grep -o 'runuser .*pg_ctl.*' said) -o '-k $T/socket -h \"\"'" >said 2>&1
	judge holdfast "$began"

	install -d -o postgres -g postgres -m 700 pgbackrest
	began=$EPOCHREALTIME
	"${as[@]}" $backrest --pg1-path="$T/pgbackrest" restore --archive-mode=off --process-max=2
	echo "pgbackrest: the files after $(calc "$EPOCHREALTIME - $began") s"
	"${as[@]}" pg_ctl start -t 3600 -D "$T/pgbackrest" -o "-k $T/socket -h ''" -l pgbackrest/server.log >said
	judge pgbackrest "$began"
}

"$part"
