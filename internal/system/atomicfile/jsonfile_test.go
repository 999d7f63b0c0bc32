package atomicfile

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gofrs/flock"
)

type counts struct{ A, B int }

func increment(c *counts) { c.A++ }

func newFile(t *testing.T) JSONFile {
	return JSONFile{Path: filepath.Join(t.TempDir(), "counts.json"), Limit: 30, LockWait: time.Minute}
}

func TestConcurrentUpdatesAllCount(t *testing.T) {
	f := newFile(t)
	var all sync.WaitGroup
	for range 5 {
		all.Go(func() {
			if _, err := UpdateJSON(t.Context(), f, increment); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if stored, err := os.ReadFile(f.Path); string(stored) != `{"A":5,"B":0}` {
		t.Errorf("stored %s, %v", stored, err)
	}
}

func TestADamagedRecordBeginsAnew(t *testing.T) {
	for _, text := range []string{"", `{"A":7,"B":"x"}`, `{"A":7}` + strings.Repeat(" ", 30)} {
		for _, policy := range []Damage{ReportDamage, IgnoreDamage} {
			f := newFile(t)
			f.OnDamage = policy
			if err := os.WriteFile(f.Path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			if got, err := LoadJSON[counts](f); got.A != 0 || err == nil {
				t.Errorf("%q loads as %v, %v", text, got, err)
			}
			if _, err := UpdateJSON(t.Context(), f, increment); (err != nil) != (policy == ReportDamage) {
				t.Errorf("%q with policy %d: %v", text, policy, err)
			}
			if got, err := LoadJSON[counts](f); got.A != 1 || err != nil {
				t.Errorf("%q has become %v, %v", text, got, err)
			}
		}
	}
}

func TestNothingIsSavedWithoutTheLock(t *testing.T) {
	f := newFile(t)
	f.LockWait = time.Millisecond
	held := flock.New(f.Path + ".lock")
	if err := held.Lock(); err != nil {
		t.Fatal(err)
	}
	defer held.Close()
	if got, err := UpdateJSON(t.Context(), f, increment); got.A != 1 || err == nil {
		t.Errorf("returned %v, %v", got, err)
	}
	if got, err := LoadJSON[counts](f); got.A != 0 || err != nil {
		t.Errorf("stored %v, %v", got, err)
	}
}
