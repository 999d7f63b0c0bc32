# power.sh ROOT DIR NAME [MOUNT_POINT...] runs a host until its standard input ends, and then kills what is left of it.
# So no host outlives its test. It prints "off" once the host has ended. DIR has the host's changes and its disks.
set -euo pipefail
trap '' PIPE
root=$1 dir=$2 name=$3
shift 3
groups=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET)
group=$groups/holdfast-host-$$
export root dir name groups group

boot() {
	echo $$ >"$group/cgroup.procs"
	mount --bind "$groups" /sys/fs/cgroup
	mount -t tmpfs tmpfs /run
	mount -t overlay overlay -o "lowerdir=$root,upperdir=$dir/upper,workdir=$dir/work" "$dir/root"
	local point disk libraries
	for point in "$@"; do
		disk=$dir/disk${point//\//-}
		[[ -e $disk ]] || { truncate -s 2G "$disk" && mkfs.ext4 -q "$disk"; }
		mkdir -p "$dir/root$point"
		mount -o loop "$disk" "$dir/root$point"
	done
	libraries=$(echo "$root"/usr/lib/*/systemd)
	exec env -i LD_LIBRARY_PATH="$libraries:${libraries%/*}" "$root/usr/bin/systemd-nspawn" --boot --directory "$dir/root" --machine "$name" \
		--register=no --keep-unit --resolv-conf=off --timezone=off --link-journal=no --console=read-only
}
export -f boot

mkdir -p "$group" "$dir"/{upper/etc,work,root}
echo "$name" >"$dir/upper/etc/hostname"
echo "127.0.0.1 localhost $name" >"$dir/upper/etc/hosts"
{
	unshare --mount bash -euc 'boot "$@"' boot "$@" </dev/null >"$dir/console" 2>&1 || true
	echo off
} &

cat >/dev/null
until echo 1 >"$group/cgroup.kill" && grep -q 'populated 0' "$group/cgroup.events" && [[ -z $(jobs -r) ]]; do
	sleep 0.1
done
find "$group" -depth -type d -exec rmdir {} +
