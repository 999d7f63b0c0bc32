package announce

import (
	"context"

	"holdfast/cmd/holdfast/cli"
	"holdfast/vault"
	"holdfast/vault/drillbook"
)

// ForwardDrills enters the results of drills that this device has not reported yet.
func ForwardDrills(ctx context.Context, a *cli.App, s *vault.Session) {
	if err := drillbook.Forward(ctx, s.Replica.Home, s.Replica.Profile, drillbook.MembersOf(s.Replica)); err != nil {
		a.Warn("this machine's drill report is not in the vault: %v", err)
	}
}
