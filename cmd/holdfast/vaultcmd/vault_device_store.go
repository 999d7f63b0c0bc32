package vaultcmd

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/ledger"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/devices"
)

const hintOpenStore = "holdfast network invite NAME --merchant"

// warnOfClosedStore says that an invitation will lead another machine nowhere.
func warnOfClosedStore(a *cli.App, s *vault.Session) {
	if l, err := seats.Load(s.Replica.Home.Dir); err == nil && l.Network() == s.Replica.Charter().Network && l.Listen == "" {
		a.Warn("the store listens only on this machine; for another one, open it with %s, and repeat this command with another --invite", hintOpenStore)
	}
}

// withClosedStoreHint explains a join that has reached no seat of a store.
func withClosedStoreHint(err error, i devices.Invite) error {
	first, _ := ledger.VerifyFirstCharter(i.Charter) // reading the invitation has checked it
	if !seats.IsNetwork(first.Network) || exit.Explain(err).Exit != exit.Network {
		return err
	}
	return exit.WithHint(err, exit.Network, "the store's machine must be on, and in this local network; its owner opens the store with "+
		hintOpenStore+", and then repeats holdfast vault device add")
}
