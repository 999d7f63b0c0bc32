//go:build slow

package offline

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault/guardian"
)

// guarded is a wreck whose only charter is the first, with the key files and share codes of its guardians.
type guarded struct {
	*wreck
	first       ledger.Charter
	keys, codes []guardian.Contribution
	words       seal.Entropy
}

func newGuarded(t *testing.T) *guarded {
	g := &guarded{wreck: newWreck(t)}
	g.remove("*.db", "ledger/*.db", "ledger/*/charter/[2-5]*")
	var signed ident.Signed
	g.must(wire.Decode(g.read(g.charter(1)), &signed))
	var err error
	g.first, err = ledger.VerifyFirstCharter(signed)
	g.must(err)
	for _, name := range []string{"anna", "ben", "cleo"} {
		c, err := guardian.ReadContribution(filepath.Join(g.dir, "guardians", name+".key"))
		g.must(err)
		share, err := c.Key.Open(g.first)
		g.must(err)
		g.keys, g.codes = append(g.keys, c), append(g.codes, guardian.Contribution{File: guardian.ShareFile{Share: share}})
	}
	g.words, g.cfg.Entropy = g.cfg.Entropy, seal.Entropy{}
	return g
}

func (g *guarded) charter(node int) string {
	return filepath.Join(g.volume(node), "ledger", g.cfg.Vault.Hex(), "charter", "1")
}

// spoil changes the last byte of a part of the charter on every disk.
func (g *guarded) spoil(part []byte) {
	g.flip("ledger/"+g.cfg.Vault.Hex()+"/charter/1", func(p []byte) int { return bytes.Index(p, part) + len(part) - 1 })
}

// opens reports whether some contributions give the vault's keys.
func (g *guarded) opens(given ...guardian.Contribution) bool {
	g.cfg.Shares = given
	v, err := g.try(1, 2)
	return err == nil && v.owner == g.first.Owner && g.named(v, newest).Open && v.Findings.Unvouched == g.cfg.onlyKeyFiles()
}

func TestSharesOpenDamagedCharters(t *testing.T) {
	g := newGuarded(t)
	g.spoil([]byte(g.first.Recipient))
	if !g.opens(g.codes[0], g.codes[2]) {
		t.Error("share codes do not open it")
	}
	g.spoil(g.first.Salt[:])
	g.spoil(g.first.Guardians[0].Envelope)
	if !g.opens(g.keys...) || !g.opens(g.codes[0], g.keys[1]) {
		t.Error("two envelopes, or one and a share code, do not open it")
	}
	if g.opens(g.keys[1], g.keys[1]) {
		t.Error("one guardian opens it")
	}
	g.spoil(g.first.Secret)
	if g.cfg.Shares = g.keys; !errors.Is(second(g.try(1, 2)), ErrNoCharter) {
		t.Error("no refusal without the secret")
	}
}

func second(_ *Vault, err error) error { return err }

// forge puts on disk 1 another root secret, split among the same guardians.
func (g *guarded) forge(e seal.Entropy, salt [32]byte) {
	s, err := guardian.Split(e, salt, []guardian.Public{g.keys[0].Key.Public(), g.keys[1].Key.Public()}, 2)
	g.must(err)
	p, err := wire.Encode([][]byte{s.Secret, s.Guardians[0].Envelope, s.Guardians[1].Envelope})
	g.must(err)
	g.put(filepath.Join(filepath.Dir(g.charter(1)), "0"), p)
}

// The guardians were appointed by a charter of which only pieces are left.
func TestSharesOfALostLaterCharter(t *testing.T) {
	g := newGuarded(t)
	for i := range 2 {
		var err error
		g.keys[i].Key, err = guardian.Generate(string(rune('x' + i)))
		g.must(err)
	}
	g.forge(seal.Entropy{1}, g.first.Salt)
	if g.cfg.Shares = g.keys[:2]; !errors.Is(second(g.try(1, 2)), guardian.ErrWrongKey) {
		t.Error("a secret of another owner is not refused")
	}
	g.forge(g.words, g.first.Salt)
	if !g.named(g.open(1, 2), newest).Open {
		t.Error("the snapshot is closed")
	}
}

func TestForgedSecretIsNotTaken(t *testing.T) {
	effort.Slow(t)
	g, forged := newGuarded(t), seal.Entropy{1}
	g.cfg.Shares = g.keys[:2]
	v := g.open(1, 2)
	g.forge(forged, g.first.Salt)
	g.cfg.Entropy = forged
	g.revoke(v, g.deviceKey().Public()) // an entry of the false owner
	g.cfg.Entropy = seal.Entropy{}
	g.spoil([]byte(g.first.Recipient))
	g.must(os.Remove(g.charter(1)))
	if _, err := g.try(1, 2); !errors.Is(err, ErrRivalSecrets) {
		t.Errorf("key files: %v", err)
	}
	if !g.opens(g.keys[0], g.keys[1], g.codes[2]) {
		t.Error("a share code does not decide it")
	}
}

// Disks are copied one at a time, and this one is older than the guardians' charter.
func TestDiskWithoutTheGuardiansCharterIsCopied(t *testing.T) {
	g := newGuarded(t)
	var err error
	g.keys[0].Key, err = guardian.Generate("dora")
	g.must(err)
	s, err := guardian.Split(g.words, g.first.Salt, []guardian.Public{g.keys[0].Key.Public(), g.keys[1].Key.Public()}, 2)
	g.must(err)
	later := g.first
	later.Secret, later.Guardians = s.Secret, s.Guardians
	for i := range 2 {
		g.codes[i].File.Share, err = g.keys[i].Key.Open(later)
		g.must(err)
	}
	for _, g.cfg.Shares = range [][]guardian.Contribution{g.keys[:2], g.codes[:2]} {
		if second(g.try(1)) == nil {
			t.Fatal("the first charter opens")
		}
		if ids, err := Identify(t.Context(), g.cfg); err != nil || len(ids) != 1 || ids[0] != g.cfg.Vault {
			t.Errorf("%v, %v", ids, err)
		}
	}
}
