#!/usr/bin/env bash
# Makes ten snapshots with the real restic: make.sh REPOSITORY VERSION LINES
# It works in the current folder. LINES is the length of the largest file. Needs GNU tools.
# repository.tar.zst holds v1 (restic 0.14.0) and v2 (restic 0.18.1), made in /tmp/fixture with 100 lines.
set -euo pipefail
export RESTIC_REPOSITORY=$PWD/$1 RESTIC_PASSWORD=secret TZ=UTC
day=10
backup() { restic -q --no-cache backup --time "2021-03-$((++day)) 12:00:00" --host "$@"; }

restic -q --no-cache init --repository-version "$2"
rm -rf shop
mkdir -p shop/{photos,odd,empty}
seq "$3" >shop/photos/large
echo one >shop/orders
backup till "$PWD/shop"
backup till "$PWD/shop" --tag nightly,same
echo two >>shop/orders
backup till "$PWD/shop" --tag nightly
for name in 'a"b' 'a\b' $'line\nbreak' $'caf\xe9' 'café' ' ' -n $'\e[31m'; do echo odd >"shop/odd/$name"; done
: >shop/odd/nothing
backup till "$PWD/shop"
ln shop/orders shop/odd/hard
ln -s ../orders shop/odd/soft
ln -s $'caf\xe9' shop/odd/raw
mkfifo shop/odd/pipe
backup till "$PWD/shop"
if [[ $(id -u) == 0 ]]; then chown 4321:4322 shop/orders; fi
chmod 4750 shop/orders
chmod 3775 shop/empty
touch -d '2001-02-03 04:05:06.123456789' shop/orders
python3 -c 'import os; os.setxattr("shop/orders", "user.z", b"\0\xff"); os.setxattr("shop/orders", "user.a", b"")' || true
backup till "$PWD/shop" --tag all
backup web shop/odd
cd shop
backup web .
cd ..
echo 'select 1' | backup db --stdin --stdin-filename shop.sql
mv shop/photos shop/moved
day=9 # made last, and the oldest
backup till "$PWD/shop/moved" "$PWD/shop/orders"
