package main

import (
	"errors"
	"fmt"
	"os"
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

// likeRestic reports whether restic's form is wanted where holdfast's own differs from it.
func (a *app) likeRestic() bool { return a.compat == compatRestic }

// compatFromEnvironment applies HOLDFAST_COMPAT. The flag is read later, and so overrides it.
func (a *app) compatFromEnvironment() error {
	if text := os.Getenv("HOLDFAST_COMPAT"); text != "" {
		if err := a.compat.Set(text); err != nil {
			return withHint(fmt.Errorf("HOLDFAST_COMPAT is %q: %w", text, err), exitConfig, "correct the variable, or unset it")
		}
	}
	return nil
}
