package accesskeys

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"holdfast/s3key"
)

func derive(t *testing.T, prefix string, issued time.Time, life time.Duration) string {
	l := s3key.Limits{Bucket: "photos", Prefix: prefix, Rights: s3key.Read, Issued: issued, End: issued.Add(life)}
	k, err := s3key.Derive(s3key.Key{ID: "ID1", Secret: "topsecret"}, l)
	check(t, err)
	return k.ID
}

func TestRevocations(t *testing.T) {
	path, now := saved(t, byHand), time.Now().Truncate(time.Second)
	one := derive(t, "13/", now, time.Hour)
	check(t, Revoke(t.Context(), path, "shop", now.Add(time.Second/2), "photos/12/", one, "photos/A b/", "photos/a b/"))
	check(t, Revoke(t.Context(), path, "ID1", now.Add(-time.Hour), "photos/12/")) // the clock has gone back
	check(t, Add(t.Context(), path, Generate("other")))
	_, err := Change(t.Context(), path, "shop", func(k *Key) { k.Rights, k.CreateBuckets = []Right{{Actions: All}}, false }) // it must revive none
	check(t, err)
	s, err := Load(path)
	check(t, err)
	for id, want := range map[string]error{
		one:                                                  ErrRevoked,
		derive(t, "13/", now, 2*time.Hour):                   nil,
		derive(t, "12/", now, time.Hour):                     ErrRevoked,
		derive(t, "A b/", now, time.Hour):                    ErrRevoked,
		derive(t, "120/", now, time.Hour):                    nil,
		derive(t, "12/a/", now.Add(-time.Minute), time.Hour): ErrRevoked,
		derive(t, "12/", now.Add(time.Second), time.Hour):    nil,
		derive(t, "12/", now.Add(time.Hour), time.Hour):      ErrEarly,
		derive(t, "14/", now.Add(-time.Hour), time.Hour):     ErrEnded,
	} {
		if k, err := s.Signer(id, now); k == nil || k.Name != "shop" || !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", id, err, want)
		}
	}
	for _, target := range []string{"photos/12", "photos/", "ID1", one + "=", strings.Replace(one, "ID1", "ID2", 1)} {
		if err := Revoke(t.Context(), path, "shop", now, target); !errors.Is(err, s3key.ErrInvalid) {
			t.Errorf("%s: %v", target, err)
		}
	}
	if _, stored := s.ByID(derive(t, "14/", now, time.Hour)); stored {
		t.Error("a derived key passes for a stored one, and so for a pinning token")
	}
	_, err = Remove(t.Context(), path, "shop")
	check(t, err)
	check(t, Add(t.Context(), path, Generate("shop")))
	s, err = Load(path)
	check(t, err)
	if k, _ := s.Signer(derive(t, "14/", now, time.Hour), now); k != nil {
		t.Error("a derived key outlives its parent")
	}
}

func TestEndedRevocationsGoAway(t *testing.T) {
	path, now := saved(t, byHand), time.Date(2030, 1, 2, 9, 30, 0, 0, time.UTC)
	const prefix = "2030-01-02T09:30:00Z photos/12/"
	one := derive(t, "13/", now, time.Hour)
	check(t, Revoke(t.Context(), path, "shop", now, "photos/12/", one))
	for _, step := range []struct {
		after time.Duration
		left  []string
	}{{24 * time.Hour, []string{prefix, one}}, {s3key.MaxLife, []string{prefix}}, {s3key.MaxLife + 25*time.Hour, nil}} {
		check(t, Revoke(t.Context(), path, "shop", now.Add(step.after)))
		s, err := Load(path)
		check(t, err)
		if got := s.All()[0].Revocations(); !slices.Equal(got, step.left) {
			t.Errorf("after %v: %q", step.after, got)
		}
	}
}

func TestAFullFileRefusesRevocations(t *testing.T) {
	path := saved(t, byHand)
	var many []string
	for i := range 30000 {
		many = append(many, fmt.Sprintf("photos/%d/", 100000+i))
	}
	if err := Revoke(t.Context(), path, "shop", time.Now(), many...); !errors.Is(err, ErrFull) {
		t.Error(err)
	}
	if left, _ := os.ReadFile(path); string(left) != byHand {
		t.Error("the file was changed")
	}
	check(t, Revoke(t.Context(), path, "shop", time.Now(), many[:25000]...))
}

func TestAChangeFollowsALinkButNotADanglingOne(t *testing.T) {
	shared, link := saved(t, byHand), filepath.Join(t.TempDir(), "link.toml")
	if err := os.Symlink(shared, link); err != nil {
		t.Skip(err)
	}
	check(t, Revoke(t.Context(), link, "shop", time.Now(), "photos/12/"))
	if text, _ := os.ReadFile(shared); !strings.Contains(string(text), "photos/12/") {
		t.Errorf("the shared file has %s", text)
	}
	check(t, os.Remove(shared))
	if err := Add(t.Context(), link, Generate("new")); !errors.Is(err, ErrDangling) {
		t.Error(err)
	}
	if target, err := os.Readlink(link); target != shared {
		t.Errorf("the link was replaced: %v", err)
	}
}
