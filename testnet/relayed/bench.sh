#!/bin/bash
# Runs one relay and many nodes without an open port, each in a network namespace of its own. Shops in the first
# subnet back up and restore at the same time, and then the bytes that idle nodes send are counted.
#
#     bench.sh HOLDFAST [SUBNETS [NODES_IN_EACH [IDLE_SECONDS [SHOPS]]]]
#
# It needs root, iproute2 and nftables, and touches no network of the machine. RELAY and NODES name other programs
# for those roles, such as an earlier release. SETTLE is the pause in seconds before each part.
set -u
if [ -z "${INSIDE:-}" ]; then INSIDE=1 exec unshare -nm bash "$0" "$@"; fi
program=$(realpath "$1") subnets=${2:-1} each=${3:-16} idle=${4:-900} shops=${5:-4}
count=$((subnets * each)) work=$(mktemp -d) pids=()
trap 'kill "${pids[@]}"; wait; cd /; rm -rf "$work"' EXIT
cd "$work" && mount -t tmpfs none /run && ip link set lo up && sysctl -qw net.ipv4.ip_forward=1 || exit 2

# machine NAME SUBNET HOST makes a namespace. A firewall refuses connections to all but the relay.
machine() {
	ip link add "net$2" type bridge 2>/dev/null && ip addr add "10.0.$2.1/24" dev "net$2" && ip link set "net$2" up
	ip netns add "$1" && ip link add "$1" type veth peer eth0 netns "$1" && ip link set "$1" master "net$2" up
	ip netns exec "$1" sh -c "sysctl -qw net.ipv6.conf.all.disable_ipv6=1; ip link set lo up; ip link set eth0 up
		ip addr add 10.0.$2.$3/24 dev eth0; ip route add default via 10.0.$2.1"
	[ "$1" = hub ] || ip netns exec "$1" nft 'add table ip t; add chain ip t in { type filter hook input priority 0; }
		add rule ip t in iif eth0 tcp dport 4710 reject with tcp reset'
}
on() {
	local with=$program
	case $1 in hub) with=${RELAY:-$with} ;; node*) with=${NODES:-$with} ;; esac
	HOLDFAST_HOME=$work/$1-home HOLDFAST_CACHE=$work/$1-cache exec ip netns exec "$1" "$with" "${@:2}"
}
must() { (on "$@") >"$1.out" 2>&1 || { echo "failed: $*"; tail "$1.out"; exit 1; }; }
run() { on "$1" node run --dir "$1" >"$1.log" 2>&1 & pids+=($!); }
invite() { (on hub network invite "$@" --dir hub) | grep -o 'hfinv[a-z0-9]*' | head -1; }
sent() { for i in $(seq $count); do ip netns exec "node$i" cat /sys/class/net/eth0/statistics/tx_bytes; done; }

options=(--offer 1GB --no-service --router off)
machine hub 0 2 && must hub network create street --name hub --dir hub "${options[@]}" && run hub
for i in $(seq $count); do
	machine "node$i" $(((i - 1) / each + 1)) $((i + 1))
	join=("node$i" network join "$(invite "node$i" 2>/dev/null)" --dir "node$i" "${options[@]}")
	(on "${join[@]}") >/dev/null 2>&1 || must "${join[@]}" # all nodes greet a new one, which can overload a small machine
	run "node$i"
done
for i in $(seq $count); do
	until grep -q 'relays of this node have changed.*circuit' "node$i.log"; do
		[ $SECONDS -lt 900 ] && sleep 1 || { echo "failed: node$i has no relay"; exit 1; }
	done
done
echo "$count nodes have a relay after $SECONDS s"

# together COMMAND... runs it for all shops at once; SHOP stands for the shop's name.
together() {
	local began=$SECONDS jobs=() failed=0
	for i in $(seq "$shops"); do must "shop$i" "${@//SHOP/shop$i}" & jobs+=($!); done
	for job in "${jobs[@]}"; do wait "$job" || failed=$((failed + 1)); done
	echo "$1 in $shops shops at once: $failed failed, $((SECONDS - began)) s"
}
sleep "${SETTLE:-300}" # new nodes greet all others once
head -c 5000000 /dev/urandom >data
for i in $(seq "$shops"); do
	machine "shop$i" 1 $((200 + i))
	must "shop$i" network join "$(invite "shop$i" --merchant 2>/dev/null)"
	must "shop$i" vault create v --kit "kit$i" --no-paper --yes
done
tail -n 20 shop1.out | grep -i -m 2 'operators'
together backup data
together restore latest --target SHOP-restored
for i in $(seq "$shops"); do cmp data "shop$i-restored$work/data" || exit 1; done

[ "$idle" -gt 0 ] || exit 0
sleep "${SETTLE:-300}"
sent >before && sleep "$idle" && sent >after
paste before after | awk -v s="$idle" '{ print ($2 - $1) * 86400 / s / 1e6 }' | sort -n |
	awk '{ all[NR] = $1 } END { printf "an idle node sends %.1f to %.1f MB a day, median %.1f\n", all[1], all[NR], all[int((NR + 1) / 2)] }'
echo "warnings of nodes:"; cat node*.log | grep -Eo '"level":"(WARN|ERROR)","msg":"[^"]*"' | sort | uniq -c
