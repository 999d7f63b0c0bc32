//go:build slow

package destination

import (
	"errors"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/remote"
	"holdfast/vault/local"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func address(t *testing.T, text string) remote.Address {
	a, err := remote.ParseAddress(text)
	must(t, err)
	return a
}

func bookOf(h local.Home, vault string) Book {
	return Open(h, local.Profile{Name: "shop", Vault: ident.SumDagCBOR([]byte(vault))})
}

func TestTroubles(t *testing.T) {
	run := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	bucket := Record{Settings: Settings{Address: address(t, "s3:host/bucket"), Locked: true}, Copy: Copy{Complete: run, LockedUntil: run.Add(Promise)}}
	disk := Record{Settings: Settings{Address: address(t, "disk")}, Copy: Copy{Complete: run}}
	failed := func(r Record, c Cause) Record { r.Failure = Failure{Cause: c, Since: run}; return r }
	harmed, unfinished := bucket, Record{Settings: Settings{Address: disk.Address, Added: run}}
	harmed.Harm.Foreign = 1
	for i, c := range []struct {
		r    Record
		days time.Duration
		want []Trouble
	}{
		{bucket, 8, nil},
		{bucket, 11, []Trouble{Overdue}},
		{bucket, 31, []Trouble{LockRunsOut, Overdue}},
		{harmed, 0, []Trouble{Harmed}},
		{failed(bucket, Refused), 0, []Trouble{KeyRefused}},
		{failed(bucket, Gone), 0, []Trouble{Failing}},
		{failed(bucket, Away), 1, nil},
		{failed(bucket, Away), 3, []Trouble{Failing}},
		{failed(disk, Away), 15, nil},
		{failed(disk, Away), 18, []Trouble{Overdue}},
		{failed(disk, OtherCause), 0, []Trouble{Failing}},
		{unfinished, 1, nil},
		{unfinished, 18, []Trouble{Overdue}},
	} {
		if got := c.r.Troubles(run.Add(c.days * Day)); !slices.Equal(got, c.want) {
			t.Errorf("case %d: %v, want %v", i, got, c.want)
		}
	}
}

func TestCopyOfAFormerVaultDoesNotCount(t *testing.T) {
	h := local.Home{Dir: t.TempDir()}
	old := bookOf(h, "old")
	r := Record{Settings: Settings{ID: "a", Address: address(t, "disk")}, Copy: Copy{Vault: old.vault, Complete: time.Now(), Objects: 1}}
	must(t, old.Save(r))
	moved, err := bookOf(h, "new").Load("a")
	if must(t, err); moved.IsComplete() || moved.Former.Vault != old.vault || moved.Address != r.Address {
		t.Errorf("%+v", moved)
	}
}

func TestDamagedRecordHidesNoOther(t *testing.T) {
	b := bookOf(local.Home{Dir: t.TempDir()}, "vault")
	must(t, b.Save(Record{Settings: Settings{ID: "a", Address: address(t, "disk")}}))
	must(t, os.WriteFile(b.path("b", recordSuffix), []byte("{"), 0o600))
	if all, err := b.List(); len(all) != 1 || err == nil {
		t.Errorf("%v, %v", all, err)
	}
}

func TestKeyIsOnlyInItsPrivateFile(t *testing.T) {
	b := bookOf(local.Home{Dir: t.TempDir()}, "vault")
	r, key := Record{Settings: Settings{ID: "a", Address: address(t, "s3:host/bucket")}}, remote.Credentials{AccessKey: "id", SecretKey: "s3cr3t"}
	must(t, errors.Join(b.SaveCredentials("a", key), b.Save(r)))
	got, err := b.Credentials(r)
	info, noFile := os.Stat(b.KeyFile("a"))
	record, noRecord := os.ReadFile(b.path("a", recordSuffix))
	must(t, errors.Join(err, noFile, noRecord))
	if got != key || strings.Contains(string(record), key.SecretKey) || info.Mode().Perm() != 0o600 && runtime.GOOS != "windows" {
		t.Errorf("mode %v, record %s", info.Mode(), record)
	}
	must(t, b.Remove("a"))
	if _, err := b.Credentials(r); !errors.Is(err, remote.ErrNoCredentials) {
		t.Errorf("after the removal: %v", err)
	}
}
