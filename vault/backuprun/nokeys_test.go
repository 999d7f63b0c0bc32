//go:build slow

package backuprun

import (
	"errors"
	"testing"

	"holdfast/internal/dev/race"
	"holdfast/vault"
	"holdfast/vault/local"
)

// A profile that has lost one of the vault's keys stores nothing: every machine could compute the
// names of its chunks.
func TestNothingIsStoredWithoutKeys(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	m, _ := newOwned(t)
	whole, err := m.home.Load("shop")
	if err != nil {
		t.Fatal(err)
	}
	for name, lose := range map[string]func(p *local.Profile){
		"none": func(*local.Profile) {},
		"all": func(p *local.Profile) {
			p.Keys = whole.Keys
			p.Keys.DedupData, p.Keys.DedupTree, p.Keys.Chunker = [32]byte{}, [32]byte{}, [32]byte{}
		},
		"the trees": func(p *local.Profile) { p.Keys.DedupTree = [32]byte{} },
	} {
		p := whole
		lose(&p)
		if err := m.home.Save(p); err != nil {
			t.Fatal(err)
		}
		s, err := vault.Open(t.Context(), m.home, "shop", m.opts)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Begin(t.Context()); errors.Is(err, local.ErrProfile) != (name != "none") {
			t.Errorf("%s lost: %v", name, err)
		}
		s.Close()
	}
}
