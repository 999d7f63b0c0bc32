package vaultcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
	"holdfast/recovery/keptkit"
	"holdfast/recovery/paper"
)

// kitRemovedMessage is printed by vault paper --printed.
type kitRemovedMessage struct {
	Files []string `json:"files"` // that were removed
}

func (kitRemovedMessage) MessageType() string { return "kit_removed" }

// keptKit finds the kit of the command's vault on this machine. It asks no node.
func keptKit(a *cli.App) (keptkit.Kept, error) {
	h, err := cli.Home()
	if err != nil {
		return keptkit.Kept{}, err
	}
	id, err := access.VaultID(a)
	if err != nil {
		return keptkit.Kept{}, err
	}
	a.Hints.About(h, a.VaultRef(), id)
	return keptkit.FindAll(h, id), nil
}

func showKept(a *cli.App, k keptkit.Kept) {
	if err := k.ForPrinting(); err != nil {
		a.Warn("the page may lack a disk or an off-site copy: %v", err)
	}
	printed := papers{page: k.Page()}
	a.Report(paperMessage{k.Kit.Vault.String(), printed.files()}, func() {
		showPapers(a, printed)
		a.Say("open it in a browser, print it, and keep it in another building")
		a.Say("then take it off this machine: %v", remedy.Command{"vault", "paper", "--printed"})
	})
}

// notePlaces takes the owner's word that the paper names all disks and copies.
func notePlaces(ctx context.Context, a *cli.App) error {
	h, err := cli.Home()
	if err != nil {
		return err
	}
	name, err := h.Find(a.VaultRef())
	if err != nil {
		return err
	}
	p, err := h.Load(name)
	if err != nil {
		return err
	}
	added := keptkit.NotOnPaper(h, p)
	if err := keptkit.NotePaper(h, added); err != nil {
		return err
	}
	for _, place := range slices.Concat(added.Disks, added.Copies) {
		if at, err := remote.ParseAddress(place); err == nil && at.IsFriend() {
			place = "the address of " + destination.KnownIn(h).At(at).Place()
		}
		a.Say("noted: your paper names %s", place)
	}
	a.Say("the paper lacks no disk and no copy that this machine knows")
	if len(added.Disks)+len(added.Copies) > 0 {
		return nil // the owner may have meant only those
	}
	return noteAddresses(ctx, a, h, p)
}

// removeKept removes the kit's files once the owner has typed words from a copy.
func removeKept(ctx context.Context, a *cli.App) error {
	k, err := keptKit(a)
	if err == nil && len(k.Files) > 0 {
		err = askAndRemove(ctx, a, k)
	}
	if err != nil {
		return err
	}
	a.Report(kitRemovedMessage{prose.ListOf(k.Removable())}, func() {
		switch {
		case len(k.Files) == 0:
			a.Printf("there is no kit to remove where setup has put it\n")
			a.Say("to search for other copies: %v", remedy.Command{"doctor"})
		case len(k.Staying()) > 0:
			a.PrintSentence(stayingKit(k.Staying()))
		default:
			a.Printf("the words are right, and the kit is removed from this machine\n")
		}
	})
	return nil
}

// stayingKit advises no deletion, since the typed words may have come from these very files.
func stayingKit(files []string) string {
	return "the words are right; these secret files stay, so take them or their disk away from this machine: " + strings.Join(files, ", ")
}

func askAndRemove(ctx context.Context, a *cli.App, k keptkit.Kept) error {
	if !a.CanAsk() {
		return exit.WithRemedy(errors.New("the kit was not removed, because words from your copy must be typed first"), exit.Usage,
			remedy.Stepf("run the same command on a terminal, or use the web UI: %v", remedy.Command{"ui"}))
	}
	cli.Writef(a.Err, "type three words from your copy of the kit, not from a file on this machine\n")
	for _, file := range k.Removable() {
		cli.Writef(a.Err, "  this then removes %s\n", cli.FileName(file))
	}
	answers := map[int]string{}
	for _, q := range paper.Quiz(k.Kit.Entropy) {
		err := a.AskHidden(ctx, fmt.Sprintf("word %d", q.Number), func(text string) error {
			answers[q.Number] = strings.TrimSpace(text)
			return nil
		})
		if err != nil {
			return err
		}
	}
	if err := k.Remove(answers); err != nil {
		return exit.WithHint(err, exit.Failed, "compare your copy with "+k.Page()+", and run the same command again")
	}
	return nil
}
