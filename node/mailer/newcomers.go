package mailer

import "holdfast/ledger"

// mostNewcomers is how many a letter names.
const mostNewcomers = 5

// newcomer is an operator that a request would admit, as the network's list names it and its inviter.
type newcomer struct{ name, inviter string }

func (m *Mailer) newcomers(before, after ledger.Charter) (all []newcomer) {
	if m.Participants == nil {
		return nil
	}
	l := m.Participants()
	if l == nil {
		return nil
	}
	for _, p := range l.Participants() {
		inviter, invited := l.Participant(p.InvitedBy)
		isNew := after.Admits(p.Key) && !before.Admits(p.Key)
		if invited && isNew && len(all) < mostNewcomers {
			all = append(all, newcomer{p.Label, inviter.Label})
		}
	}
	return all
}
