package web

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"net/http"
	"slices"

	"holdfast/health"
	"holdfast/recovery/keptkit"
	"holdfast/web/overview"
)

// keptKit has no files if the kit is not on this machine.
func (s *Server) keptKit(v *vaultState) keptkit.Kept {
	p, err := s.cfg.Home.Load(v.name)
	if err != nil {
		return keptkit.Kept{}
	}
	return keptkit.FindAll(s.cfg.Home, p.Vault)
}

func (s *Server) showKeptKit(w http.ResponseWriter, r *http.Request, v *vaultState) {
	kept := s.keptKit(v)
	_ = kept.ForPrinting() // otherwise the note about the missing places stays
	s.serveKit(w, r, kept.Files)
}

// kitRow also stands for the places that a paper would lack, since the page for printing has them.
func kitRow(v *vaultState, f overview.Facts) concern {
	next := say("kit_about")
	if health.Has(f.Concerns, health.KitLacksPlace) {
		next.then = []phrase{say("kit_changed")}
	}
	buttons := []link{{URL: v.url + "/kit", Text: say("kit_open")}, v.button("printed")}
	return concern{Tone: still, Text: say("kit_here"), Next: next, Buttons: buttons}
}

// paperRow names the places that the printed kit lacks. A command prints the address of a friend.
func paperRow(f overview.Facts) concern {
	places, next := slices.Clone(f.NotOnPaper), say("kit_lacks_place_next")
	for _, c := range f.Copies {
		if at := slices.Index(places, c.Address); at >= 0 && c.Name != "" {
			places[at], next = c.Name, say("kit_lacks_friend_next")
		}
	}
	return concern{Tone: still, Text: say("kit_lacks_place", "places", places), Next: next}
}

// askedWords returns one number from each printed column. They stay the same throughout an attempt.
func askedWords(o *order) (numbers []int) {
	const rows = 8
	drawn := crc32.ChecksumIEEE([]byte(o.get("run")))
	for column := range keptkit.Asked {
		numbers = append(numbers, column*rows+int(drawn%rows)+1)
		drawn /= rows
	}
	return numbers
}

func printedForm(o *order) (f form) {
	kept := o.keptKit(o.Vault)
	if len(kept.Files) == 0 {
		return obstacle(say("kit_gone"))
	}
	for _, number := range askedWords(o) {
		f.Fields = append(f.Fields, input{Kind: inputSecret, Name: fmt.Sprint("word-", number), Label: say("kit_word", "number", number)})
	}
	if files := kept.Removable(); len(files) > 0 {
		f.Fields[len(f.Fields)-1].About = say("kit_removes", "files", files)
	}
	return f
}

func removeKit(_ context.Context, o *order) (report, error) {
	answers := map[int]string{}
	for _, number := range askedWords(o) {
		answers[number] = o.get(fmt.Sprint("word-", number))
	}
	switch err := o.keptKit(o.Vault).Remove(answers); {
	case errors.Is(err, keptkit.ErrUnproved):
		return refuse(say("kit_words_differ"))
	case err != nil:
		return report{}, err
	}
	return succeed(say("kit_confirmed"), say("kit_keep_copy"))
}
