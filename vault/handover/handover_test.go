package handover

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"holdfast/vault/local/statefile"
)

func backup(id, host string, at int64, paths ...string) Backup {
	b := Backup{Original: id, Host: host, Time: at}
	for _, p := range paths {
		b.Paths = append(b.Paths, []byte(filepath.FromSlash(p)))
	}
	return b
}

func TestWhichBackupAPathContinues(t *testing.T) {
	r := Record{Backups: []Backup{
		backup("stale", "till", 1, "/srv/shop"), backup("till", "till", 2, "/srv/shop", "/etc/shop.d"),
		backup("web", "web", 3, "/srv/shop"), backup("twins", "web", 4, "/a/data", "/b/data"),
	}}
	for _, c := range []struct{ host, paths, want string }{
		{"till", "/srv/shop", "till"}, {"new", "/srv/shop", "web"},
		{"till", "/srv", "till"}, {"till", "/srv/shop/orders", "till"}, {"web", "/etc/shop.d", "till"},
		{"till", "/mnt/shop", "till"}, {"till", "/mnt/shop /srv/shop", ""}, {"till", "/mnt/shop /opt/shop", ""},
		{"till", "/srv/shopping", ""}, {"web", "/c/data", ""},
	} {
		all := strings.Fields(filepath.FromSlash(c.paths))
		if got, found := r.Before(Next{Host: c.host, Path: all[0], All: all}); got.Original != c.want || found != (c.want != "") {
			t.Errorf("%s on %s continues %q, want %q", c.paths, c.host, got.Original, c.want)
		}
	}
}

func TestADamagedRecordIsNotTakenForNone(t *testing.T) {
	dir, want := t.TempDir(), []Backup{backup("a", "till", 1, "/srv/\xff")}
	if r, err := Load(dir); err != nil || len(r.Backups) > 0 {
		t.Fatal(r, err)
	}
	if err := Save(dir, want, time.UnixMilli(5)); err != nil {
		t.Fatal(err)
	}
	if r, err := Load(dir); err != nil || !reflect.DeepEqual(r, Record{Time: 5, Backups: want}) {
		t.Fatal(r, err)
	}
	if err := os.Truncate(statefile.Handover.In(dir).Path, 9); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(dir); err == nil {
		t.Fatal("half a record was read")
	}
}
