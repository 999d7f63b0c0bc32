package accesskeys

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"
)

const byHand = "[[key]]\nname = 'shop'\nid = 'ID1'\nsecret = 'topsecret'\nallow = ['read:photos']\n"

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func saved(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "keys.toml")
	check(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestAddAndRemove(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "keys.toml")
	k := keyWith(t, "caisse-é", `all:photos/C:\new "1"/`, "list")
	k.Secret, k.CreateBuckets = `a"b\temp/+= c`, true
	check(t, Add(t.Context(), path, k))
	if err := Add(t.Context(), path, Generate(k.Name)); !errors.Is(err, ErrExists) {
		t.Errorf("a second key of that name: %v", err)
	}
	if info, err := os.Stat(path); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	if removed, err := Remove(t.Context(), path, k.ID); err != nil || !reflect.DeepEqual(removed, k) {
		t.Errorf("%+v, %v", removed, err)
	}
	if _, err := Remove(t.Context(), path, k.Name); !errors.Is(err, ErrNotFound) {
		t.Errorf("removed twice: %v", err)
	}
}

func TestWritersLoseNoKey(t *testing.T) {
	path := saved(t, "")
	var writers sync.WaitGroup
	for i := range 6 {
		writers.Go(func() {
			if err := Add(t.Context(), path, Generate(fmt.Sprint("key", i))); err != nil {
				t.Error(err)
			}
		})
	}
	writers.Wait()
	if s, err := Load(path); err != nil || len(s.All()) != 6 {
		t.Errorf("%v, %v", s, err)
	}
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	crlf := strings.ReplaceAll(byHand, "\n", "\r\n")
	for _, text := range []string{"\ufeff" + crlf, "\xff\xfe" + strings.Join(strings.Split(crlf, ""), "\x00") + "\x00", strings.TrimSpace(byHand)} {
		s, err := Load(saved(t, text))
		check(t, err)
		if secret, _ := s.Secret("ID1"); secret != "topsecret" {
			t.Errorf("%q: secret %q", text, secret)
		}
	}
	for _, c := range []struct{ from, to, want string }{
		{"'topsecret'", "topsecret", "line 4"}, {"allow", "alow", "alow"}, {"read:", "raed:", "raed"}, {"['read:photos']", "1", "line 5"},
	} {
		text := strings.Replace(byHand, c.from, c.to, 1)
		path := saved(t, text)
		err := Add(t.Context(), path, Generate("till"))
		if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), path) || strings.Contains(err.Error(), "topsecret") {
			t.Errorf("%s: %v", c.to, err)
		}
		if left, _ := os.ReadFile(path); string(left) != text {
			t.Errorf("%s: the file was replaced", c.to)
		}
	}
}

func TestWatcherFollowsTheFile(t *testing.T) {
	path := saved(t, byHand)
	check(t, os.Chtimes(path, time.Time{}, time.Unix(1e9, 0)))
	var reports []error
	w, err := Watch(path, func(err error) { reports = append(reports, err) })
	check(t, err)
	expect := func(step, secret string, reported int) {
		t.Helper()
		for range 2 {
			if got, _ := w.Current().Secret("ID1"); got != secret || len(reports) != reported {
				t.Fatalf("%s: secret %q, reports %v", step, got, reports)
			}
		}
	}
	expect("start", "topsecret", 0)
	for _, secret := range []string{"newsecret", "oldsecret"} {
		check(t, os.WriteFile(path, []byte(strings.Replace(byHand, "topsecret", secret, 1)), 0o600))
		expect("edited in place", secret, 0)
	}
	check(t, os.WriteFile(path, []byte(byHand+"oops"), 0o600))
	expect("broken", "", 1)
	if _, err := Watch(path, nil); err == nil {
		t.Error("began with a broken file")
	}
	check(t, os.Remove(path))
	expect("deleted", "", 1)
	check(t, Add(t.Context(), path, Key{Name: "shop", ID: "ID1", Secret: "topsecret"}))
	expect("added", "topsecret", 1)
	_, err = Remove(t.Context(), path, "shop")
	check(t, err)
	expect("removed", "", 1)
	if runtime.GOOS != "windows" {
		check(t, os.Chmod(path, 0o644))
		if expect("exposed", "", 2); !errors.Is(reports[1], ErrExposed) {
			t.Error(reports[1])
		}
	}
}
