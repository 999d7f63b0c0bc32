package health

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/follow"
	"holdfast/vault/status"
)

// Handover names the seats of a store that other operators have taken.
type Handover struct {
	Moving []string // still needed
	Spare  []string // still running on this machine, although all their data is proved elsewhere
}

// HandoverOf judges the former seats by a status of now.
func HandoverOf(s *vault.Session, st status.Status) (h Handover) {
	for _, m := range follow.HandedOver(s.Replica.Chain(), s.Replica.Chain().First()) {
		at := slices.IndexFunc(st.Holders, func(holder status.HolderStatus) bool { return holder.Node == m.Node })
		holds := at >= 0
		hasLogs := st.Buckets.Without(map[ident.PublicKey]bool{m.Node: true}).Missing > st.Buckets.Without(nil).Missing
		switch {
		case s.Replica.Charter().Admits(m.Operator): // it stays a holder
		case holds && st.Holders[at].Err != nil && !runsHere(s, m.Name): // it may be dead, and the verdict says what is missing
		case holds || hasLogs:
			h.Moving = append(h.Moving, m.Name)
		case st.Whole() && runsHere(s, m.Name):
			h.Spare = append(h.Spare, m.Name)
		}
	}
	slices.Sort(h.Moving)
	slices.Sort(h.Spare)
	return h
}

func runsHere(s *vault.Session, name string) bool {
	layout, err := seats.Load(s.Replica.Home.Dir)
	if err != nil || layout.Network() != s.Replica.Charter().Network {
		return false
	}
	return slices.ContainsFunc(layout.Active(), func(seat seats.Seat) bool { return seat.Name() == name })
}

// holdsBackHandover reports whether seats could be handed over, and that is not the step to advise.
func (f Facts) holdsBackHandover() bool { return f.Growth.Others > 0 && !f.Growth.Advised }
