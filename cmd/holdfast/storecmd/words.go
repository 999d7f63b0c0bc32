package storecmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"holdfast/app/atonce"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/local"
)

// ownerFlags are what a command has been given for changing the vault.
type ownerFlags struct {
	acceptsLoss bool
	phrase      string
	yes         bool
	mends       bool       // seats that have lost their votes are to vote again
	kit         *local.Kit // nil if none is at hand
}

func (f *ownerFlags) define(c *cobra.Command) {
	c.Flags().StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
}

func (f *ownerFlags) read(m *machine) error {
	if f.phrase == "" {
		return nil
	}
	kit, err := m.ReadKit(f.phrase)
	f.kit = &kit
	return err
}

// need returns nil if the words of a vault are at hand. It asks for them on a terminal.
func (f *ownerFlags) need(m *machine, c ledger.Charter) error {
	if f.kit == nil && m.CanAsk() && !f.yes {
		f.phrase = "-"
		if err := f.read(m); err != nil {
			return err
		}
	}
	switch {
	case f.kit == nil:
		return exit.WithRemedy(errors.New("replacing a dead disk needs the recovery kit"), exit.Usage,
			remedy.Stepf("add --phrase-file KIT"),
			remedy.Stepf("get a new one first: %v", remedy.Command{"vault", "move", "--allow-few-operators"}).When("if the kit is lost"))
	case f.kit.Entropy.OwnerKey().Public() != c.Owner:
		return exit.WithHint(errors.New("--phrase-file: this is not the vault's kit"), exit.WrongPhrase, "give its newest kit")
	}
	return nil
}

// owner returns the person who has given the kit, if the seats obey that person in a vault.
func (f *ownerFlags) owner(ctx context.Context, m *machine, v *vault.Session) (*atonce.Owner, error) {
	owner := ordering.WithWords(m.App, f.kit.Entropy, "", f.yes)
	return owner, owner.Check(ctx, v)
}
