//go:build slow

package setup

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/network"
	"holdfast/vault/jobs"
)

func TestKitStaysOutOfSnapshots(t *testing.T) {
	dir := t.TempDir()
	at := func(path string) string { return filepath.Join(dir, filepath.FromSlash(path)) }
	if err := os.MkdirAll(at("shop/inner"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Symlink(at("shop/inner"), at("door")), os.Symlink(at("shop"), at("alias"))); err != nil {
		t.Skip(err)
	}
	for _, top := range []string{"shop", "alias"} {
		s, err := SourcesOf([]string{at(top), at(top)}, []string{at("shop/own"), at("elsewhere")})
		if err != nil || len(s.Paths) != 1 || !slices.Equal(s.Exclude, []string{at(top + "/own")}) {
			t.Fatal(s, err)
		}
		for kit, refused := range map[string]bool{"shop/kit": true, "door/kit": true, "alias/new/kit": true, "shop/own/kit": false, "shop2/kit": false, "kit": false} {
			if err := s.CheckKit(at(kit)); errors.Is(err, ErrBackedUp) != refused {
				t.Errorf("%s with the kit %s: %v", top, kit, err)
			}
		}
	}
	for _, path := range []string{"", at("missing"), at("door")} {
		if _, err := SourcesOf([]string{path}, []string{at("shop")}); err == nil {
			t.Errorf("%q is accepted", path)
		}
	}
}

func TestEveryPathNeedsContent(t *testing.T) {
	dir := t.TempDir()
	at := func(path string) string { return filepath.Join(dir, filepath.FromSlash(path)) }
	for path, text := range map[string]string{"full/a/b": "x", "disk/lost+found/blank": "", "home/own/key": "x"} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(at(path)), 0o700), os.WriteFile(at(path), []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for second, want := range map[string]string{"full/a": "", "full/a/b": "", "disk": at("disk"), "home": at("home")} {
		s, err := SourcesOf([]string{at("full"), at(second)}, []string{at("home/own")})
		if got := s.FirstEmpty(); err != nil || got != want {
			t.Errorf("%s: %q, %v", second, got, err)
		}
	}
}

func TestMargins(t *testing.T) {
	for operators, want := range map[int]Margins{1: {}, 2: {1, 0, 0}, 4: {2, 1, 1}, 8: {4, 2, 2}, 30: {12, 6, 6}} {
		if got := MarginsOf(operators); got != want {
			t.Errorf("%d operators: %+v", operators, got)
		}
	}
}

func TestPatron(t *testing.T) {
	key := func(n byte) ident.PublicKey { return ident.NewPrivateKey([32]byte{n}).Public() }
	founder := network.Participant{Key: key(0)}
	guest := network.Participant{Key: key(1), InvitedBy: key(0)}
	second := network.Participant{Key: key(2), InvitedBy: key(1)}
	op := func(n byte, inviters ...network.Participant) Operator {
		return Operator{Key: key(n), Inviters: inviters}
	}
	for want, chosen := range map[int][]Operator{
		0: {op(0), op(1, founder), op(2, guest, founder), op(3, founder)},
		3: {op(0), op(1, founder), op(2, guest, founder), op(3, second, guest, founder)},
	} {
		if p, n := Patron(chosen); n != want || n > 0 && p.Key != guest.Key {
			t.Errorf("%d, not %d, behind %v", n, want, p.Key)
		}
	}
}

func TestKeepRulesFitTheVault(t *testing.T) {
	const day = 24 * 60 * 60
	for _, c := range []struct {
		charter ledger.Charter
		days    int
	}{
		{ledger.Charter{V: 2, Retention: 30 * day, Expiry: ledger.Expiry{After: 90*day + 1}}, 91},
		{ledger.Charter{V: 2, Retention: 200 * day, Expiry: ledger.Expiry{After: 90 * day}}, 200},
		{ledger.Charter{V: 1, Expiry: ledger.Expiry{After: 90 * day}}, 0},
		{ledger.Charter{V: 2}, 0},
	} {
		if got := KeepFor(c.charter); got.Days != c.days || (got == jobs.Keep{}) != (c.days == 0) {
			t.Errorf("%+v, not %d days", got, c.days)
		}
	}
}
