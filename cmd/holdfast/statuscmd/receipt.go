package statuscmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/local"
	"holdfast/vault/receipt"
	"holdfast/vault/replica"
)

// receiptFlags are the flags of `receipt`.
type receiptFlags struct {
	filter     catalog.Filter
	brief      bool
	checkpoint string
	since      int64
}

func ReceiptCommand(a *cli.App) *cobra.Command {
	var f receiptFlags
	c := &cobra.Command{
		Use: "receipt SNAP > FILE", Short: "write a receipt that proves who stores a snapshot", Args: cli.Exactly(1),
		Long: "Writes a receipt to standard output. It shows which members certified the snapshot and when, and\n" +
			"which operators signed that they hold its shards. holdfast verify-receipt verifies it offline\n" +
			"and without a key. A receipt contains no secrets and gives no access to the data.\n\n" +
			"On the device that made the snapshot, --checkpoint also writes a C2SP checkpoint of that\n" +
			"device's history, which outside witnesses can cosign, and a proof that it includes the snapshot.",
		Example: "  holdfast receipt latest > shop.receipt\n  holdfast receipt 1a2b3c4d --checkpoint shop.tlog-proof > shop.receipt",
		RunE: func(c *cobra.Command, args []string) error {
			return runReceipt(c.Context(), a, args[0], f)
		},
	}
	snaps.FilterFlags(c, &f.filter)
	fl := c.Flags()
	fl.BoolVar(&f.brief, "brief", false, "cover only the data that the snapshot added, not data shared with earlier ones")
	fl.StringVar(&f.checkpoint, "checkpoint", "", "write a checkpoint, and the proof that it includes the snapshot, to this file")
	fl.Int64Var(&f.since, "since", -1, "with --checkpoint: write the update for a witness that last cosigned this number of entries")
	return c
}

func runReceipt(ctx context.Context, a *cli.App, ref string, f receiptFlags) error {
	if a.JSON {
		return exit.Usagef("--json cannot be used with receipt, which writes a file; holdfast verify-receipt FILE --json prints its content")
	}
	if cli.Terminal(a.Out) {
		return exit.Usagef("standard output is a terminal; redirect it to a file")
	}
	if f.since >= 0 && f.checkpoint == "" {
		return exit.Usagef("--since needs --checkpoint")
	}
	if f.checkpoint != "" {
		if err := local.Absent(f.checkpoint); err != nil {
			return err
		}
	}
	s, _, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	snap, err := s.Catalog.Resolve(ctx, ref, f.filter)
	if err != nil {
		return err
	}
	snaps.TellUnmatchedChoices(ctx, s, f.filter, a.Warn)
	if f.checkpoint != "" {
		if err := writeCheckpoint(ctx, a, s, snap, f); err != nil {
			return err
		}
	}
	if c := snap.Info.Carried; c != nil {
		a.Say("snapshot %.8s was made by %.12s: the receipt proves the time of that command, and may call it partial", snap.ID(), c.Why)
	}
	p, err := s.Receipts.Issue(ctx, snap, f.brief)
	if errors.Is(err, receipt.ErrTooMuch) {
		a.Warn("%v: the receipt covers only the data that the snapshot added", err)
		p, err = s.Receipts.Issue(ctx, snap, true)
	}
	if err != nil {
		return err
	}
	file, err := p.Encode()
	if err != nil {
		return err
	}
	_, err = a.Out.Write(file)
	return err
}

// writeCheckpoint writes the proof that the snapshot is in its lane's checkpoint, or
// what a witness is sent.
func writeCheckpoint(ctx context.Context, a *cli.App, s *vault.Session, snap catalog.Snapshot, f receiptFlags) error {
	if snap.Link.Entry.Lane != s.Replica.Device() {
		return exit.WithHint(replica.ErrNoRight, exit.NoRight, "only the device that made the snapshot can sign its checkpoint: "+snap.Device)
	}
	w, err := s.Receipts.Witness(ctx)
	if err != nil {
		return err
	}
	var text []byte
	if f.since >= 0 {
		text, err = w.Log.Since(f.since, w.Checkpoint)
	} else if p, proveErr := w.Prove(snap); proveErr == nil {
		text = p.Text()
	} else {
		err = proveErr
	}
	if err != nil {
		return exit.UsageError(err)
	}
	if err := cli.ReplaceKind(f.checkpoint, text); err != nil {
		return err
	}
	a.Say("witnesses verify this device's checkpoints with the key %s", w.Key)
	return nil
}
