package vaultcmd

import (
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/devices"
)

func hintOpenStore() remedy.Command { return remedy.Command{"network", "invite", "NAME", "--merchant"} }

// warnOfClosedStore says that an invitation will lead another machine nowhere.
func warnOfClosedStore(a *cli.App, s *vault.Session) {
	if l, err := seats.Load(s.Replica.Home.Dir); err == nil && l.Network() == s.Replica.Charter().Network && l.Listen == "" {
		a.Warn("the store listens only on this machine; for another one, open it with %v, and repeat this command with another --invite", hintOpenStore())
	}
}

// withClosedStoreHint explains a join that has reached no seat of a store.
func withClosedStoreHint(err error, i devices.Invite) error {
	first, _ := ledger.VerifyFirstCharter(i.Charter) // reading the invitation has checked it
	if !seats.IsNetwork(first.Network) || exit.Explain(err).Exit != exit.Network {
		return err
	}
	return exit.WithRemedy(err, exit.Network,
		remedy.Stepf("the store's machine must be on, and in this local network; its owner opens the store with %v, and then repeats %v",
			hintOpenStore(), remedy.Command{"vault", "device", "add"}))
}
