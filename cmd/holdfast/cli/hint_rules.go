package cli

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/exit"
	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/status"
)

// withinRules adds what must come first to a failure whose advice is a replacement that the vault would refuse.
// The tables of hints know no vault.
func withinRules(s *vault.Session, err error) error {
	var failing []ident.PublicKey
	for _, answer := range s.Replica.Heard() {
		if answer.Err != nil {
			failing = append(failing, answer.Member.Node)
		}
	}
	if !charters.RefusesReplacement(s.Replica.Chain(), failing, s.Replica.Options.Now()) {
		return err
	}
	return exit.WithRemedy(err, exit.Explain(err).Exit, append(exit.PlanOf(err), remedy.Stepf("but such a replacement %v", charters.NeedsGuardians()))...)
}

// advisesReplacement reports whether the remedy for a cause is to replace an operator.
func advisesReplacement(err error) bool {
	return isAny(err, charters.ErrNoneRenewed, charters.ErrNotRenewed, charters.ErrTaken) && !isAny(err, charters.ErrOldServer)
}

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

// NeedsNoWait reports whether a vault is its owner's alone, as far as its charter shows. The seats decide by their keys.
func NeedsNoWait(s *vault.Session) bool {
	return needsNoWait(situation.Of(s.Replica.Home.Dir, s.Replica.Charter()), s.Replica.Charter())
}

func needsNoWait(store situation.Store, ch ledger.Charter) bool {
	return store.Alone && len(ch.Guardians) == 0 && ch.Operators() == len(ch.Members)
}

// withNowHint names --now to such an owner, if a command that has the flag ends with a request that waits, or would wait.
func (a *App) withNowHint(c *cobra.Command, s *vault.Session, err error) error {
	flags := c.Flags()
	hasNow := c.HasParent() && flags.Lookup("now") != nil // a job's stand-in has no parent
	excludesNow := slices.ContainsFunc([]string{"now", "hold", "follow-network", "guardian", "add-guardian", "replace-guardian"}, flags.Changed)
	waits := errors.As(err, new(Waiting)) || errors.Is(err, requests.ErrNeedsOwner)
	applies := hasNow && !excludesNow
	if applies && waits && NeedsNoWait(s) {
		return MoreHint{err, remedy.Stepf("the disks are your own, so --now does it today: %v", withNow(a.Args))}
	}
	return err
}

// SayNow names --now to such an owner, after the preview of a deletion.
func (a *App) SayNow() {
	if s := a.lastVault.Load(); s != nil && NeedsNoWait(s) {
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
