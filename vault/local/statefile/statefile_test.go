package statefile

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"holdfast/bucket/accesskeys"
)

func TestEveryKindLoadsWhatItSaves(t *testing.T) {
	dir := t.TempDir() // shared, so two kinds of one name fail
	for k := Heads; int(k) < len(table()); k++ {
		f := k.In(dir)
		if data, found, err := f.Load(); data != nil || found || err != nil {
			t.Errorf("%s, missing: %q, %v, %v", f.Path, data, found, err)
		}
		for _, want := range [][]byte{[]byte("state"), {}} {
			if err := f.Save(want); err != nil {
				t.Fatal(err)
			}
			if data, found, err := f.Load(); !bytes.Equal(data, want) || !found || err != nil {
				t.Errorf("%s with %q: %q, %v, %v", f.Path, want, data, found, err)
			}
		}
		if info, err := os.Stat(f.Path); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", f.Path, info, err)
		}
	}
}

// A file that cannot be read must not pass for a missing one: callers would begin anew in silence.
func TestUnreadableFileIsFound(t *testing.T) {
	f := Limited.In(t.TempDir())
	for _, size := range []int{f.Limit, f.Limit + 1} {
		if err := f.Save(make([]byte, size)); err != nil {
			t.Fatal(err)
		}
		if _, found, err := f.Load(); !found || (err != nil) != (size > f.Limit) {
			t.Errorf("%d bytes: %v, %v", size, found, err)
		}
	}
	if _, found, err := Heads.At(t.TempDir()).Load(); !found || err == nil {
		t.Errorf("a folder: %v, %v", found, err)
	}
}

func TestDocsHaveTheTable(t *testing.T) {
	page, err := os.ReadFile("../../../docs/spec/durability.md")
	if err != nil {
		t.Fatal(err)
	}
	var want strings.Builder
	for _, r := range table()[Heads:] {
		limit := fmt.Sprintf("%d bytes", r.limit)
		if r.limit%mib == 0 {
			limit = fmt.Sprintf("%d MiB", r.limit/mib)
		}
		fmt.Fprintf(&want, "| `%s` | %s | %s |\n", r.name, limit, r.loss)
	}
	if !strings.Contains(strings.ReplaceAll(string(page), "\r", ""), "|---|\n"+want.String()+"\n") {
		t.Errorf("the page lacks this table:\n%s", &want)
	}
}

// Package accesskeys stands on a lower floor, and so names its file itself.
func TestRevokedKeysAreTheBookOfAccessKeys(t *testing.T) {
	path, limit := RevokedKeys.In("vault").Path, table()[RevokedKeys].limit
	if path != accesskeys.BookFile("vault") || limit != accesskeys.MaxBook {
		t.Errorf("the table has %s with %d bytes", path, limit)
	}
}
