package storecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/leaving"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/health"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/drain"
	"holdfast/node/ownstore"
	"holdfast/store/seats"
)

// retiredMessage is printed by store retire when the seat's space is free.
type retiredMessage struct {
	Seat string `json:"seat"` // its name
}

func (retiredMessage) MessageType() string { return "seat_retired" }

func (w Work) retireCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use: "retire SEAT", Short: "free the space of a seat that was handed over", Args: cli.Exactly(1),
		Long: "Drains the seat, and waits until every vault on it has confirmed that its data is elsewhere. Only then\n" +
			"does it stop the seat for good, and delete its shards. After an interruption, run it again.",
		Example:           "  holdfast store retire seat-4",
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE:              w.onStore(a, func(ctx context.Context, m *machine, args []string) error { return m.retire(ctx, args[0]) }),
	}
}

func (m *machine) retire(ctx context.Context, name string) error {
	at := slices.IndexFunc(m.layout.Seats[:], func(s seats.Seat) bool { return s.Name() == name })
	if at < 0 {
		return exit.WithRemedy(fmt.Errorf("the store has no seat %q", name), exit.Usage, remedy.Stepf("%v shows the seats", remedy.Command{"store", "list"}))
	}
	seat := m.layout.Seats[at]
	if !seat.Retired {
		if err := m.drainSeat(ctx, seat); err != nil {
			return err
		}
	}
	if err := m.store.Free(ctx, m.layout, seat); err != nil {
		return err
	}
	m.Reportf(retiredMessage{name}, "%s is retired, and its space is free\n", name)
	return nil
}

// drainSeat begins no drain at a seat that votes, since that vault's backups would then lack a holder.
func (m *machine) drainSeat(ctx context.Context, seat seats.Seat) error {
	if err := cmp.Or(ownstore.CheckFolder(m.layout, m.layout.FolderOf(seat)), thisstore.Start(ctx)); err != nil {
		return err
	}
	dir := m.layout.NodeDir(seat)
	report, err := node.CanStop(ctx, dir, nil)
	if err != nil {
		return err
	}
	if at := slices.IndexFunc(report.Vaults, func(v drain.StopVault) bool { return v.Member }); at >= 0 {
		return exit.WithRemedy(fmt.Errorf("nothing was freed: %s still votes in vault %s", seat.Name(), report.Vaults[at].Vault), exit.Failed,
			remedy.Stepf("its owner must hand the seat over first: %v; the old vault of a move keeps its seats, and frees space only as its data is deleted: %v",
				health.HintFollow(), remedy.Command{"status", "--vault", "NAME-old"}))
	}
	if err := leaving.Begin(dir, m.Clock()); err != nil {
		return err
	}
	return m.awaitDrain(ctx, dir)
}

func (m *machine) awaitDrain(ctx context.Context, dir string) error {
	for said := ""; ; {
		now, err := node.Ask(ctx, dir)
		switch {
		case errors.Is(err, node.ErrNotRunning):
			return exit.WithHint(err, exit.Failed, "nothing was freed; run the same command again")
		case err != nil || now.Drain == nil:
		case now.Drain.Left():
			return nil
		case drainText(*now.Drain) != said:
			said = drainText(*now.Drain)
			m.Say("%s", said)
		}
		select {
		case <-ctx.Done():
			return exit.WithHint(ctx.Err(), exit.Interrupted, "nothing was freed yet; the drain goes on, so run the same command again later")
		case <-time.After(time.Second):
		}
	}
}

func drainText(d drain.Status) string {
	switch waits := leaving.Waits(d, nil); {
	case d.Shards > 0:
		return "waiting for other nodes to take over " + prose.FormatSize(d.Bytes)
	case len(waits) > 0:
		return "waiting for vault " + waits[0].ID + ": " + cmp.Or(waits[0].Detail, "its owner must replace this seat")
	case len(d.CutsOff) > 0:
		return "waiting for another relay for " + prose.Some(d.CutsOff)
	}
	return "waiting: " + cmp.Or(d.Waits, "the new holders must confirm their data")
}
