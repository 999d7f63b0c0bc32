package releasecmd

import (
	"fmt"
	"sync"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/deletion/requests"
)

func releaseRun(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "run [REQUEST...]", Short: "carry out deletion requests that have passed",
		Long: "Carries out the named requests, or all that have passed: finds the segments that no snapshot\n" +
			"needs any more, collects the members' consent, and distributes the certificate. Without REQUEST\n" +
			"it also deletes segments that earlier requests have freed together. It can be interrupted at any\n" +
			"time; the next run continues. Exit code 14 means that a request is still waiting.",
		Example: "  holdfast release run\n  holdfast release run 1a2b3c4d",
		RunE: func(c *cobra.Command, args []string) error {
			s, _, err := a.Synced(c.Context())
			if err != nil {
				return err
			}
			defer s.Close()
			named := map[ident.CID]bool{}
			for _, ref := range args {
				k, err := s.Requests.Case(c.Context(), ref)
				if err != nil {
					return err
				}
				if k.PartlyUndone {
					return exit.WithRemedy(fmt.Errorf("request %.8s is partly undone and deletes nothing more", k.ID()), exit.Forbidden,
						remedy.Stepf("see what is still deleted: %v", remedy.Command{"release", "show", k.ID()[:8]}))
				}
				if !k.State.Open() && k.State != ledger.StateCertified {
					return exit.WithHint(deleting.WaitsFor(k), exit.Forbidden, "the request has failed; make a new one")
				}
				named[k.Request.CID()] = true
			}
			sayOnce := sync.OnceFunc(func() { deleting.SayWhatCopiesKeep(a) })
			isMeant := func(k requests.Case) bool {
				meant := named[k.Request.CID()]
				if len(args) == 0 {
					meant = k.State != ledger.StateCertified
				}
				deletes := k.Due() && k.Request.Kind != ledger.RequestCharter
				if meant && deletes {
					sayOnce()
				}
				return meant
			}
			if len(args) > 0 {
				return deleting.RunAll(c.Context(), a, s, isMeant)
			}
			if err := deleting.RunLeftover(c.Context(), a, s); err != nil {
				return err
			}
			return deleting.RunAll(c.Context(), a, s, isMeant)
		},
	}
}
