package accesskeys

import (
	"bytes"
	"os"
	"slices"
	"testing"
	"time"
)

// The vector is that of docs/spec/buckets.md.
func TestFingerprint(t *testing.T) {
	k := Key{ID: "shop", Secret: "first-secret"}
	if got := k.fingerprint(); got != "da9499a6ce60e499515b9724e2ba7333" {
		t.Error(got)
	}
}

func TestOnlyACommandLiftsARemoval(t *testing.T) {
	path := saved(t, byHand)
	removed, err := Remove(t.Context(), path, "shop")
	check(t, err)
	works := func() bool {
		s, err := Load(path)
		check(t, err)
		b, err := LoadBook(bookBeside(path))
		check(t, err)
		working, _ := b.Bind(s)
		_, found := working.ByID(removed.ID)
		return found
	}
	if _, err := Put(t.Context(), path, removed); err != nil || works() {
		t.Fatalf("a start with the removed key has revived it: %v", err)
	}
	check(t, os.WriteFile(path, []byte(byHand), 0o600))
	if works() {
		t.Fatal("an old file has revived the key")
	}
	removed.Rights = []Right{{Actions: Read, Bucket: "only"}}
	if lifted, err := Readd(t.Context(), path, removed); !lifted || !works() {
		t.Fatalf("the removal was not lifted: %v", err)
	}
	s, err := Load(path)
	check(t, err)
	if k, _ := s.ByID(removed.ID); !slices.Equal(k.Rights, removed.Rights) {
		t.Errorf("the key has the rights %v", k.Rights)
	}
}

func TestAGivenKeyReplacesOneWithRevokedIDs(t *testing.T) {
	path := saved(t, byHand)
	check(t, Revoke(t.Context(), path, "shop", time.Now(), derive(t, "13/", time.Now(), time.Hour)))
	if replaced, err := Put(t.Context(), path, Generate("shop")); !replaced {
		t.Error(err)
	}
}

// What is read comes back the same, and whatever it says can be applied.
func FuzzBook(f *testing.F) {
	k := Key{Name: "shop", ID: "shop", Secret: "first-secret"}
	f.Add(k.removal().With(k.records(revokedKind, "2030-01-02T09:30:00Z shops/1 2/", "junk")).With(k.records("later", "a")).Text())
	f.Fuzz(func(t *testing.T, text []byte) {
		b, _ := ParseBook(text)
		again, err := ParseBook(b.Text())
		if err != nil || !bytes.Equal(again.Text(), b.Text()) {
			t.Errorf("%q comes back as %q: %v", b.Text(), again.Text(), err)
		}
		s, err := NewSet(k)
		check(t, err)
		if working, removed := b.At(time.Now()).Bind(s); len(working.All())+len(removed) != 1 {
			t.Errorf("%v work, and %v were removed", working.All(), removed)
		}
	})
}
