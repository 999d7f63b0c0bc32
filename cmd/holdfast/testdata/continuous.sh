#!/bin/bash
# A shop keeps every second of its database. An administrator drops it, and then destroys the machine and one node.
# The second before the drop has to come back, by the commands that holdfast prints.
#
#   continuous.sh SERVER PLACE STORY
#
# SERVER is postgresql, newest-postgresql, mysql or mariadb. PLACE is host or container. The short STORY turns the log on
# at the first setup, and recovers from the nodes. The long one turns it on later, after a refusal, also recovers from
# raw disks and from a copy, and lets a new machine go on. In the story keyed, the machine may only add, and the gateway
# is elsewhere. In the story alone, it has its own store, and a person answers the question.
#
# It runs as root, with a network and processes of its own, so no server or service outlives it.
set -euE -o pipefail
server=$1 place=$2 story=$3 part=${4:-}
if [ -z "$part" ]; then
	T=$(mktemp -d /tmp/holdfast-log.XXXXXX)
	export T
	trap 'rm -rf "$T"' EXIT
	unshare --net --pid --fork --mount-proc --kill-child bash "$(readlink -f "$0")" "$@" town
	exit
fi
trap 'echo "line $LINENO has failed"; tail -n 25 "$T/said"; tail -n 10 "$T/server.log" "$T"/*/home/services/*/*.log' ERR
me=$(readlink -f "$0")
cd "$T"

# The newest PostgreSQL and MySQL are found by a program that the others lack.
beside() { dirname "$(readlink -f "$(command -v "$1")")"; }
case $server in
postgresql) bin=$(dirname "$(ls -d /usr/lib/postgresql/*/bin/initdb | tail -n 1)") ;;
newest-postgresql) bin=$(beside pg_walsummary) ;;
mysql) bin=$(beside mysql_config_editor) ;;
mariadb) bin=/usr/bin ;;
esac
product=${server#newest-}
database=$product
[ "$story" != keyed ] || database=$product-shop
export PATH=$T/bin:$bin:$PATH

on() { HOME=$T/$1 HOLDFAST_HOME=$T/$1/home HOLDFAST_CACHE=$T/$1/cache holdfast "${@:2}" </dev/null >said 2>&1; }
says() { tr -s ' \n' ' ' <said | grep -qE -- "$1"; }
refuses() { if on "${@:2}"; then false; else says "$1"; fi; }
printed() { grep -m 1 -oE -- "$1.*" said; }

inside=() # what stands before a program of the server
socket=$T/socket
options=()
sql() {
	case $product in
	postgresql) "${inside[@]}" psql -XAtq -v ON_ERROR_STOP=1 -h "$socket" -U postgres "${2:-postgres}" -c "$1" ;;
	*) "${inside[@]}" env MYSQL_PWD="${password:-}" mysql --no-defaults -uroot -S "$socket/sql" -NB ${2:+"$2"} -e "$1" ;;
	esac
}
is_up() {
	if [ "$product" = postgresql ]; then [ "$(sql 'select pg_is_in_recovery()')" = f ]; else sql 'select 1'; fi
}
await() { for _ in $(seq 900); do "$@" >/dev/null 2>&1 && return; sleep 0.2; done; false; }
create() { # FOLDER
	install -d -o postgres -m 700 "$1"
	case $product in
	postgresql) setpriv --reuid postgres --regid postgres --clear-groups initdb -D "$1" -A trust -U postgres -N ;;
	mysql) mysqld --no-defaults --user=root --initialize-insecure --datadir="$1" ;;
	mariadb) mariadb-install-db --no-defaults --user=root --auth-root-authentication-method=normal --skip-test-db --datadir="$1" --innodb-log-file-size=8M ;;
	esac >>server.log 2>&1
}
start() { # FOLDER
	local data=$1 command
	[ ${#inside[@]} = 0 ] || data=/data
	local common=(--no-defaults --user=root --skip-networking --datadir="$data" --socket="$socket/sql" "${options[@]}")
	case $product in
	postgresql) command=(setpriv --reuid postgres --regid postgres --clear-groups postgres -D "$data" -k "$socket" -h '' "${options[@]}") ;;
	mysql) command=(mysqld "${common[@]}" --mysqlx=OFF --performance-schema=OFF) ;;
	mariadb) command=(/usr/sbin/mariadbd "${common[@]}" --innodb-log-file-size=8M) ;;
	esac
	if [ ${#inside[@]} != 0 ]; then # this machine's programs stand in for an image
		command=(podman run --rm --name db --network=none --ulimit=nofile=4096:4096 --ulimit=nproc=4096:4096 --log-driver=none
			--env PATH="$bin:/usr/bin" --env MYSQL_ROOT_PASSWORD=secret --volume /usr:/usr:ro --volume /etc/alternatives:/etc/alternatives:ro
			--volume "${bin%/bin}:${bin%/bin}:ro" --volume "$1:/data" --rootfs "$T/image" "${command[@]}")
	fi
	"${command[@]}" >>server.log 2>&1 &
	running=$!
	until is_up >/dev/null 2>&1; do
		kill -0 "$running"
		sleep 0.2
	done
}
stop() {
	case $product in
	postgresql) kill -INT "$(head -n 1 "$1/postmaster.pid")" ;;
	*) sql shutdown ;;
	esac
	await test ! -e "$socket/sql" -a ! -e "$1/postmaster.pid"
	[ -z "${running:-}" ] || wait "$running"
	running=
}
restart() { # OPTIONS...
	stop "$T/srv/db"
	options=("$@")
	start "$T/srv/db"
}
order() { for _ in $(seq "$1"); do sql "insert into orders (note) values ('tea')" shop; done; }

production() {
	if [ "$place" = container ]; then
		inside=(podman exec db) socket=/tmp
		trap 'podman rm --force --time=0 db' EXIT
	fi
	[ "$product.$story" != mariadb.short ] || options=(--log-bin=binlog)
	create "$T/srv/db"
	start "$T/srv/db"
	if [ "$place" = container ] && [ "$product" != postgresql ]; then
		sql "alter user root@localhost identified by 'secret'"
		password=secret
	fi
	sql 'create database shop'
	sql 'create table orders (id serial, note text)' shop
	[ "$product" != postgresql ] || sql 'create unlogged table carts (id int)' shop
	local first=(setup "$T/srv" --bootstrap net/bootstrap --name shop --kit "$T/kit" --yes --no-notify --scheduler cron)
	case $story in
	short)
		refuses 'no automatic expiry' shop "${first[@]}" --continuous --expiry-after 0
		test ! -e kit
		on shop "${first[@]}" --continuous
		;;
	long) turn_on_later "${first[@]}" ;;
	keyed) turn_on_by_key ;;
	alone) turn_on_alone ;;
	esac
	says 'This takes about [0-9.]+ [MG]iB'
	says "Every second of .* can be restored.*--database $database "
	if [ "$story" = keyed ]; then
		if says 'only gateway'; then false; fi
	else
		says "the vault's only gateway"
	fi
	if [ "$product" = postgresql ]; then
		says 'unlogged.*shop.carts'
		test "$(sql 'show wal_keep_size')" != 0
	elif [ "$product" = mariadb ] && [ "$story" = short ]; then
		says 'never deletes its binary log'
	fi
	if grep secret shop/home/holdfast.toml; then false; fi

	cp shop/home/holdfast.toml jobs.toml
	on shop setup --continuous --yes --scheduler cron
	cmp shop/home/holdfast.toml jobs.toml

	order 20
	sleep 2
	date -u +%FT%TZ >good
	sleep 2
	sql 'drop database shop'
	sleep 7
	[ "$story" != long ] || on shop tag --all --clear # the successor must still know the log as its own
	if [ "$story" = long ]; then
		mkdir copy
		on shop offsite add "$T/copy" --no-locks --yes
		on shop offsite run
	fi
}

turn_on_later() {
	on shop "$@"
	says 'A dump can lose 24 hours'
	local again
	again=$(printed 'holdfast setup .*--continuous')
	cp shop/home/holdfast.toml jobs.toml
	if [ "$product" = mariadb ]; then
		refuses 'writes no binary log' shop ${again#holdfast } --scheduler cron
		local advised=("--$(printed log_bin | tr -d ' ')" "--$(printed expire_logs | tr -d ' ')")
		restart "${advised[@]}" --binlog-ignore-db=shop
		refuses 'leaves out some databases' shop ${again#holdfast } --scheduler cron
		restart "${advised[@]}"
		sql "change master to master_host = '127.0.0.1', master_port = 1"
		refuses 'add log_slave_updates' shop ${again#holdfast } --scheduler cron
		sql 'reset slave all'
	fi
	if [ "$product.$place" = postgresql.host ]; then
		restart --wal_level=minimal --max_wal_senders=0
		refuses 'wal_level is minimal' shop ${again#holdfast } --scheduler cron
		restart --max_wal_senders=0
		refuses 'would not let pg_basebackup in' shop ${again#holdfast } --scheduler cron
		restart
	fi
	if [ "$product" = postgresql ]; then
		"${inside[@]}" install -d -o postgres "$socket/far"
		sql "create tablespace far location '$socket/far'"
		refuses 'has tablespaces \(far\)' shop ${again#holdfast } --scheduler cron
		test "$(sql 'show wal_keep_size')" = 0
		sql 'drop tablespace far'
	else
		sql 'create table old (id int) engine = MyISAM' shop
		refuses 'lack transactions.*shop.old' shop ${again#holdfast } --scheduler cron
		sql "$(printed 'ALTER TABLE')"
	fi
	cmp shop/home/holdfast.toml jobs.toml
	on shop ${again#holdfast } --scheduler cron
}

turn_on_by_key() {
	hostname shop
	on office vault create shop --bootstrap net/bootstrap --kit kit --expiry-after 90d --yes
	on office s3 service install --scheduler cron
	on shop vault join --phrase-file kit --rights append --device shop
	refuses 'may only add backups' shop setup "$T/srv" --yes --no-notify --scheduler cron --continuous
	local add again
	add=$(printed 's3 key add') again=$(printed 'setup .*--log-key-file')
	HOME=$T/office HOLDFAST_HOME=$T/office/home HOLDFAST_CACHE=$T/office/cache sh -c "holdfast $add"
	sed 's/^vault = .*/vault = "another"/' log-key.toml >other-key.toml
	refuses 'another vault' shop setup "$T/srv" --yes --no-notify --scheduler cron --log-key-file other-key.toml
	on shop $again --yes --no-notify --scheduler cron
	rm log-key.toml
}

turn_on_alone() {
	local first=(setup "$T/srv" --name shop --kit "$T/kit" --no-notify --scheduler cron --store)
	refuses "shares the database's disk" shop "${first[@]}" "$T/near" --yes --continuous
	test ! -e near
	# The answers: the waiting times, the log, and the ping URL.
	printf '%s\n' yes yes http://127.0.0.1:1/ping | HOME=$T/shop HOLDFAST_HOME=$T/shop/home HOLDFAST_CACHE=$T/shop/cache \
		script -qefc "holdfast ${first[*]} $T/disk/store" /dev/null | tr -d '\r' >said
	says 'Keep every second of PostgreSQL\? A dump can lose 24 hours'
	says 'disks no longer sleep.*root can wipe the store'
	grep -q 'ping-success = .http://127.0.0.1:1/ping' shop/home/holdfast.toml
}

# recover_into starts a server on the host, with what recover has printed.
recover_into() { # TARGET FLAGS...
	local target=$T/$1
	on "rescue-$1" recover --phrase-file kit --database "$database" --target "$target" "${@:2}"
	if [ "$product" = postgresql ]; then
		data=$target
		sh -ec "$(printed 'runuser .*pg_ctl') -o '-k $socket -h \"\"'" >>server.log 2>&1
		await is_up
	else
		data=$target-server
		create "$data"
		start "$data"
		printf '[client]\nuser = root\nsocket = %s\n' "$socket/sql" >.my.cnf
		HOME=$T bash -e -o pipefail -c "$(printed '\(cd ')" >>server.log 2>&1
		[ "$place" = host ] || password=secret
	fi
}
has_all_orders() {
	test "$(sql 'select count(*) from orders' shop)" = 20
	stop "$data"
	password=
}

# The new machine takes the place of the lost one's gateway, and its database keeps its name.
successor() {
	[ "$product" != mariadb ] || options=(--log-bin=binlog)
	start "$data"
	on successor setup --phrase-file kit --yes --no-notify --scheduler cron
	says 'NOT resumed.*holdfast setup --continuous'
	refuses 'gateway was on the machine' successor setup --continuous --yes --no-notify --scheduler cron
	local again
	again=$(printed 'setup .*--take-over')
	on successor ${again/KIT/kit} --yes --no-notify --scheduler cron
	says "taken over the lost machine's buckets"
	says "can be restored.*--database $product "
	if says "NOT resumed.*database's log"; then false; fi
}

town() {
	ip link set lo up
	chmod 755 .
	mkdir -p bin socket srv image/{tmp,etc}
	chmod 1777 socket image/tmp
	cp /etc/{passwd,group} image/etc
	for folder in bin sbin lib lib64; do ln -s "usr/$folder" "image/$folder"; done
	printf '#!/bin/sh\ncase $1 in -l) cat "$HOME/crontab" 2>/dev/null ;; *) cat "${1:--}" >"$HOME/crontab" ;; esac; exit 0\n' >bin/crontab
	printf '#!/bin/sh\n[ "$3" = cron.target ]\n' >bin/systemctl
	printf '#!/bin/sh\nexit 1\n' >bin/docker
	if [ "$place" = container ]; then
		echo "#!/bin/sh
exec $(command -v podman) --root $T/pod/root --runroot $T/pod/run --tmpdir $T/pod/tmp --storage-driver vfs --cgroup-manager cgroupfs --events-backend none --runtime runc \"\$@\"" >bin/podman
	fi
	chmod +x bin/*
	mkdir office shop successor
	if [ "$story" = alone ]; then
		mkdir disk
		mount -t tmpfs -o size=8G disk disk
	else
		on office testnet up --nodes 4 --dir net
	fi
	unshare --uts --pid --fork --mount-proc --kill-child bash "$me" "$server" "$place" "$story" production
	rm -rf shop srv socket/* socket/.s.*
	if [ "$story" = alone ]; then
		recover_into before --at "$(cat good)" --store disk/store
		has_all_orders
		return
	fi
	on office testnet break wipe node-1 --dir net

	recover_into before --at "$(cat good)"
	has_all_orders
	[ "$story" = long ] || return 0
	export data
	[ "$place" = container ] || unshare --pid --fork --mount-proc --kill-child bash "$me" "$server" host long successor
	rm -f socket/* socket/.s.*
	on office testnet down --dir net
	recover_into disks --at "$(cat good)" --offline --from net/nodes/node-2 --from net/nodes/node-3 --from net/nodes/node-4
	has_all_orders
	recover_into offsite --at "$(cat good)" --offsite "$T/copy"
	has_all_orders
}

"$part"
