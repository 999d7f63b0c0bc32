package cli

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/app/diagnosis"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/remedy"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/status"
)

// OrReplace is exit.WithHint for a hint that ends with the command that replaces an operator.
func OrReplace(err error, kind exit.Kind, text string) error {
	return exit.WithRemedy(err, kind, remedy.Remedy{Kind: situation.KindOf(status.StepReplace), Text: text, Command: situation.ChangeVault("--replace", "OLD=NEW")})
}

// ownersFlags returns the flag without which a vault that has no guardians refuses a request to delete.
func (h *HintFlags) ownersFlags(c *cobra.Command, line remedy.Command) []flagValue {
	requests := IsUnder(c, "forget", "compact", "rewrite", "bucket forget") && slices.Contains(line, "--apply")
	if requests && h.Reach.Unguarded {
		return []flagValue{{"phrase-file", "KIT"}}
	}
	return nil
}

// withNowHint names --now to the sole owner of a store, if a command that has the flag ends with a request that waits, or would wait.
func (a *App) withNowHint(c *cobra.Command, err error) error {
	s := a.lastVault.Load()
	if s == nil || c.Context().Err() != nil {
		return err
	}
	flags := c.Flags()
	hasNow := flags.Lookup("now") != nil
	excludesNow := slices.ContainsFunc([]string{"now", "hold", "follow-network", "guardian", "add-guardian", "replace-guardian"}, flags.Changed)
	waits := errors.As(err, new(Waiting)) || errors.Is(err, requests.ErrNeedsOwner)
	applies := hasNow && !excludesNow
	if applies && waits && diagnosis.NeedsNoWait(s) {
		return diagnosis.MoreHint{Err: err, Step: remedy.Stepf("the disks are your own, so --now does it today: %v", withNow(a.Args))}
	}
	return err
}

// SayNow names --now to such an owner, after the preview of a deletion.
func (a *App) SayNow() {
	if s := a.lastVault.Load(); s != nil && diagnosis.NeedsNoWait(s) {
		a.Say("or, to have the space today and without undo: %v", withNow(a.Args))
	}
}

// withNow returns a command line with --now and the kit, in place of the flags that request or preview.
func withNow(typed []string) remedy.Command {
	end := cmp.Or(max(0, slices.Index(typed, "--")), len(typed))
	isAnyOf := func(names ...string) func(string) bool {
		return func(arg string) bool {
			name, _, _ := strings.Cut(arg, "=")
			return slices.Contains(names, name)
		}
	}
	line := slices.DeleteFunc(slices.Clone(typed[:end]), isAnyOf("--apply", "--prune", "--dry-run", "-n"))
	if line = append(line, "--now"); !slices.ContainsFunc(line, isAnyOf("--phrase-file")) {
		line = append(line, "--phrase-file", "KIT")
	}
	return append(line, typed[end:]...)
}
