#!/bin/sh
# Joins the network once, and then runs the node. With arguments, runs that command of holdfast instead, such as serve s3.
# HOLDFAST_S3_KEYS names the secret that has a gateway's access keys.
set -eu

# The invitation is a secret: it goes to standard input, and no program finds it in its environment.
invitation=${HOLDFAST_INVITATION:-}
unset HOLDFAST_INVITATION

refuse() {
	printf 'error: %s\nhint: %s\n' "$1" "$2" >&2
	exit 64
}

# The vault's file of access keys becomes a link, so the volume holds no copy, and every command sees the keys that the gateway uses.
link_keys() {
	case $HOLDFAST_S3_KEYS in /*) ;; *) HOLDFAST_S3_KEYS=$PWD/$HOLDFAST_S3_KEYS ;; esac
	[ -f "$HOLDFAST_S3_KEYS" ] && [ -r "$HOLDFAST_S3_KEYS" ] || refuse "the access keys in $HOLDFAST_S3_KEYS cannot be read" \
		"mount the secret there, and give it to user $(id -u)"
	set -- "$HOLDFAST_HOME"/vaults/*/profile
	[ -e "$1" ] || refuse "no vault is in $HOLDFAST_HOME" \
		"run this container once with: vault join --phrase-file - --rights gateway; if it has joined before, mount its volume"
	[ $# -eq 1 ] || refuse "$# vaults are in $HOLDFAST_HOME, and the access keys are for one" "give each gateway a volume of its own"
	keys=${1%/*}/s3-keys.toml
	[ -L "$keys" ] || [ ! -e "$keys" ] || refuse "$keys already has access keys" "move those that you need into the secret, and remove that file"
	ln -sf "$HOLDFAST_S3_KEYS" "$keys"
}

if [ -n "${HOLDFAST_S3_KEYS:-}" ] && [ "${1:-} ${2:-}" = "serve s3" ]; then
	link_keys
fi
[ $# -eq 0 ] || exec holdfast "$@"

if [ ! -e "$HOLDFAST_NODE/node.toml" ]; then
	[ -n "$invitation" ] || refuse "no node is in $HOLDFAST_NODE, and HOLDFAST_INVITATION is not set" \
		"set it to the line that a participant has sent you; if this node has joined before, mount its volume"
	[ -n "${HOLDFAST_OFFER:-}" ] || refuse "HOLDFAST_OFFER is not set" "set it to the disk space to offer, such as 500GB"
	printf '%s\n' "$invitation" | holdfast network join - --offer "$HOLDFAST_OFFER" --no-service \
		${HOLDFAST_LISTEN:+--listen "$HOLDFAST_LISTEN"} ${HOLDFAST_ANNOUNCE:+--announce "$HOLDFAST_ANNOUNCE"}
fi
exec holdfast node run
