package paper

import (
	"bytes"
	"embed"
	"fmt"
	"html/template"
	"slices"
	"strings"

	"holdfast/internal/language"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/store/seats"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
)

//go:embed pages
var pages embed.FS

// sheet is what a template in pages/ shows. Each fits one side of A4 and of Letter.
type sheet struct {
	Language
	guardian.Place
	Name       string // of the vault; may be empty
	Addrs      []string
	Pointer    string        // its DNS name or URL; may be empty
	Embedded   template.HTML // the text that commands read out of the saved page
	Codes      []code
	Words      []string // of the phrase, or the groups of a share
	Commands   []string // that recover from the disks and the copies; none if the kit names neither
	Guardian   Guardian
	IsOwnStore bool // the kit is of one person's disks, so it names no nodes and no operators

	Operators, Guardians names

	values language.Values // of the sentences
}

func (l Language) newSheet(name string, place guardian.Place, p People) *sheet {
	s := &sheet{Language: l, Place: place, Name: name, Addrs: chooseAddrs(place.Bootstrap, printedAddrs, printedBytes)}
	s.Operators, s.Guardians = fitNames(p.Operators, 20, 200), fitNames(p.guardianNames(), 7, 200)
	s.values = language.Values{"threshold": p.Threshold, "of": len(p.Guardians)}
	return s
}

// KitPage returns the page of a kit. It is as secret as the kit, and local.ReadKit reads it.
func (l Language) KitPage(k local.Kit, p People) ([]byte, error) {
	s := l.newSheet(k.Name, placeOf(k), p)
	s.Words = strings.Fields(k.Entropy.Phrase())
	if s.Pointer = k.Pointer; s.Pointer != "" {
		s.Addrs = chooseAddrs(k.Bootstrap, printedAddrs-pointerLines, printedBytes/printedAddrs*(printedAddrs-pointerLines))
	}
	s.IsOwnStore = len(k.Disks) > 0 && k.Pointer == "" && !slices.ContainsFunc(p.Operators, func(name string) bool { return !seats.IsName(name) })
	whole := k.Text()
	places := strings.Join(slices.Concat(k.Disks, k.Copies), "")
	if places != "" {
		s.Commands = k.Commands("kit.txt", "restored")
	}
	if len(places) > codedPlaceBytes {
		k.Disks, k.Copies = nil, nil
	}
	k.Bootstrap = chooseAddrs(k.Bootstrap, codedAddrs, codedBytes-len(k.Pointer))
	return s.render("kit", whole, k.Text(), k.Entropy.Phrase())
}

// Card returns the card of the guardian with index i. It is given no secret.
func (l Language) Card(name string, place guardian.Place, p People, i int) ([]byte, error) {
	s := l.newSheet(name, place, p)
	s.Guardian, s.values["guardian"] = p.Guardians[i], p.Guardians[i].Name
	place.Bootstrap = chooseAddrs(place.Bootstrap, codedAddrs, codedBytes)
	return s.render("card", "", place.Text())
}

// SharePage returns the page of a guardian's share. It is as secret as the share, and
// guardian.ReadContribution reads it.
func (l Language) SharePage(f guardian.ShareFile, holder string, p People) ([]byte, error) {
	s := l.newSheet("", guardian.Place{Vault: f.Vault, Network: f.Network, Bootstrap: f.Bootstrap}, p)
	s.Words = strings.Split(f.Share.Code(), "-")
	s.values["guardian"], s.values["index"] = holder, f.Share.Index
	whole := f.Text()
	f.Bootstrap = chooseAddrs(f.Bootstrap, codedAddrs, codedBytes)
	return s.render("share", whole, f.Text())
}

func placeOf(k local.Kit) guardian.Place {
	return guardian.Place{Vault: k.Vault, Network: k.Network, Bootstrap: k.Bootstrap}
}

// render fills in pages/KIND.html, with a QR code for each coded text.
func (s *sheet) render(kind, embedded string, coded ...string) ([]byte, error) {
	s.Embedded = template.HTML(typed.Embed(embedded)) //nolint:gosec // Embed escapes the text
	for _, text := range coded {
		c, err := newCode(text)
		if err != nil {
			return nil, err
		}
		s.Codes = append(s.Codes, c)
	}
	t, err := template.ParseFS(pages, "pages/"+kind+".html", "pages/parts.html")
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if err := t.Execute(&b, s); err != nil {
		return nil, fmt.Errorf("make page: %w", err)
	}
	return visible.Page(b.Bytes()), nil
}

// Say returns the sentence with that key.
func (s *sheet) Say(key string) (template.HTML, error) {
	text, ok := s.Language.Text[key]
	if !ok {
		return "", fmt.Errorf("language %s has no text %q", s.Tag, key)
	}
	return language.HTML(text, s.values), nil
}

// SayMore is Say for a sentence about n items that were left out.
func (s *sheet) SayMore(key string, n int) (template.HTML, error) {
	s.values["more"] = n
	return s.Say(key)
}

// List returns the steps with that key.
func (s *sheet) List(key string) (steps []template.HTML) {
	for _, text := range s.Steps[key] {
		steps = append(steps, language.HTML(text, s.values))
	}
	return steps
}

// The indexes of the kit's steps that are about a network.
const recoverStep, bootstrapStep, disksStep = 2, 3, 6

// KitSteps returns the steps of a kit. They refer to its Commands, if it has any.
func (s *sheet) KitSteps() (steps []template.HTML, err error) {
	if steps = s.List("kit"); len(s.Commands) > 0 {
		steps[recoverStep], err = s.Say("places_step")
	}
	if err != nil || !s.IsOwnStore {
		return steps, err
	}
	steps[disksStep], err = s.Say("damaged_step")
	return slices.Delete(steps, bootstrapStep, bootstrapStep+1), err
}

// MoreAddrs is the number of addresses that are not printed.
func (s *sheet) MoreAddrs() int { return len(s.Bootstrap) - len(s.Addrs) }
