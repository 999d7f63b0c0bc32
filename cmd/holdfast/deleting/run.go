package deleting

import (
	"context"
	"errors"
	"fmt"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health/newstext"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/carry"
	"holdfast/vault/deletion/requests"
)

// RunLeftover releases what requests that were carried out have freed together.
func RunLeftover(ctx context.Context, a *cli.App, s *vault.Session) error {
	cases, err := s.Requests.CurrentCases(ctx)
	if err != nil {
		return err
	}
	k, ok := requests.Leftover(cases)
	if !ok {
		return nil
	}
	done, err := s.Requests.CarryOut(ctx, k)
	if len(done.Releases) > 0 {
		a.Reportf(releasedMessageOf(done, k), "deleted the data that earlier requests have freed together\n")
	}
	return err
}

// ErrWaiting says that something that was asked for is not allowed, or not yet.
var ErrWaiting = errors.New("not deleted")

// RunAll carries out the requests that have passed, of those that are meant. What others
// wait for is an error.
func RunAll(ctx context.Context, a *cli.App, s *vault.Session, meant func(requests.Case) bool) error {
	waiting, err := CarryOut(ctx, a, s, meant)
	if err != nil || len(waiting) == 0 {
		return err
	}
	k, ch := waiting[0], s.Replica.Charter()
	state := cli.Waiting{Err: WaitsFor(k), Text: fmt.Sprintf("deletion requested (%.8s); %s", k.ID(), newstext.WaitsFor(k, ch))}
	return exit.WithRemedy(state, exit.Forbidden, remedy.Stepf("run the same command again when the request has passed; %v", newstext.WhoMayVeto(k, ch)))
}

// CarryOut carries out the requests that have passed, of those that are meant, and returns
// those that wait. One that fails does not keep the others from being carried out.
func CarryOut(ctx context.Context, a *cli.App, s *vault.Session, meant func(requests.Case) bool) (waiting []requests.Case, err error) {
	cases, err := s.Requests.CurrentCases(ctx)
	if err != nil {
		return nil, err
	}
	for _, k := range cases {
		switch {
		case !meant(k) || k.Request.Kind == ledger.RequestCharter:
		case k.Due():
			if failed := carry.PassHoldsBefore(ctx, s, k); failed != nil {
				err = errors.Join(err, fmt.Errorf("carry out request %.8s: %w", k.ID(), failed))
				continue
			}
			done, failed := s.Requests.CarryOut(ctx, k)
			printCarried(a, done, k)
			if err = errors.Join(err, failed); ctx.Err() != nil {
				return waiting, err
			}
		case k.State.Open():
			PrintCase(a, k, s.Replica.Charter())
			waiting = append(waiting, k)
		}
	}
	return waiting, err
}

// WaitsFor says why a request is not carried out.
func WaitsFor(k requests.Case) error {
	return fmt.Errorf("%w: request %.8s is %s: %s", ErrWaiting, k.ID(), k.State, k.Why)
}

func printCarried(a *cli.App, done requests.Carried, k requests.Case) {
	if len(done.Releases) == 0 {
		return
	}
	a.Report(releasedMessageOf(done, k), func() {
		snapshots := prose.Plural(len(k.Request.Targets), "snapshot")
		a.Printf("moved %s to the trash by request %.8s\n", snapshots, done.Request.Hex())
		if len(k.Deleting()) > 0 {
			a.Say("this request had already deleted the snapshots, and their trash period does not restart: see %v", remedy.Command{"trash", "list"})
			return
		}
		a.Say("the data is kept until the trash period ends; to bring it back: %v", remedy.Command{"trash", "undo", done.Request.Hex()[:8]})
	})
}

func releasedMessageOf(done requests.Carried, k requests.Case) releasedMessage {
	m := releasedMessage{Request: done.Request.Hex(), Snapshots: len(k.Request.Targets), Segments: done.Segments, SegmentsKept: done.Kept}
	for _, id := range done.Releases {
		m.Releases = append(m.Releases, id.Hex())
	}
	return m
}
