//go:build slow

package offsite_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite"
	"holdfast/offsite/firstupload"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
)

// unfinished reports whether a reader finds the first upload unfinished. Opens is false while the copy shows no vault.
func (s *shop) unfinished() (is, opens bool) {
	c, _, err := download.Open(s.t.Context(), download.Config{Store: s.bucket, Dir: s.t.TempDir(), Key: offline.Config{Entropy: s.Kit.Entropy}, Warn: s.t.Logf})
	if errors.Is(err, offline.ErrNoVault) {
		return false, false
	}
	must(s.t, err)
	defer c.Close()
	return len(c.Unfinished().Awaited) > 0, true
}

// runWithPuts ends a run after so many uploads.
func (s *shop) runWithPuts(puts int) error {
	var mu sync.Mutex
	s.bucket.Before = func(r remotetest.Request, _ string) error {
		mu.Lock()
		defer mu.Unlock()
		if r != remotetest.Put {
			return nil
		}
		puts--
		if puts < 0 {
			return context.Canceled
		}
		return nil
	}
	defer func() { s.bucket.Before = nil }()
	_, err := offsite.Run(s.t.Context(), s.config, s.id, offsite.RunOptions{})
	return err
}

func (s *shop) versionsOfNote() (all []remote.Version) {
	for _, v := range s.versions(layout.Probes) {
		if v.Name == firstupload.Name(s.config.Profile.Vault) {
			all = append(all, v)
		}
	}
	return all
}

// Wherever a first upload ends, a reader finds either each device's newest snapshot or the note.
func TestAFirstUploadNeverPassesForComplete(t *testing.T) {
	s, dir := newShop(t), t.TempDir()
	s.backup(s.Merchant, dir, 1000)
	newest := []ident.CID{s.backup(s.job, t.TempDir(), 1000), s.backup(s.Merchant, dir, 2000)}
	hasNewest := func() bool {
		found := 0
		for _, v := range s.versions(layout.Ledgers) {
			if strings.HasSuffix(v.Name, newest[0].Hex()) || strings.HasSuffix(v.Name, newest[1].Hex()) {
				found++
			}
		}
		return found == len(newest)
	}
	cuts := 0
	for ; s.runWithPuts(1) != nil; cuts++ {
		if cuts > 200 {
			t.Fatal("the upload makes no progress")
		}
		if is, opens := s.unfinished(); opens && is == hasNewest() {
			t.Fatalf("after %d uploads, unfinished is %t", cuts, is)
		}
		if n := len(s.versionsOfNote()); !hasNewest() && n != 1 {
			t.Fatalf("after %d uploads, the note has %d versions", cuts, n)
		}
	}
	if is, _ := s.unfinished(); is || cuts < 10 {
		t.Fatalf("after %d cuts, unfinished is %t", cuts, is)
	}
}

func TestTheNoteOutlastsAnIntruderButNotItsUpload(t *testing.T) {
	s, dir := newShop(t), t.TempDir()
	vault := s.config.Profile.Vault
	s.backup(s.job, dir, 1000)
	if s.runWithPuts(4) == nil {
		t.Fatal("the run was not cut short")
	}
	if err := s.bucket.Delete(t.Context(), s.versionsOfNote()[0]); !errors.Is(err, remote.ErrLocked) {
		t.Fatalf("the deletion of the note: %v", err)
	}
	stranger := firstupload.Signer{Vault: vault, Device: ident.NewPrivateKey([ident.SeedSize]byte{1}), Grant: s.config.Profile.Grant}
	forged, err := stranger.Sign(nil)
	must(t, err)
	for range 40 {
		s.clock.Jump(time.Second)
		for _, name := range []string{firstupload.Name(vault), firstupload.SpareName(vault)} {
			_, err = s.bucket.Put(t.Context(), name, forged, time.Time{})
			must(t, err)
		}
	}
	if is, _ := s.unfinished(); !is {
		t.Fatal("forged notes hide the real one")
	}
	s.clock.Jump(time.Second)
	s.run(s.id)
	versions := len(s.versionsOfNote())
	s.backup(s.job, dir, 1000)
	s.run(s.id)
	note, err := firstupload.Read(t.Context(), s.bucket, vault, time.Time{})
	must(t, err)
	if len(note.Entries) > 0 || len(s.versionsOfNote()) != versions {
		t.Fatalf("after the upload, the note names %d entries, and has %d versions in place of %d", len(note.Entries), len(s.versionsOfNote()), versions)
	}
}
