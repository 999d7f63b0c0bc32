package vaultcmd

import (
	"cmp"
	"context"
	"errors"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/recovery/keptkit"
	"holdfast/recovery/paper"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

// paperFlags are the flags of `vault paper`.
type paperFlags struct {
	phrase, page, language, pointer string
	bootstrap                       []string
	printed, noted                  bool
}

func vaultPaper(a *cli.App) *cobra.Command {
	var f paperFlags
	c := &cobra.Command{
		Use: "paper [--phrase-file FILE]", Short: "write the recovery kit as a page for printing, and the guardians' cards", Args: cli.Exactly(0),
		Long: "Writes the kit as an HTML page with the members' current addresses, the store's disks and the\n" +
			"off-site copies, and beside it a card for each guardian.\n" +
			"The page is as secret as the kit; the cards hold no secret. No file is replaced.\n" +
			"If the vault cannot be reached, the page is made from the kit alone, without cards.\n\n" +
			"Without --phrase-file it names the page that is still on this machine. Once you have a copy,\n" +
			"--printed asks for three of its words, and then removes the kit that setup has left here.",
		Example: "  holdfast vault paper\n  holdfast vault paper --printed\n" +
			"  holdfast vault paper --phrase-file kit.txt\n  holdfast vault paper --phrase-file words.txt --bootstrap ADDR --page /media/stick/kit.html",
		RunE: func(c *cobra.Command, _ []string) error { return runPaper(c.Context(), a, f) },
	}
	fl := c.Flags()
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	fl.StringVar(&f.page, "page", "", "where to write the page (default: beside the kit, ending in .html)")
	fl.StringSliceVar(&f.bootstrap, "bootstrap", nil, "address of a node (multiaddr), or a file with one address per line")
	fl.StringVar(&f.pointer, "pointer", "", access.KitPointerHelp)
	fl.BoolVar(&f.printed, "printed", false, "ask for three words of your copy, then remove the kit that setup has left here")
	fl.BoolVar(&f.noted, "noted", false, "confirm that you have written the missing disks, copies or addresses on your paper")
	guarding.LanguageFlag(c.Flags(), &f.language)
	return c
}

func runPaper(ctx context.Context, a *cli.App, f paperFlags) error {
	switch {
	case f.noted && (f.printed || f.phrase+f.page != ""):
		return exit.Usagef("--noted cannot be used with --printed, --phrase-file or --page")
	case f.noted:
		return notePlaces(ctx, a)
	case f.printed && f.phrase+f.page != "":
		return exit.Usagef("--printed asks for words from your copy, and goes with neither --phrase-file nor --page")
	case f.printed:
		return removeKept(ctx, a)
	case f.phrase != "":
		return writePaper(ctx, a, f)
	}
	kept, _ := keptKit(a) // without it, --phrase-file is asked for
	if len(kept.Files) > 0 && f.page == "" {
		showKept(a, kept)
		return nil
	}
	if ofSetup := len(kept.Files) - len(kept.Named()); ofSetup > 0 {
		f.phrase = kept.Files[ofSetup-1]
	}
	return writePaper(ctx, a, f)
}

func writePaper(ctx context.Context, a *cli.App, f paperFlags) error {
	language, err := guarding.LanguageOf(f.language)
	if err != nil {
		return err
	}
	if f.phrase == "-" && f.page == "" {
		return exit.Usagef("--page is needed when the kit comes from standard input")
	}
	kit, err := a.ReadKit(f.phrase)
	if err != nil {
		return err
	}
	if kit.Pointer, err = access.PlaceForKit(cmp.Or(f.pointer, kit.Pointer)); err != nil {
		return exit.WithHint(err, exit.Usage, "correct --pointer, or the kit's pointer line")
	}
	page := cmp.Or(f.page, paper.PagePath(f.phrase))
	if err := local.Absent(page); err != nil {
		return exit.WithHint(err, exit.Usage, "name another file with --page")
	}
	kit, people, err := completeKit(ctx, a, kit, f.bootstrap)
	if err != nil {
		return err
	}
	if err := writePage(language, page, kit, people); err != nil {
		return err
	}
	a.NoteKitFiles(page)
	printed := papers{page, writeCards(a, language, page, kit, people)}
	a.Report(paperMessage{kit.Vault.String(), printed.files()}, func() {
		showPapers(a, printed)
		a.Say("print %s and keep it in a safe place, away from this machine; then delete the file: it holds the words", page)
	})
	return nil
}

// writePage adds the disks and copies that this machine knows.
func writePage(l paper.Language, page string, kit local.Kit, people paper.People) error {
	h, homeless := cli.Home()
	if homeless != nil {
		return l.WriteKit(page, kit, people)
	}
	kit = keptkit.WithPlaces(h, kit)
	if err := l.WriteKit(page, kit, people); err != nil {
		return err
	}
	_ = keptkit.NotePaper(h, kit) // otherwise status asks for the places again
	return nil
}

// completeKit adds what the network knows. A kit that names its vault is printed without that
// if need be, but never with words that are known to be another vault's.
func completeKit(ctx context.Context, a *cli.App, kit local.Kit, bootstrap []string) (local.Kit, paper.People, error) {
	addrs, err := a.Addresses(bootstrap)
	if err != nil {
		return kit, paper.People{}, err
	}
	if len(addrs) == 0 {
		addrs = presentAddresses(ctx, a, kit) // those of the kit may all be out of date
	}
	if len(addrs)+len(kit.Bootstrap) == 0 && kit.Pointer == "" {
		return kit, paper.People{}, exit.Usagef("--bootstrap is needed: the file holds no bootstrap line")
	}
	var whole local.Kit
	var people paper.People
	err = access.KitPointer(a).Find(ctx, kit, addrs, func(addrs []string) (err error) {
		whole, people, err = paper.Complete(ctx, kit, addrs, a.Options())
		return err
	})
	if err == nil || !kit.Vault.Defined() || errors.Is(err, lookup.ErrWrongWords) || ctx.Err() != nil {
		return whole, people, err
	}
	a.Warn("the page is a copy of the kit that was not compared with the vault, and there are no cards: %v", err)
	kit.Bootstrap = append(addrs, kit.Bootstrap...)
	return kit, paper.People{}, nil
}

// papers are the files that were written for printing.
type papers struct {
	page  string // empty if there is none
	cards []string
}

// firstPapers writes the papers of a new vault. The vault exists and its kit is safe, so a
// failure is only a warning.
func firstPapers(a *cli.App, l paper.Language, kitFile string, kit local.Kit, p local.Profile) papers {
	page := paper.PagePath(kitFile)
	charter, err := ledger.VerifyFirstCharter(p.Charter)
	people := paper.PeopleOf(charter)
	if err == nil {
		err = l.WriteKit(page, kit, people)
	}
	if err != nil {
		a.Warn("no page for printing was written for this vault: %v; make it with %v", err, remedy.Command{"vault", "paper", "--phrase-file", "KIT", "--page", "FILE"})
		return papers{}
	}
	return papers{page, writeCards(a, l, page, kit, people)}
}

func writeCards(a *cli.App, l paper.Language, page string, kit local.Kit, people paper.People) (cards []string) {
	for i, g := range people.Guardians {
		path, err := l.WriteCard(page, kit, people, i)
		if err != nil {
			a.Warn("no card was written for guardian %s: %v", g.Name, err)
			continue
		}
		cards = append(cards, path)
	}
	return cards
}

// files returns nil if no page was written.
func (p papers) files() *paperFiles {
	if p.page == "" {
		return nil
	}
	return &paperFiles{Page: p.page, Cards: prose.ListOf(p.cards)}
}

func showPapers(a *cli.App, p papers) {
	if p.page != "" {
		a.Printf("page %s (for printing; as secret as the kit)\n", cli.FileName(p.page))
	}
	for _, card := range p.cards {
		a.Printf("card %s (for that guardian; not secret)\n", cli.FileName(card))
	}
}
