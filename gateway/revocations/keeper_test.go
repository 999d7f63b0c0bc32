package revocations

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"holdfast/bucket/accesskeys"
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

func TestAReaderObeysTheTableAndKeepsOnlyItsOwnRecords(t *testing.T) {
	writer, reader, vault := newMachine(t), newMachine(t), newMemory()
	reader.keeper.OnlyOwn = true
	shared := accesskeys.Generate("shared")
	till := accesskeys.Generate("till")
	own := accesskeys.Generate("till")
	own.ID = till.ID
	for _, k := range []accesskeys.Key{shared, own} {
		check(t, accesskeys.Add(t.Context(), reader.file, k))
	}
	for _, k := range []accesskeys.Key{shared, till} {
		check(t, accesskeys.Add(t.Context(), writer.file, k))
		_, err := accesskeys.Remove(t.Context(), writer.file, k.Name)
		check(t, err)
	}
	check(t, writer.keeper.Save(t.Context()))
	check(t, writer.keeper.Share(t.Context(), vault))
	check(t, reader.keeper.Look(t.Context(), vault))
	check(t, reader.keeper.Save(t.Context()))
	if working := reader.working().All(); len(working) != 1 || working[0].Secret != own.Secret {
		t.Errorf("%d keys work, want only the one whose secret the writer lacks", len(working))
	}
	kept, err := accesskeys.LoadBook(reader.keeper.file)
	check(t, err)
	if records := kept.Records(); len(records) != 1 || !strings.HasPrefix(records[0], shared.ID) {
		t.Errorf("the reader's file has %q", records)
	}
}
