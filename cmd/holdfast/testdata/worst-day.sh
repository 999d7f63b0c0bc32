# A shop loses its machine, and comes back by docs/start/worst-day.md from one of: copy, disks, network.
# The scripts worst_day_* run this. They provide $BUCKET, and $WEBHOOK, whose messages arrive in the file alarms.
set -eux -o pipefail
way=$1
jobs=(conf invoices postgresql shop)
bin=$(ls -d /usr/lib/postgresql/*/bin/initdb | tail -n 1)
export PATH=${bin%/*}:$PATH
dir=$(realpath "$(mktemp -d /tmp/holdfast-shop.XXXXXX)")
srv=$dir/srv
chmod 755 "$dir"
as=()
[ "$(id -u)" != 0 ] || as=(setpriv --reuid postgres --regid postgres --clear-groups)

server() { (cd "$dir" && "${as[@]}" "$@"); }
sql() { server psql -h "$dir/run" -At "$@"; }
start_server() {
	mkdir -p "$dir/run"
	mkdir "$srv/shop/db"
	[ "$(id -u)" != 0 ] || chown postgres "$dir/run" "$srv/shop/db"
	server initdb -D "$srv/shop/db" -A peer --no-sync --wal-segsize=1 >/dev/null
	server pg_ctl -D "$srv/shop/db" -l run/log -o "-c listen_addresses= -c fsync=off -k $dir/run" start
}
stop_server() { server pg_ctl -D "$srv/shop/db" -m immediate stop; }
trap 'stop_server || true; rm -rf "$dir"' EXIT

# on_page prints the page's first command that matches a pattern, with this shop's disks and bucket.
on_page() {
	sed -nE "s/^ {4,}(\\\$ )?(holdfast .*)/\2/p" "$RECIPES/../start/worst-day.md" | grep -E -- "$1" |
		sed -n "1{s|/mnt/|$WORK/|g; s|s3:https://[^ ]*|$BUCKET|; p}"
}

# at_terminal runs a command, and answers each question of the pairs that follow. What it has shown is then in the file said.
at_terminal() {
	local - pid code=0
	set +x
	rm -f keys && mkfifo keys && : >screen
	script -qefc "$1" /dev/null <keys >screen &
	pid=$!
	exec 7>keys
	shift
	while (($#)); do
		until grep -qF -- "$1" screen; do
			kill -0 $pid || { cat screen; return 1; }
			sleep 0.1
		done
		printf '%s\n' "$2" >&7
		shift 2
	done
	wait $pid || code=$?
	exec 7>&-
	tr -d '\r' <screen | tee said
	return $code
}

# The shop, on a good day.
mkdir -p "$srv"/{shop/cache,conf,invoices}
for file in shop/index.php shop/cache/junk conf/site.conf invoices/1.txt; do echo "$file" >"$srv/$file"; done
start_server
sql postgres -c 'create database shop'
sql shop -c "create table orders as select n, md5(n::text) as item from generate_series(1, 500) n"
orders() { sql shop -c "select count(*), md5(string_agg(item, '' order by n)) from orders"; }
want=$(orders)
printf 'AWS_ACCESS_KEY_ID=shop\nAWS_SECRET_ACCESS_KEY=hunter2\n' >bucket.key
chmod 600 bucket.key
where=(--store "$WORK/a" --store "$WORK/b")
[ "$way" != network ] || where=(--bootstrap net/bootstrap)
holdfast setup "$srv/shop" "${where[@]}" --name shop --exclude "$srv/shop/cache" --webhook "$WEBHOOK" \
	--offsite "$BUCKET" --offsite-key-file bucket.key --yes --no-schedule
holdfast setup "$srv/conf" --yes --no-schedule
holdfast setup "$srv/invoices" --yes --no-schedule
cp "$HOLDFAST_HOME/kit/shop-kit.txt" kit.txt
grep hunter2 kit.txt && exit 1

# A thief plants a hook, and the machine is destroyed.
printf '\n[jobs.planted]\npaths = ["%s"]\ncommands-in-vault = true\nbefore = "touch %s/hacked"\n' "$srv/conf" "$WORK" >>"$HOLDFAST_HOME/holdfast.toml"
holdfast run conf
holdfast offsite run
[ "$way" = network ] || holdfast store stop
stop_server
rm -r "$srv" "$HOLDFAST_HOME" "$HOLDFAST_CACHE"
[ "$way" != copy ] || rm -r a b

# The first command is on the page, and on the paper.
key=()
case $way in
copy) recover=$(on_page 'recover .*--offsite') key=('access key ID' shop 'its secret key' hunter2) ;;
disks) recover=$(on_page 'recover .*--store') ;;
network) recover=$(on_page 'recover .*--first') ;;
esac
sed 's/FILE/kit.txt/; s/DIR/restored/' kit.txt | grep -xF -- "  ${recover% --first*}"
at_terminal "$recover" "${key[@]}" 'srv/conf of host' yes 'srv/invoices of host' yes 'srv/shop of host' yes
for file in shop/index.php conf/site.conf invoices/1.txt; do test "$(cat "$srv/$file")" = "$file"; done
test -f restored/*"$srv/shop/db/PG_VERSION"
load=$(grep '^  .*psql' said)
setup=$(tail -n 1 said)

start_server
eval "$load"
test "$(orders)" = "$want"

# The second command accepts nothing by itself. The owner deletes the thief's job, and supplies the secrets.
[ "$way" != copy ] || setup+=' --key-file bucket.key'
eval "$setup --yes --no-schedule" | tee said
grep 'Setup is NOT complete' said
grep hacked "$HOLDFAST_HOME"/recovered/*.toml
sed -e '/jobs.planted/,/^$/d' -e "s|^webhook = .*|webhook = \"$WEBHOOK\"|" -e "s|^key-file = .*|key-file = \"$WORK/bucket.key\"|" \
	"$HOLDFAST_HOME"/recovered/*.toml >reviewed.toml
chmod 600 reviewed.toml
eval "$(on_page 'setup --resume') --decline job:planted --yes --no-schedule" | tee said
grep 'Setup is complete' said
test "$(sed -n 's/^\[jobs\.\([a-z]*\)\]$/\1/p' "$HOLDFAST_HOME/holdfast.toml" | sort | xargs)" = "${jobs[*]}"

# The next night stores the same sources, and the copy follows.
for folder in shop shop/cache conf invoices; do mkdir -p "$srv/$folder" && echo new >"$srv/$folder/tonight"; done
sql shop -c "insert into orders values (501, 'ordered tonight')"
for job in "${jobs[@]}"; do holdfast run "$job"; done
[ "$way" != copy ] || cp "$HOLDFAST_HOME"/kit/*.txt kit.txt
HOLDFAST_HOME=$WORK/third HOLDFAST_CACHE=$WORK/third-cache \
	holdfast recover --phrase-file kit.txt --offsite "$BUCKET" --key-file bucket.key --target later --exclude db
test "$(find later -name tonight | sed 's|.*/srv/||' | sort | xargs)" = 'conf/tonight invoices/tonight shop/tonight'
grep -h 'ordered tonight' later/*/postgresql.sql
holdfast offsite list --json | grep '"locked":true'

# A failure reaches the webhook.
: >alarms
stop_server
holdfast run postgresql && exit 1
grep 'postgresql.*fail\|fail.*postgresql' alarms
test ! -e hacked
