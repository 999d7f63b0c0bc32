package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

// Secrets are what opens a vault on the worst day: a kit, or else what guardians bring.
type Secrets struct {
	Kit    local.Kit
	Shares []guardian.Contribution
	Typed  bool // on the terminal
}

// ReadSecrets reads --phrase-file or --share. Without either it asks, if there is a terminal.
func ReadSecrets(ctx context.Context, a *cli.App, phrase string, shares []string) (s Secrets, err error) {
	switch {
	case phrase != "" && len(shares) > 0:
		return s, exit.Usagef("--phrase-file cannot be used with --share")
	case phrase == "-" && a.CanAsk():
		return askSecrets(ctx, a)
	case phrase != "":
		s.Kit, err = a.ReadKit(phrase)
		return s, err
	case len(shares) == 0 && a.CanAsk():
		return askSecrets(ctx, a)
	case len(shares) == 0:
		return s, exit.Usagef("--phrase-file is needed, or one --share for each guardian")
	}
	return SharesFrom(ctx, a, shares)
}

// SharesFrom reads --share.
func SharesFrom(ctx context.Context, a *cli.App, shares []string) (s Secrets, err error) {
	for _, path := range shares {
		c, err := askOrReadShare(ctx, a, path, len(s.Shares)+1)
		if err != nil {
			return s, err
		}
		s.Shares = append(s.Shares, c)
	}
	return s, nil
}

func askOrReadShare(ctx context.Context, a *cli.App, path string, number int) (c guardian.Contribution, err error) {
	if path != "-" || !a.CanAsk() {
		c, err = contribution(a, path)
		return c, exit.Unreadable(err)
	}
	err = a.AskHidden(ctx, "type, paste or scan a guardian's share", func(text string) (err error) {
		c, err = typedShare(text, number)
		return err
	})
	return c, err
}

func typedShare(text string, number int) (guardian.Contribution, error) {
	return guardian.ReadContributionFrom(strings.NewReader(text), fmt.Sprint("number ", number))
}

// askSecrets asks for the words, or for shares until there are enough.
func askSecrets(ctx context.Context, a *cli.App) (s Secrets, err error) {
	defer func() { a.Hints.NoteKit(s.Kit) }()
	s.Typed = true
	prompt := "type or paste the 24 words, the kit, or a guardian's share"
	for {
		if err := a.AskHidden(ctx, prompt, s.take); err != nil || len(s.Shares) == 0 {
			return s, err
		}
		need := s.Shares[0].File.Share.Threshold
		if len(s.Shares) >= need {
			return s, nil
		}
		prompt = fmt.Sprintf("%d of %d shares; type, paste or scan the next one", len(s.Shares), need)
	}
}

// take adds what a person has entered: a kit, or a share that fits the others.
func (s *Secrets) take(text string) error {
	kit, noKit := local.ReadKit(strings.NewReader(text))
	if noKit == nil {
		s.Kit, s.Shares = kit, nil
		return nil
	}
	c, err := typedShare(text, len(s.Shares)+1)
	switch {
	case err != nil && len(s.Shares) == 0 && !guardian.LooksLikeShare(text):
		return noKit
	case err != nil:
		return err
	case c.HasKey():
		return errors.New("this is a guardian's key file: name it with --share")
	}
	if _, err := guardian.Agree(append(s.Shares, c)); err != nil && !errors.Is(err, guardian.ErrTooFew) {
		return fmt.Errorf("%w; %w", err, cli.ErrMisfit)
	}
	s.Shares = append(s.Shares, c)
	return nil
}

// WarnOfUnnamed is for a recovery without the vault's ID. A key file that names no vault helps to open any.
func WarnOfUnnamed(a *cli.App, shares []guardian.Contribution) {
	names := func(c guardian.Contribution) bool { return c.File.Vault.Defined() || len(c.Places) > 0 }
	for _, c := range shares {
		switch {
		case !c.HasKey() || names(c):
		case slices.ContainsFunc(shares, names):
			a.Warn("%s names no vault, so the other files decide which one is opened; compare its ID with one that you trust", c.From)
		default:
			a.Warn("%s names no vault, so it helps to open any; compare the vault's ID with one that you trust", c.From)
		}
	}
}

// Addresses counts those that stand beside the secrets.
func (s Secrets) Addresses() int {
	n := len(s.Kit.Bootstrap)
	for _, c := range s.Shares {
		n += len(c.File.Bootstrap)
		for _, p := range c.Places {
			n += len(p.Bootstrap)
		}
	}
	return n
}

// contribution reads what one guardian brings; - is standard input.
func contribution(a *cli.App, path string) (guardian.Contribution, error) {
	if path == "-" {
		return guardian.ReadContributionFrom(a.In, "standard input")
	}
	c, err := guardian.ReadContribution(path)
	if err == nil && c.HasKey() {
		a.WarnModeless(path)
	}
	return c, err
}
