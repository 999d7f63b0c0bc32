package cli

import (
	"slices"
	"strings"

	"holdfast/cmd/holdfast/internal/exit"
	"holdfast/internal/ident"
	"holdfast/internal/vault/advice"
	"holdfast/vault"
)

// withinRules adds what must come first to a failure whose advice is a replacement that the vault would refuse.
// The tables of hints know no vault.
func withinRules(s *vault.Session, err error) error {
	e := exit.Explain(err)
	if !strings.Contains(e.Message+e.Hint, "vault change --replace OLD=NEW") {
		return err
	}
	var failing []ident.PublicKey
	for _, answer := range s.Heard() {
		if answer.Err != nil {
			failing = append(failing, answer.Member.Node)
		}
	}
	if !advice.RefusesReplacement(s.Chain(), failing, s.Options.Now()) {
		return err
	}
	return exit.WithHint(err, e.Exit, e.Hint+"; but such a replacement "+advice.NeedsGuardians)
}

// ownersFlags returns the flag without which a vault that has no guardians refuses a request to delete.
func (h *HintFlags) ownersFlags(c NamedCommand) []flagValue {
	requests := IsUnder(c.Cmd, "forget", "compact", "rewrite", "bucket forget") && slices.Contains(c.Args, "--apply")
	if requests && h.Reach.Unguarded {
		return []flagValue{{"phrase-file", "KIT"}}
	}
	return nil
}
