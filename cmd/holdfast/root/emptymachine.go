package root

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"holdfast/app/diagnosis"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/node/identity"
	"holdfast/node/nodehost"
	"holdfast/offsite/friend"
	"holdfast/p2p/network/pass"
	"holdfast/store/seats"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

func hintSetup() remedy.Remedy {
	return remedy.Stepf("nothing is set up on this machine yet; to begin: %v", remedy.Command{"setup", "PATH"})
}

func hintKeeper() remedy.Remedy {
	return remedy.Stepf("this machine only keeps copies for friends; to see them: %v; to back up its own files: %v",
		remedy.Command{"offsite", "keep"}, remedy.Command{"setup", "PATH"})
}

// withSetupHint makes an error on an empty machine name setup.
func withSetupHint(err error, ran *cobra.Command) error {
	e := exit.Explain(err)
	needsNoHint := e.Exit == exit.Interrupted || errors.Is(err, seats.ErrNone)
	if needsNoHint || worksWithoutSetup(ran) || !isEmptyMachine() {
		return err
	}
	hint := hintSetup()
	if h, _ := cli.Home(); (friend.Home{Dir: h.Dir}).KeepsCopies() { // isEmptyMachine has found the home
		hint = hintKeeper()
	}
	if errors.Is(err, local.ErrNoVault) && !errors.As(err, new(remedy.Error)) {
		return exit.WithRemedy(err, e.Exit, remedy.Stepf("%v; for a vault that exists: %v, or %v", hint, remedy.Command{"recover"}, remedy.Command{"vault", "join"}))
	}
	return diagnosis.MoreHint{Err: err, Step: hint}
}

// worksWithoutSetup reports whether a command line needs nothing of this machine, or is another way to begin.
// The owner of a lost machine must not be told to start afresh.
func worksWithoutSetup(c *cobra.Command) bool {
	bringsItsOwn := slices.ContainsFunc([]string{"dir", "bootstrap", "key", "phrase-file", "share", "store"}, c.Flags().Changed)
	return bringsItsOwn || cli.IsUnder(c, "setup", "recover", "demo", "testnet", "operator", "verify-receipt", "man", "container",
		"network create", "network join", "node init", "node move", "guardian init", "guardian accept", "incident verify", "offsite check", "offsite keep")
}

// isEmptyMachine reports whether this user has no vault, network or node, and guards no vault.
func isEmptyMachine() bool {
	h, err := cli.Home()
	if err != nil {
		return false
	}
	names, unread := h.Names()
	_, noNetwork := pass.Open(h.Dir)
	guarded, _ := guardian.StoreIn(h.Dir).List()
	hasVault := len(names)+len(guarded) > 0 || unread != nil
	hasNode := !nodehost.DiskAway(nodehost.DefaultDir()) || identity.CheckNoMove(nodehost.DefaultDir()) != nil
	return !hasVault && errors.Is(noNetwork, pass.ErrNone) && !hasNode
}
