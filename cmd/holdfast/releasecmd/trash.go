package releasecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/failure"
)

func TrashCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "trash", Short: "list deleted snapshots, and bring them back",
		Example: "  holdfast trash list\n  holdfast trash undo --all\n  holdfast restore 9e07c1aa --from-trash --target /srv/restore",
	}
	c.AddCommand(trashList(a), trashUndo(a))
	return cli.Group(c)
}

// openTrash is the trash as one person reaches it.
type openTrash struct {
	requests.Trash
	session  *vault.Session // nil for a visitor
	takeBack func(context.Context, []ident.CID) ([]ident.CID, error)
}

// incomplete returns an error if too few members answered to rule out further deletions.
func (t openTrash) incomplete() error {
	if t.Doubt == nil {
		return nil
	}
	return exit.AwaitNodes(failure.WorkError{Work: "there may be more in the trash", Err: t.Doubt}, exit.Network, remedy.Stepf("run the same command again when more operators answer"))
}

// inTrash opens the trash for do: through this machine's device, or as a visitor.
func inTrash(ctx context.Context, a *cli.App, f access.VisitorFlags, do func(openTrash) error) error {
	if f.Visits(a) {
		return visitTrash(ctx, a, f, do)
	}
	s, st, err := a.Synced(ctx)
	if err != nil {
		return withoutDevice(err)
	}
	defer s.Close()
	t := s.Requests.Trash()
	t.Doubt = cmp.Or(st.Enough(), t.Doubt)
	return do(openTrash{t, s, func(ctx context.Context, entries []ident.CID) ([]ident.CID, error) {
		return s.Requests.TakeBack(ctx, entries, ident.PrivateKey{})
	}})
}

func visitTrash(ctx context.Context, a *cli.App, f access.VisitorFlags, do func(openTrash) error) error {
	v, key, err := access.VisitAs(ctx, a, f)
	if err != nil {
		return err
	}
	defer v.Close()
	t, err := v.Trash(ctx)
	if err != nil {
		return err
	}
	// The machine's default vault may be the guardian's own, whose empty trash would mislead.
	// If too few members answer, a newer charter may name the guardian.
	if f.Place.Key != "" && a.Vault == "" && t.Doubt == nil {
		if _, ok := v.Charter().Guardian(key.Public()); !ok {
			return exit.Usagef("%s is no guardian's key of vault %s; name the vault that you guard with --vault ID", f.Place.Key, v.Charter().ID())
		}
	}
	return do(openTrash{t, nil, func(ctx context.Context, entries []ident.CID) ([]ident.CID, error) {
		return v.TakeBack(ctx, entries, key)
	}})
}

func trashList(a *cli.App) *cobra.Command {
	var f access.VisitorFlags
	c := &cobra.Command{
		Use: "list", Short: "list deleted snapshots that can still be brought back", Args: cli.Exactly(0),
		Example: "  holdfast trash list\n  holdfast trash list --key anna.key",
		RunE: func(c *cobra.Command, _ []string) error {
			return inTrash(c.Context(), a, f, func(t openTrash) error { return listTrash(c.Context(), a, t) })
		},
	}
	f.Add(c)
	return c
}

func listTrash(ctx context.Context, a *cli.App, t openTrash) error {
	all, known := t.List(ctx), map[ident.CID]catalog.Snapshot{}
	if t.session != nil {
		var err error
		if known, err = t.session.Catalog.Deleted(ctx, entriesOf(all)); err != nil {
			return err
		}
	}
	for _, x := range all {
		printTrashed(a, x, known[x.Entry])
	}
	doubt := t.incomplete()
	if doubt != nil {
		a.Warn("%v", doubt)
	}
	if len(all) == 0 {
		if doubt == nil {
			a.Say("the trash is empty")
		}
		return nil
	}
	a.Say("%s in the trash; next: %v, or --all", prose.Plural(len(all), "snapshot"), remedy.Command{"trash", "undo", "SNAP"})
	return a.Written(nil, remedy.Stepf("free disk space and run the same command again"))
}

func entriesOf(all []requests.Trashed) (entries []ident.CID) {
	for _, x := range all {
		entries = append(entries, x.Entry)
	}
	return entries
}

// trashedMessage is printed by trash list for each deleted snapshot. A visitor gets no fields of the snapshot.
type trashedMessage struct {
	ID      string `json:"id"` // of the snapshot
	ShortID string `json:"short_id"`
	*snaps.Message
	Request   string    `json:"request"`
	DeletedAt cli.Time  `json:"deleted_at,omitzero"` // when it went into the trash
	UndoUntil *cli.Time `json:"undo_until,omitzero"` // absent if too few members answered
}

func (trashedMessage) MessageType() string { return "trashed" }

// printTrashed prints one line. The snapshot is zero for a visitor.
func printTrashed(a *cli.App, x requests.Trashed, snap catalog.Snapshot) {
	a.ReportFunc(func() cli.Message {
		m := trashedMessage{ID: x.Entry.Hex(), ShortID: x.Entry.Hex()[:8], Request: x.Request.Hex(), DeletedAt: cli.Time(x.At)}
		if snap.Link.CID.Defined() {
			described := snaps.MessageOf(snap)
			m.Message = &described
		}
		if !x.Unknown {
			m.UndoUntil = (*cli.Time)(&x.Until)
		}
		return m
	}, func() {
		what, until := "", "too few "+a.Terms("members", "disks")+" answered to say until when"
		if snap.Open {
			what = typed.FormatTime(snap.When()) + "  " + snap.Info.Host + "  " + snaps.SourceText(snap) + "  "
		}
		if !x.Unknown {
			until = "until " + typed.FormatTime(x.Until)
		}
		a.PrintFolded(deleting.UnderLine, fmt.Sprintf("%.8s  %sdeleted by request %.8s; %s", x.Entry.Hex(), what, x.Request.Hex(), until))
	})
}

func trashUndo(a *cli.App) *cobra.Command {
	var f access.VisitorFlags
	var all bool
	c := &cobra.Command{
		Use: "undo SNAP|REQUEST... | --all", Short: "bring deleted snapshots back",
		Long: "Undoes every request that deleted the snapshots, which also brings back the other snapshots of\n" +
			"these requests. A device with full rights, the owner (--phrase-file) or one guardian (--key) can\n" +
			"do this until the trash period ends.",
		Example: "  holdfast trash undo 9e07c1aa\n  holdfast trash undo --all --key anna.key",
		RunE: func(c *cobra.Command, args []string) error {
			if all == (len(args) > 0) {
				return exit.Usagef("name the snapshots to bring back, or give --all alone")
			}
			if err := f.CheckSigner(); err != nil {
				return err
			}
			return inTrash(c.Context(), a, f, func(t openTrash) error { return undoTrash(c.Context(), a, t, args) })
		},
	}
	f.Add(c)
	c.Flags().BoolVar(&all, "all", false, "bring back everything that is in the trash")
	return c
}

// undoTrash takes back what refs name; everything if there are none.
func undoTrash(ctx context.Context, a *cli.App, t openTrash, refs []string) error {
	var entries []ident.CID
	var doubt error
	if len(refs) == 0 {
		entries, doubt = entriesOf(t.List(ctx)), t.incomplete()
	}
	for _, ref := range refs {
		found, err := t.Find(ref)
		if errors.Is(err, requests.ErrNotInTrash) && t.Doubt != nil {
			a.Warn("%v", err)
			return t.incomplete()
		}
		if err != nil {
			return err
		}
		entries = append(entries, found...)
	}
	if len(entries) == 0 {
		if doubt == nil {
			a.Say("the trash is empty")
		}
		return doubt
	}
	back, err := t.takeBack(ctx, entries)
	deleting.PrintTakenBack(a, back)
	if len(back) > 0 {
		deleting.SayAfterUndo(a)
	}
	return cmp.Or(deleting.WhoMayUndo(err), doubt)
}
