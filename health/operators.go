package health

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault/replica"
	"holdfast/vault/status"
)

func (f Facts) ofVotes() []concern.Concern {
	v := f.Status.Voters
	if len(v.Lost) == 0 {
		return nil
	}
	c := warning(VotesLost, "", v.Names()+"; "+UntilStuck(v), f.PlanFor(f.Status.NextForVotes(f.Standing))...)
	return []concern.Concern{f.inOwnWords(c)}
}

// ofOperators lists the operators that do not do their part. The others make up for that, so a route hears of it
// only if it lasts. Each absence has its own time.
func (f Facts) ofOperators() (all []concern.Concern) {
	for _, name := range f.Silent() {
		if !slices.ContainsFunc(f.Status.Voters.Lost, func(m replica.LostMember) bool { return m.Name == name }) {
			next := f.PlanFor(f.Status.BringBackOrReplace([]string{name}))
			fault := "does not answer"
			if refused := f.Refused().Among(name); len(refused) > 0 {
				fault = "answers but refuses: " + refused[0].Reason
			}
			all = append(all, warning(OperatorAway, name, "operator "+name+" of vault "+f.Name+" "+fault, next...))
		}
	}
	if names := f.Standing.Unproved; len(names) > 0 {
		all = append(all, warning(HistoryWithheld, "", "some of the vault's history is withheld by "+prose.Some(names), HintVerbose().Step()))
	}
	if names := f.troubled(); len(names) > 0 {
		subject := "not all is well with " + prose.Plural(len(names), "operator") + ": " + prose.Some(names)
		c := warning(OperatorTrouble, "", subject, HintVerbose().Step())
		if partial := f.Status.LackingVolumes(); len(partial) > 0 {
			c = c.With(f.PlanFor(f.Status.BringBack(partial))...)
		}
		all = append(all, c)
	}
	for i := range all {
		all[i] = f.inOwnWords(all[i])
		all[i].Wait = concern.Patience
	}
	return all
}

// troubled names the operators that answer, and have not proved all that they hold or how they are reached.
func (f Facts) troubled() (names []string) {
	for _, h := range f.Status.Holders {
		if h.State == ledger.HolderDraining { // that it leaves is a concern of its own
			h.State = ledger.HolderOK
		}
		if h.Err == nil && Trouble(h) != "" {
			names = append(names, h.Name)
		}
	}
	for _, r := range f.Status.Reach.Relayed {
		if len(r.Through) == 0 {
			names = append(names, r.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ofEvidence has one concern for each set of members, and for each device, that has signed twice.
func (f Facts) ofEvidence() (all []concern.Concern) {
	next := remedy.Stepf("to keep the proof: %v", remedy.Command{"status", "--json"})
	for _, e := range f.Evidence {
		c := warning(SignedTwice, e.Device, Accusation(e), next)
		if len(e.Members) > 0 {
			c = critical(VotedTwice, strings.Join(e.Members, ","), c.Subject, next)
		}
		if !slices.ContainsFunc(all, func(have concern.Concern) bool { return have.Kind == c.Kind && have.Key == c.Key }) {
			all = append(all, c)
		}
	}
	return all
}

// Accusation says who has signed twice.
func Accusation(e status.Accusation) string {
	if len(e.Members) > 0 {
		return fmt.Sprintf("%s have voted for two entries at height %d of device %s: they are dishonest, or were restored from an older disk image",
			strings.Join(e.Members, ", "), e.Place.Height, e.Device)
	}
	return fmt.Sprintf("device %s has signed two entries for height %d: an interrupted run lost its draft, or its key is in use elsewhere",
		e.Device, e.Place.Height)
}
