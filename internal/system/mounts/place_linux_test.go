package mounts

import (
	"slices"
	"testing"
)

func TestAContainersPathsOnItsHost(t *testing.T) {
	host := View{parseTable("1 1 8:1 / / rw - ext4 /dev/a rw\n2 1 8:2 / /srv rw - ext4 /dev/b rw\n3 1 8:2 /shop /www rw - ext4 /dev/b rw\n")}
	container := View{parseTable("7 6 0:50 / / rw - overlay overlay rw\n8 7 8:2 /shop/data//deleted /data rw - ext4 /dev/b rw\n")}
	for path, want := range map[string][]string{
		"/data/till.db": {"/srv/shop/data/till.db", "/www/data/till.db"},
		"/srv/till.db":  nil,
	} {
		if got := container.PathsIn(host, path); !slices.Equal(got, want) {
			t.Errorf("%s is at %q, want %q", path, got, want)
		}
	}
}
