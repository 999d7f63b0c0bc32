package cli

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"holdfast/cmd/holdfast/exit"
)

// compat is the flag --compat: whose form is used where holdfast's and another program's differ.
type compat string

const (
	compatRestic compat = "restic"
	compatNone   compat = "none"
)

// Type is what help calls the value.
func (c *compat) Type() string { return "program" }

func (c compat) String() string { return string(c) }

// Set reads what was typed.
func (c *compat) Set(text string) error {
	if compat(text) != compatRestic && compat(text) != compatNone {
		return errors.New("use restic or none")
	}
	*c = compat(text)
	return nil
}

// LikeRestic reports whether restic's form is wanted where holdfast's own differs from it.
func (a *App) LikeRestic() bool { return a.Compat == compatRestic }

// CompatFromEnvironment applies HOLDFAST_COMPAT. The flag is read later, and so overrides it.
func (a *App) CompatFromEnvironment() error {
	if text := os.Getenv("HOLDFAST_COMPAT"); text != "" {
		if err := a.Compat.Set(text); err != nil {
			return exit.WithHint(fmt.Errorf("HOLDFAST_COMPAT is %q: %w", text, err), exit.Config, "correct the variable, or unset it")
		}
	}
	return nil
}

// exitCode returns the number for an exit. restic has few, and its 3 says that a snapshot was made.
func (a *App) exitCode(e exit.Kind) int {
	switch {
	case !a.LikeRestic() || !slices.Contains([]string{"backup", "snapshots", "restore", "check"}, a.Verb):
	case a.Verb == "backup" && (e == exit.Unread || e == exit.Below):
		return exit.Unread.Code
	case !slices.Contains([]exit.Kind{exit.Done, exit.NoVault, exit.Busy, exit.WrongPhrase, exit.Interrupted}, e):
		return exit.Failed.Code
	}
	return e.Code
}
