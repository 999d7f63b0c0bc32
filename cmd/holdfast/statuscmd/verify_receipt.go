package statuscmd

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway/rootreceipt"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/ledger"
	"holdfast/ledger/witness"
	"holdfast/vault/devices"
)

// verifyFlags are the flags of `verify-receipt`.
type verifyFlags struct{ vault, checkpoint, digest string }

func VerifyReceiptCommand(a *cli.App) *cobra.Command {
	var f verifyFlags
	c := &cobra.Command{
		Use: "verify-receipt FILE", Short: "verify a receipt, offline and without a key", Args: cli.Exactly(1),
		Long: "Verifies every signature in a receipt, from the vault's first rules on. Shows which members\n" +
			"certified the snapshot and when, and which operators signed that they hold it. A receipt does\n" +
			"not prove who the owner and the operators are: compare their keys with those they have\n" +
			"published.\n\n" +
			"The receipt of an IPFS root also has the signed statement of the device that the root is in the commit.",
		Example: "  holdfast verify-receipt shop.receipt\n  holdfast verify-receipt shop.receipt --vault bafyr4i... --checkpoint shop.tlog-proof",
		RunE: func(_ *cobra.Command, args []string) error {
			return verifyReceipt(a, args[0], f)
		},
	}
	c.Flags().StringVar(&f.vault, "vault", "", "require that the receipt belongs to the vault with this ID")
	c.Flags().StringVar(&f.checkpoint, "checkpoint", "", "require that this checkpoint file includes the snapshot")
	c.Flags().StringVar(&f.digest, "digest", "", "require that the file has this SHA-256, as recorded in a transaction")
	return c
}

func verifyReceipt(a *cli.App, path string, f verifyFlags) error {
	file, err := readMost(path, ledger.MaxProof)
	if err != nil {
		return err
	}
	if got := rootreceipt.Digest(file); f.digest != "" && "0x"+strings.TrimPrefix(strings.ToLower(f.digest), "0x") != got {
		return fmt.Errorf("%w: its digest is %s, and not the one given", ledger.ErrProof, got)
	}
	shown, root, err := verifyFile(file)
	if err != nil {
		return err
	}
	if f.vault != "" {
		id, err := ident.ParseCID(f.vault)
		if err != nil {
			return exit.BadValue("vault", err)
		}
		if id != shown.Chain.ID() {
			return fmt.Errorf("%w: it belongs to vault %s", devices.ErrMismatch, shown.Chain.ID())
		}
	}
	var head *witness.Checkpoint
	if f.checkpoint != "" {
		if head, err = checkWitnessed(f.checkpoint, shown); err != nil {
			return err
		}
	}
	printShown(a, shown, head, root)
	return nil
}

// readMost reads a file that is not longer than a limit.
func readMost(path string, limit int64) ([]byte, error) {
	in, err := os.Open(path)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	defer in.Close()
	p, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err == nil && int64(len(p)) > limit {
		err = fmt.Errorf("%w: longer than %s", ledger.ErrNotProof, prose.FormatSize(limit))
	}
	return p, err
}

// checkWitnessed verifies that a checkpoint of the lane holds the snapshot.
func checkWitnessed(path string, s ledger.Shown) (*witness.Checkpoint, error) {
	text, err := readMost(path, 1<<20)
	if errors.Is(err, ledger.ErrNotProof) {
		return nil, fmt.Errorf("%w: longer than a checkpoint", witness.ErrProof)
	}
	if err != nil {
		return nil, err
	}
	p, err := witness.ParseProof(text)
	if err != nil {
		return nil, err
	}
	c, err := p.Verify(s.Chain.ID(), s.Entry.Lane, s.Entry.Height, s.Entry.CID())
	return &c, err
}

func printShown(a *cli.App, s ledger.Shown, head *witness.Checkpoint, root *gateways.RootStatement) {
	a.ReportFunc(func() cli.Message {
		m := receiptMessageOf(s, head)
		m.Root = root
		return m
	}, func() {
		e, ch := s.Entry, s.Charter
		a.Printf("vault %s   network %s\n", s.Chain.ID(), ch.Network)
		kind := "snapshot"
		if root != nil {
			kind = "commit"
		}
		a.Printf("%s %s%s, number %d of device %s\n", kind, e.CID().Hex(), prose.Mark(s.Partial, " (partial)"), e.Height, e.Lane)
		a.Printf("certified %s: the median of the clocks of %d of %d members (a quorum is %d)\n", prose.StampText(s.Time()), len(s.Voters), len(ch.Members), ch.Quorum())
		for _, v := range s.Voters {
			a.Printf("  voted %-16s %s   %s\n", v.Member.Name, prose.StampText(v.Clock), v.Member.Operator)
		}
		what := "all of its data"
		if !s.Whole {
			what = "the data that it added; data shared with earlier " + kind + "s is not covered"
		}
		a.Printf("held: %s, %s (%s)\n", prose.Plural(s.Segments, "segment"), prose.FormatSize(s.Bytes), what)
		for _, h := range s.Holders {
			a.Printf("  held by %-14s %s, %s, since %s, promised at least until %s   %s\n", h.Name, prose.Plural(h.Shards, "shard"), prose.FormatSize(h.Bytes), prose.StampText(h.First), prose.StampText(h.Until), h.Operator)
		}
		a.Printf("%s\n", lossText(s.Losses))
		if head != nil {
			a.Printf("in the lane's checkpoint over %d entries, which has %s\n", head.Size, prose.Plural(len(head.Cosigners), "further signature"))
		}
		if root != nil {
			printRoot(a, s, *root)
		}
	})
}

// lossText says what the holders of a receipt withstand.
func lossText(losses int) string {
	switch {
	case losses < 0:
		return "by these receipts alone it cannot be rebuilt"
	case losses == 0:
		return "it can be rebuilt from what they hold, and none of these operators may be lost"
	}
	return "it can be rebuilt without any " + prose.Plural(losses, "operator") + " of these"
}

// verifyFile takes both kinds of receipt. Root is nil for that of a snapshot.
func verifyFile(file []byte) (shown ledger.Shown, root *gateways.RootStatement, err error) {
	if rootreceipt.Is(file) {
		s, err := rootreceipt.Verify(file)
		return s.Commit, new(gateways.StatementOf(s, file)), err
	}
	p, err := ledger.ParseProof(file)
	if err == nil {
		shown, err = p.Verify()
	}
	return shown, nil, err
}

func printRoot(a *cli.App, commit ledger.Shown, root gateways.RootStatement) {
	a.Printf("IPFS root %s: %s, %s, as stated by that device\n", root.Root, prose.Plural(int(root.Blocks), "block"), prose.FormatSize(root.Bytes))
	a.Printf("digest %s\n", root.Digest)
	for _, line := range gateways.Attested(commit) {
		a.Printf("%s\n", line)
	}
}
