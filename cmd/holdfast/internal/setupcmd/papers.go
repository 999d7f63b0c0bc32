package setupcmd

import (
	"holdfast/ledger"
	"holdfast/vault/paper"
)

// papersLeft says what to do with the kit and the cards, by the files that are there now. It asks no node.
func (s *session) papersLeft() []todoJSON {
	p, err := s.home.Load(s.name)
	if err != nil || p.Vault != s.written.Vault {
		return nil
	}
	charter := s.charter
	if !s.id.Defined() {
		charter, _ = p.FirstCharter() // the vault was not opened, and that error is reported
	}
	return s.papersOf(charter)
}

func (s *session) papersOf(charter ledger.Charter) (all []todoJSON) {
	if files := s.written.Files(); len(files) > 0 {
		what := "the kit"
		if files[0] == paper.PagePath(s.written.File) {
			what = "the kit's page"
		}
		all = append(all,
			todoJSON{"print_kit", "Print " + what + ", and keep it in another building:", files[:1]},
			todoJSON{"delete_kit", "Then remove these secret files with \"holdfast vault paper --printed\":", files})
	}
	if cards := s.written.Cards(s.name, charter); len(cards) > 0 {
		all = append(all, todoJSON{"hand_out_cards", "Give each guardian their card, which says what to do:", cards})
	}
	return all
}

// announcePapers ends the step kit. The first backup can take hours, and the kit must not wait for it.
func (s *session) announcePapers(st state, verdict string) {
	left := s.papersLeft()
	if s.JSON {
		s.Emit(stepMessage{"kit", st, verdict, left})
	}
	if s.showsCaption() { // see backupCaption
		return
	}
	s.say("%s Do this now, while setup goes on:", verdict)
	s.showTodo(left)
	s.line("")
}
