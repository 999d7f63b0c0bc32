package main

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/ledger"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/lookup"
	"holdfast/vault/paper"
)

// paperFlags are the flags of `vault paper`.
type paperFlags struct {
	phrase, page, language, pointer string
	bootstrap                       []string
}

func vaultPaper(a *app) *cobra.Command {
	var f paperFlags
	c := &cobra.Command{
		Use: "paper --phrase-file FILE", Short: "write the recovery kit as a page for printing, and the guardians' cards", Args: exactly(0),
		Long: "Writes the kit as an HTML page with the members' current addresses, and beside it a card for each\n" +
			"guardian. The page is as secret as the kit; the cards hold no secret. No file is replaced.\n" +
			"If the vault cannot be reached, the page is made from the kit alone, without cards.",
		Example: "  holdfast vault paper --phrase-file kit.txt\n  holdfast vault paper --phrase-file words.txt --bootstrap ADDR --page /media/stick/kit.html",
		RunE:    func(c *cobra.Command, _ []string) error { return a.paper(c.Context(), f) },
	}
	fl := c.Flags()
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	fl.StringVar(&f.page, "page", "", "where to write the page (default: beside the kit, ending in .html)")
	fl.StringSliceVar(&f.bootstrap, "bootstrap", nil, "address of a node (multiaddr), or a file with one address per line")
	fl.StringVar(&f.pointer, "pointer", "", kitPointerHelp)
	languageFlag(c, &f.language)
	return c
}

func languageFlag(c *cobra.Command, tag *string) {
	c.Flags().StringVar(tag, "language", paper.English, "language of the pages for printing: "+strings.Join(paper.Languages(), ", "))
}

func languageOf(tag string) (paper.Language, error) {
	l, err := paper.LoadLanguage(cmp.Or(tag, paper.English))
	if errors.Is(err, paper.ErrLanguage) {
		err = usagef("--language: %w", err)
	}
	return l, err
}

func (a *app) paper(ctx context.Context, f paperFlags) error {
	language, err := languageOf(f.language)
	if err != nil {
		return err
	}
	if f.phrase == "-" && f.page == "" {
		return usagef("--page is needed when the kit comes from standard input")
	}
	kit, err := a.readKit(f.phrase)
	if err != nil {
		return err
	}
	if kit.Pointer, err = placeForKit(cmp.Or(f.pointer, kit.Pointer)); err != nil {
		return withHint(err, exitUsage, "correct --pointer, or the kit's pointer line")
	}
	page := cmp.Or(f.page, paper.PagePath(f.phrase))
	if err := local.Absent(page); err != nil {
		return withHint(err, exitUsage, "name another file with --page")
	}
	kit, people, err := a.completeKit(ctx, kit, f.bootstrap)
	if err != nil {
		return err
	}
	if err := language.WriteKit(page, kit, people); err != nil {
		return err
	}
	printed := papers{page, a.writeCards(language, page, kit, people)}
	if a.json {
		a.emit(printed.addTo(map[string]any{"message_type": "paper", "vault": kit.Vault.String()}))
		return nil
	}
	a.showPapers(printed)
	a.say("print %s and keep it in a safe place, away from this machine; then delete the file: it holds the words", page)
	return nil
}

// completeKit adds what the network knows. A kit that names its vault is printed without that
// if need be, but never with words that are known to be another vault's.
func (a *app) completeKit(ctx context.Context, kit local.Kit, bootstrap []string) (local.Kit, paper.People, error) {
	addrs, err := a.addresses(bootstrap)
	if err != nil {
		return kit, paper.People{}, err
	}
	if len(addrs)+len(kit.Bootstrap) == 0 && kit.Pointer == "" {
		return kit, paper.People{}, usagef("--bootstrap is needed: the file holds no bootstrap line")
	}
	var whole local.Kit
	var people paper.People
	err = a.orByPointer(ctx, kit, addrs, func(addrs []string) (err error) {
		whole, people, err = paper.Complete(ctx, kit, addrs, a.options())
		return err
	})
	if err == nil || !kit.Vault.Defined() || errors.Is(err, lookup.ErrWrongWords) || ctx.Err() != nil {
		return whole, people, err
	}
	a.warn("the page is a copy of the kit that was not compared with the vault, and there are no cards: %v", err)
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
func (a *app) firstPapers(l paper.Language, kitFile string, kit local.Kit, p local.Profile) papers {
	page := paper.PagePath(kitFile)
	charter, err := ledger.VerifyFirstCharter(p.Charter)
	people := paper.PeopleOf(charter)
	if err == nil {
		err = l.WriteKit(page, kit, people)
	}
	if err != nil {
		a.warn("no page for printing was written for this vault: %v; make it with holdfast vault paper --phrase-file KIT --page FILE", err)
		return papers{}
	}
	return papers{page, a.writeCards(l, page, kit, people)}
}

func (a *app) writeCards(l paper.Language, page string, kit local.Kit, people paper.People) (cards []string) {
	for i, g := range people.Guardians {
		path, err := l.WriteCard(page, kit, people, i)
		if err != nil {
			a.warn("no card was written for guardian %s: %v", g.Name, err)
			continue
		}
		cards = append(cards, path)
	}
	return cards
}

func (p papers) addTo(fields map[string]any) map[string]any {
	if p.page != "" {
		fields["page"], fields["cards"] = p.page, listOf(p.cards)
	}
	return fields
}

func (a *app) showPapers(p papers) {
	if p.page != "" {
		a.printf("page %s (for printing; as secret as the kit)\n", fileName(p.page))
	}
	for _, card := range p.cards {
		a.printf("card %s (for that guardian; not secret)\n", fileName(card))
	}
}

// keepSharePage writes a guardian's share as a page for printing.
func (a *app) keepSharePage(l paper.Language, own devices.OwnShare, holder, path string) error {
	page, err := l.SharePage(own.File, holder, paper.PeopleOf(own.Charter))
	if err != nil {
		return err
	}
	if err := local.WriteNew(path, page); err != nil {
		return err
	}
	if a.json {
		a.emit(map[string]any{"message_type": "paper", "vault": own.File.Vault.String(), "page": path})
		return nil
	}
	a.printf("page %s (for printing; as secret as your key)\n", fileName(path))
	a.say("print %s and keep it apart from your key file; then delete the file", path)
	return nil
}
