package vault_test

import (
	"strings"
	"testing"

	"holdfast/internal/race"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/charters"
)

// TestForeignRecipient: a thief of the words has new data sealed to a key of his own. The
// owner is told as soon as he uses the words, and a rotation makes new data his again.
func TestForeignRecipient(t *testing.T) {
	race.Skip(t, race.Sequential)
	t.Parallel()
	n := newNetwork(t, 4, 4)
	m := createVault(t, n)
	thief, err := seal.NewIdentity([32]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	m.changed(charters.Change{Alter: func(c *ledger.Charter) error {
		c.Identity, c.Recipient = c.Identity+1, thief.Recipient().String()
		return nil
	}})
	var said []string
	options := m.options()
	options.Warn = func(text string) { said = append(said, text) }
	s, err := vault.Open(t.Context(), m.home, "shop", options)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	out, err := s.Charters.Change(t.Context(), m.kit.Entropy, charters.Change{Rotate: true})
	if err != nil || out.Charter.Recipient == thief.Recipient().String() {
		t.Fatalf("%+v, %v", out, err)
	}
	if !strings.Contains(strings.Join(said, "\n"), "encrypts new data to a key that is not yours") {
		t.Errorf("the owner is told %q", said)
	}
}
