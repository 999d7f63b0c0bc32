package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

// secrets are what opens a vault on the worst day: a kit, or else what guardians bring.
type secrets struct {
	kit    local.Kit
	shares []guardian.Contribution
	typed  bool // on the terminal
}

// readSecrets reads --phrase-file or --share. Without either it asks, if there is a terminal.
func (a *app) readSecrets(ctx context.Context, phrase string, shares []string) (s secrets, err error) {
	switch {
	case phrase != "" && len(shares) > 0:
		return s, usagef("--phrase-file cannot be used with --share")
	case phrase == "-" && a.canAsk():
		return a.askSecrets(ctx)
	case phrase != "":
		s.kit, err = a.readKit(phrase)
		return s, err
	case len(shares) == 0 && a.canAsk():
		return a.askSecrets(ctx)
	case len(shares) == 0:
		return s, usagef("--phrase-file is needed, or one --share for each guardian")
	}
	return a.sharesFrom(ctx, shares)
}

// sharesFrom reads --share.
func (a *app) sharesFrom(ctx context.Context, shares []string) (s secrets, err error) {
	for _, path := range shares {
		c, err := a.askOrReadShare(ctx, path, len(s.shares)+1)
		if err != nil {
			return s, err
		}
		s.shares = append(s.shares, c)
	}
	return s, nil
}

func (a *app) askOrReadShare(ctx context.Context, path string, number int) (c guardian.Contribution, err error) {
	if path != "-" || !a.canAsk() {
		c, err = a.contribution(path)
		return c, orUsage(err)
	}
	err = a.askHidden(ctx, "type, paste or scan a guardian's share", func(text string) (err error) {
		c, err = typedShare(text, number)
		return err
	})
	return c, err
}

func typedShare(text string, number int) (guardian.Contribution, error) {
	return guardian.ReadContributionFrom(strings.NewReader(text), fmt.Sprint("number ", number))
}

// askSecrets asks for the words, or for shares until there are enough.
func (a *app) askSecrets(ctx context.Context) (s secrets, err error) {
	s.typed = true
	prompt := "type, paste or scan the 24 words, the kit, or a guardian's share"
	for {
		if err := a.askHidden(ctx, prompt, s.take); err != nil || len(s.shares) == 0 {
			return s, err
		}
		need := s.shares[0].File.Share.Threshold
		if len(s.shares) >= need {
			return s, nil
		}
		prompt = fmt.Sprintf("%d of %d shares; type, paste or scan the next one", len(s.shares), need)
	}
}

// askKit asks for the words on a terminal, without echo. Ctrl-C ends it.
func (a *app) askKit() (kit local.Kit, err error) {
	err = a.askHidden(context.Background(), "type, paste or scan the 24 words or the kit", func(text string) (err error) {
		kit, err = local.ReadKit(strings.NewReader(text))
		return err
	})
	return kit, err
}

// take adds what a person has entered: a kit, or a share that fits the others.
func (s *secrets) take(text string) error {
	kit, noKit := local.ReadKit(strings.NewReader(text))
	if noKit == nil {
		s.kit, s.shares = kit, nil
		return nil
	}
	c, err := typedShare(text, len(s.shares)+1)
	switch {
	case err != nil && len(s.shares) == 0 && !guardian.LooksLikeShare(text):
		return noKit
	case err != nil:
		return err
	case c.HasKey():
		return errors.New("this is a guardian's key file: name it with --share")
	}
	if _, err := guardian.Agree(append(s.shares, c)); err != nil && !errors.Is(err, guardian.ErrTooFew) {
		return fmt.Errorf("%w; %w", err, errMisfit)
	}
	s.shares = append(s.shares, c)
	return nil
}

// warnOfUnnamed is for a recovery without the vault's ID. A key file that names no vault helps to open any.
func (a *app) warnOfUnnamed(shares []guardian.Contribution) {
	names := func(c guardian.Contribution) bool { return c.File.Vault.Defined() || len(c.Places) > 0 }
	for _, c := range shares {
		switch {
		case !c.HasKey() || names(c):
		case slices.ContainsFunc(shares, names):
			a.warn("%s names no vault, so the other files decide which one is opened; compare its ID with one that you trust", c.From)
		default:
			a.warn("%s names no vault, so it helps to open any; compare the vault's ID with one that you trust", c.From)
		}
	}
}

// addresses counts those that stand beside the secrets.
func (s secrets) addresses() int {
	n := len(s.kit.Bootstrap)
	for _, c := range s.shares {
		n += len(c.File.Bootstrap)
		for _, p := range c.Places {
			n += len(p.Bootstrap)
		}
	}
	return n
}
