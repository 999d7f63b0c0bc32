package guarding

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"

	"holdfast/app/invite"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/guardian"
)

// NameHelp begins the help of a flag that names guardians.
const NameHelp = "the name of an invited guardian, or a guardian's .pub file"

// GuardiansOf finds the guardians that --guardian names.
func GuardiansOf(refs []string) ([]guardian.Public, error) {
	var out []guardian.Public
	for _, ref := range refs {
		p, err := guardianOf(ref)
		if err != nil {
			return nil, Explain(err, InviteAgain(ref))
		}
		out = append(out, p)
	}
	return out, nil
}

// guardianOf prefers an invitation, so that a stray file cannot take a verified guardian's place.
func guardianOf(ref string) (guardian.Public, error) {
	if h, err := cli.Home(); err == nil {
		if p, err := (invite.Machine{Home: h}).Guardian(ref); !errors.Is(err, invite.ErrNotInvited) {
			return p, err
		}
	}
	p, err := guardian.ReadPublic(ref)
	if errors.Is(err, fs.ErrNotExist) && !IsPath(ref) {
		return p, exit.WithRemedy(err, exit.Usage, remedy.Stepf("give a .pub file, or a name that %v lists", remedy.Command{"guardian", "invitations"}))
	}
	return p, err
}

// IsPath reports whether a text is meant as a guardian's file, not as a name.
func IsPath(text string) bool {
	info, err := os.Stat(text)
	return err == nil && !info.IsDir() || strings.ContainsAny(text, `/\`) || strings.HasSuffix(text, ".pub")
}

// Serving returns a charter's guardians, without their recipients.
func Serving(c ledger.Charter) (all []guardian.Public) {
	for _, g := range c.Guardians {
		all = append(all, guardian.Public{Name: g.Name, Key: g.Key})
	}
	return all
}

// Appointed tells the invited among some guardians of one of this machine's vaults. It returns the names of the
// others, who need the vault's ID and an address.
func Appointed(ctx context.Context, a *cli.App, vault string, people []guardian.Public) (others []string) {
	if len(people) == 0 {
		return nil
	}
	for _, p := range people {
		others = append(others, p.Name)
	}
	m, err := Machine(a)
	if err != nil {
		return others
	}
	p, err := m.Home.Load(vault)
	if err == nil {
		others, err = m.Appointed(ctx, p, people)
	}
	if err != nil {
		WarnUntold(a, err)
	}
	return others
}

// WarnUntold says that a vault could not be announced to an invited guardian.
func WarnUntold(a *cli.App, why error) {
	a.Warn("not every invited guardian can find the vault yet: %v; %v tries again", why, remedy.Command{"guardian", "invitations"})
}

// AskToConfirm says how the guardians of a new vault confirm. Untold is what Appointed has returned.
func AskToConfirm(a *cli.App, vault ident.CID, guardians int, untold []string) {
	who := "each guardian"
	if len(untold) < guardians {
		a.Say("ask each invited guardian to run this once, which finds the vault and confirms their share: %v", remedy.Command{"guardian", "confirm"})
		who = strings.Join(untold, ", ")
	}
	if len(untold) > 0 {
		a.Say("ask %s to confirm their share now: %v", who, remedy.Command{"guardian", "confirm", "--key", "FILE", "--vault", vault.String(), "--bootstrap", "ADDR"})
	}
}
