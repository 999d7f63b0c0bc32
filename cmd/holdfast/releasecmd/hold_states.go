package releasecmd

import (
	"context"
	"time"

	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/datakind"
	"holdfast/vault/deletion/longpast"
)

// listHeldStates prints the held states of the buckets, and returns how many there are.
func listHeldStates(ctx context.Context, a *cli.App, s *vault.Session, st poll.Standing) (int, error) {
	if !s.Catalog.HasBuckets() || !s.Replica.Rights().CanRead() {
		return 0, nil
	}
	states, err := bucketview.HeldStates(ctx, s.Replica, st)
	kept := s.Replica.History.Kept()
	for _, state := range states {
		printState(a, state, ledger.Time(kept[state.Entry].StrictUntil), s.Replica.Options.Now())
	}
	return len(states), err
}

func printState(a *cli.App, s tablestore.State, strictUntil, now time.Time) {
	id := s.Entry.Hex()
	m := holdMessage{ID: id, ShortID: id[:8], Time: cli.Time(s.At.Local()), Until: cli.Time(s.HeldUntil.Local()), Kind: datakind.BucketObjects}
	if now.Before(strictUntil) {
		m.Strict, m.StrictUntil = true, cli.TimeIfSet(strictUntil.Local())
	}
	if !s.Label.IsZero() {
		m.Label, m.Carried = cli.TimeIfSet(s.Label), cli.TimeIfSet(s.Time.Local())
	}
	a.Report(m, func() {
		at := typed.FormatTime(s.At)
		if s.At.Nanosecond() != 0 {
			at = s.At.UTC().Format("2006-01-02 15:04:05.000000000Z")
		}
		a.Printf("%s  %s  held until %s%s  (buckets%s)\n", m.ShortID, at, s.HeldUntil.Local().Format(time.DateOnly),
			prose.Mark(m.Strict, ", strictly"), prose.Mark(m.Carried != nil, ", carried"))
	})
}

// acceptLongPast ends the alarms of this profile's read-only gateways, and names each.
func acceptLongPast(ctx context.Context, a *cli.App, s *vault.Session) error {
	var ended []concern.Concern
	accept := func(b *longpast.Book) { ended = b.Accept(longpast.Of(s.Replica.Chain())) }
	if _, err := longpast.ChangeBook(ctx, s.Replica.Home.TrusteePastFile(s.Replica.Name()), accept); err != nil {
		return err
	}
	for _, c := range ended {
		a.Say("accepted: %s", c.Subject)
	}
	if len(ended) == 0 {
		a.Say("no read-only gateway on this machine has an alarm about monthly and yearly states")
	}
	return nil
}
