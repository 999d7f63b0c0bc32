package cli

import (
	"slices"

	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/vault/advice"
	"holdfast/internal/vault/situation"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/status"
)

// withinRules adds what must come first to a failure whose advice is a replacement that the vault would refuse.
// The tables of hints know no vault.
func withinRules(s *vault.Session, err error) error {
	var failing []ident.PublicKey
	for _, answer := range s.Heard() {
		if answer.Err != nil {
			failing = append(failing, answer.Member.Node)
		}
	}
	if !advice.RefusesReplacement(s.Chain(), failing, s.Options.Now()) {
		return err
	}
	return exit.WithRemedy(err, exit.Explain(err).Exit, append(exit.PlanOf(err), remedy.Remedy{Text: "but such a replacement " + advice.NeedsGuardians})...)
}

// advisesReplacement reports whether the remedy for a cause is to replace an operator.
func advisesReplacement(err error) bool {
	return isAny(err, charters.ErrNoneRenewed, charters.ErrNotRenewed, charters.ErrTaken)
}

// OrReplace is exit.WithHint for a hint that ends with the command that replaces an operator.
func OrReplace(err error, kind exit.Kind, text string) error {
	return exit.WithRemedy(err, kind, remedy.Remedy{Kind: situation.KindOf(status.StepReplace), Text: text, Command: situation.ChangeVault("--replace", "OLD=NEW")})
}

// ownersFlags returns the flag without which a vault that has no guardians refuses a request to delete.
func (h *HintFlags) ownersFlags(c NamedCommand) []flagValue {
	requests := IsUnder(c.Cmd, "forget", "compact", "rewrite", "bucket forget") && slices.Contains(c.Args, "--apply")
	if requests && h.Reach.Unguarded {
		return []flagValue{{"phrase-file", "KIT"}}
	}
	return nil
}
