package mounts

import "testing"

func TestOnlyAnUnlistedMountAtTheHomeComesWithLogin(t *testing.T) {
	mounts := parseTable(`1 0 8:1 / / rw - ext4 /dev/root rw
2 1 0:40 / /home/anna rw - ecryptfs /home/.ecryptfs/anna rw
3 1 8:2 / /home/ben rw - ext4 /dev/sda2 rw
4 1 0:41 / /home/cleo rw - nfs4 nas:/cleo rw
5 1 0:42 / /home/dan rw - zfs tank/dan rw
6 1 253:0 / /home/eve rw - btrfs /dev/mapper/home-eve rw
`)
	for home, want := range map[string]bool{
		"/home/anna": true, "/home/eve": true, "/home/ben": false, "/home/cleo": false, "/home/dan": false, "/home/fay": false, "/": false,
	} {
		if got := mounts.holding(home).comesWithLogin(home, []string{"/home/ben"}); got != want {
			t.Errorf("%s: %t", home, got)
		}
	}
}
