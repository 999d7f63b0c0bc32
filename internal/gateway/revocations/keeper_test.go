package revocations

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"holdfast/internal/accesskeys"
	"holdfast/s3key"
)

func TestTheTableGetsRevocationsOfTheKeyFileAndNoSecret(t *testing.T) {
	m, vault, now := newMachine(t), newMemory(), time.Now()
	limits := s3key.Limits{Bucket: "shops", Prefix: "1/", Rights: s3key.Read, End: now.Add(time.Hour)}
	derived, err := s3key.Derive(s3key.Key{ID: "shop", Secret: "first-secret"}, limits)
	check(t, err)
	byHand := "[[key]]\nname = 'shop'\nid = 'shop'\nsecret = 'first-secret'\nrevoked = ['" + derived.ID + "']\n"
	check(t, os.WriteFile(m.file, []byte(byHand), 0o600))
	check(t, m.keeper.Save(t.Context()))
	check(t, m.keeper.Share(t.Context(), vault))
	stored, err := Read(t.Context(), vault)
	check(t, err)
	if text := string(stored.Text()); !strings.Contains(text, derived.ID) || strings.Contains(text, "first-secret") {
		t.Fatalf("the table has %q", text)
	}

	later := accesskeys.NewBook("till " + strings.Repeat("0", 32) + " removed TAG")
	check(t, Write(t.Context(), vault, stored.With(later), now.Add(26*time.Hour)))
	stored, err = Read(t.Context(), vault)
	check(t, err)
	if string(stored.Text()) != string(later.Text()) {
		t.Errorf("a day after the derived key's end, the table has %q", stored.Text())
	}
}

func TestADamagedBookRefusesAllKeysUntilItIsRemoved(t *testing.T) {
	m := newMachine(t)
	for _, name := range []string{"shop", "till"} {
		check(t, accesskeys.Add(t.Context(), m.file, accesskeys.Generate(name)))
	}
	_, err := accesskeys.Remove(t.Context(), m.file, "till")
	check(t, err)
	check(t, m.keeper.Save(t.Context()))
	check(t, os.WriteFile(m.keeper.file, []byte("garbage"), 0o600))
	if err := m.keeper.Save(t.Context()); !errors.Is(err, accesskeys.ErrBook) || len(m.working().All()) > 0 {
		t.Errorf("%d keys work: %v", len(m.working().All()), err)
	}
	if _, err := NewKeeper(m.keeper.file, time.Now); !errors.Is(err, accesskeys.ErrBook) {
		t.Errorf("a start: %v", err)
	}
	check(t, os.Remove(m.keeper.file))
	check(t, m.keeper.Save(t.Context()))
	again, err := accesskeys.LoadBook(m.keeper.file)
	if err != nil || again.IsEmpty() || len(m.working().All()) != 1 {
		t.Errorf("%d keys work, and the file has %q: %v", len(m.working().All()), again.Text(), err)
	}
}
