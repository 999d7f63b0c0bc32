# build.sh DIR PACKAGES makes DIR/root and DIR/key, unless they are there. The root has this machine's release of
# Debian, because its systemd-nspawn also runs outside of it.
set -euo pipefail
mkdir -p "$1"
cd "$1"
exec 9>lock
flock 9
[[ ! -e complete ]] || exit 0
rm -rf root key key.pub
release=$(. /etc/os-release && echo "$VERSION_CODENAME")
unshare --mount debootstrap --variant=minbase --include="$2" "$release" root | tail -n 5

ssh-keygen -q -t ed25519 -N '' -C hosts -f key
install -m 644 key.pub root/etc/ssh/keys
echo 'AuthorizedKeysFile /etc/ssh/keys' >root/etc/ssh/sshd_config.d/keys.conf

# Each host makes its own ID. It has no name server, and none of Debian's timers.
: >root/etc/machine-id
: >root/etc/resolv.conf
rm -f root/var/lib/dbus/machine-id root/var/cache/apt/archives/*.deb root/etc/systemd/system/timers.target.wants/*
touch complete
