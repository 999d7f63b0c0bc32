package member_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/ledgertest"
	"holdfast/ledger/member"
)

// A second link to a key's file stands for the blocks that the file had when it was made.
func TestRetiredKeyLeavesNoCopy(t *testing.T) {
	t.Parallel()
	c := newCourt(t)
	next, cert := ledger.KeyNonce(c.vault.Charter.CID()), must(ledger.VerifyNodeCertificate(c.vault.Members[0].Certificate))
	ask := func(from string) ident.PublicKey {
		return must(ledger.VerifyMemberKey(must(c.stores[0].Key(c.id(), next, from)), cert, c.id(), next)).Vote
	}
	key := ask("a stranger")
	path, blocks := filepath.Join(c.dirs[0], "keys", fmt.Sprintf("%x", key[:])), filepath.Join(t.TempDir(), "blocks")
	must(0, os.Link(path, blocks))
	c.wait(2 * member.PendingKey)
	c.succeed(c.vault.Next(func(ch *ledger.Charter) {
		for i := range ch.Members {
			ch.Members[i] = c.fresh(i)
		}
		ch.Members[0].Vote = ask("the owner")
	}), false, 0, 1, 2, 3)
	c.succeed(c.renewal(0, 1, 2, 3), false, 0, 1, 2, 3)
	nonce := [16]byte{1}
	var answers []ident.Signed
	for _, s := range c.stores {
		answers = append(answers, must(s.Heads(c.id(), nonce)))
	}
	must(0, c.stores[0].DropKeys(c.id(), nonce, answers))
	if left := bytes.Trim(must(os.ReadFile(blocks)), "\x00"); len(left) > 0 {
		t.Errorf("%d bytes of the retired key's file are on the disk", len(left))
	}
	if left := must(filepath.Glob(path + "*")); len(left) > 0 {
		t.Errorf("files are left: %v", left)
	}
}

func TestChangedTermsOfAKeyOutlastARestart(t *testing.T) {
	t.Parallel()
	v, now := ledgertest.NewVault("keys", 1), ledgertest.Start()
	cfg := config(t.TempDir(), v, 0)
	cfg.Now = func() time.Time { return now }
	s := open(t, cfg)
	keys := filepath.Join(cfg.Dir, "keys", strings.Repeat("?", 64))
	must(s.Key(v.ID(), [16]byte{1}, "owner"))
	path := must(filepath.Glob(keys))[0]
	first := must(os.Stat(path))
	now = now.Add(ledger.WordLife)
	must(s.Key(v.ID(), [16]byte{1}, "owner"))
	must(s.Accept(v.Signed))
	if !os.SameFile(first, must(os.Stat(path))) {
		t.Error("the key's file was replaced")
	}
	must(0, s.Close())

	now = now.Add(ledger.WordLife)
	s = open(t, cfg)
	must(0, s.SweepKeys())
	if n := len(must(filepath.Glob(keys))); n != 1 || s.PendingKeys() != 0 {
		t.Errorf("%d keys, %d within the limit; want one outside it", n, s.PendingKeys())
	}
	must(0, s.Close())

	must(0, os.WriteFile(path+".terms", []byte("damaged"), 0o600))
	if n := open(t, cfg).PendingKeys(); n != 1 {
		t.Errorf("%d keys with their first terms, want 1", n)
	}
}

// An earlier version ignores the terms, and writes newer ones into the key's file.
func TestStaleTermsTakeNothingFromAKey(t *testing.T) {
	t.Parallel()
	v, now := ledgertest.NewVault("keys", 1), ledgertest.Start()
	cfg := config(t.TempDir(), v, 0)
	cfg.Now = func() time.Time { return now }
	s := open(t, cfg)
	keys := filepath.Join(cfg.Dir, "keys", strings.Repeat("?", 64))
	must(s.Key(v.ID(), [16]byte{1}, "owner"))
	now = now.Add(2 * member.PendingKey)
	must(s.Key(v.ID(), [16]byte{1}, "owner"))
	stale := must(os.ReadFile(must(filepath.Glob(keys + ".terms"))[0]))
	now = now.Add(2 * member.PendingKeyOfVault)
	must(s.Key(v.ID(), [16]byte{1}, "")) // the first key has expired
	must(0, s.Close())
	must(0, os.WriteFile(must(filepath.Glob(keys))[0]+".terms", stale, 0o600))

	s = open(t, cfg)
	limited := s.PendingKeys()
	must(0, s.SweepKeys())
	if n := len(must(filepath.Glob(keys))); n != 1 || limited != 0 {
		t.Errorf("%d keys, %d within the limit; want one outside it", n, limited)
	}
}
