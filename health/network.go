package health

import (
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/follow"
	"holdfast/vault/holders"
	"holdfast/vault/status"
)

// ofNetwork says what a closed network asks of the charter.
func (f Facts) ofNetwork() []concern.Concern {
	switch {
	case f.Store.IsBehindCopy(): // no change can pass
		return nil
	case f.Urgent():
		next, kit := f.nextToFollow()
		return []concern.Concern{warning(ChangeUrgent, "", "a change is urgent"+prose.Mark(kit, ", so fetch the kit")+": "+f.DueText(), next...)}
	case len(f.Due) > 0 && requests.PendingFor(f.Cases, f.Charter).Appoints != nil: // it would void that request
		return nil
	case f.Moves.Folder != "": // an old vault needs no newcomers
		return nil
	case f.holdsBackHandover(): // ofPlaces names a copy, or a move
		return nil
	case len(f.Due) > 0:
		return []concern.Concern{note(ChangeDue, "a change is due", f.nextWhenDue())}
	}
	return nil
}

// nextWhenDue is the step for a change that can wait. Once it is requested, the kit is of no use until its last step.
func (f Facts) nextWhenDue() remedy.Remedy {
	if p := f.dueRequest(); p.Request != "" {
		return NextWhileWaiting(f.Charter, p, FollowNetwork())
	}
	return remedy.Remedy{Kind: ChangeOperators, Command: FollowNetwork()}
}

// dueRequest returns the owner's open request for what is due; zero if there is none.
func (f Facts) dueRequest() holders.Pending {
	var due []ident.PublicKey
	for _, i := range f.Due {
		due = append(due, i.Key)
	}
	return requests.PendingFor(f.Cases, f.Charter, due...)
}

// nextToFollow is the step for an urgent change. Kit reports that the owner can take it now.
func (f Facts) nextToFollow() (next remedy.Plan, kit bool) {
	if !f.Status.Voters.Accept() { // no change passes without a quorum
		step := f.Status.NextForBackups(f.Standing)
		return f.PlanFor(step), step.Kind != status.StepBringBack
	}
	if f.Charter.Follows() {
		return f.nextWhileFollowing(), false
	}
	needsMoreThanKeys := slices.ContainsFunc(f.Due, func(i follow.Item) bool { return i.Urgent && i.Kind != follow.Renew })
	if !needsMoreThanKeys { // the alarms of owners, operators and guardians then name the same command
		return f.PlanFor(f.Status.NextForVotes(f.Standing)), true
	}
	if gone := f.goneOperators(); len(gone) > 0 && len(f.Status.Voters.Lost) == 0 {
		if next := f.replacementInNetwork(f.Status.BringBackOrReplace(gone)); next != nil {
			return next, false // the server may come back, or be rebuilt
		}
	}
	i := slices.IndexFunc(f.Ends, func(e holders.End) bool { return e.Kind == holders.EndDeparture && len(e.Remedy.Steps) == 0 })
	if i >= 0 && !slices.ContainsFunc(f.Due, func(i follow.Item) bool { return i.Urgent && i.Kind != follow.Leaves }) {
		return remedy.Plan{departureNext(f.Ends[i], f.Charter)}, false // no operator can take over yet
	}
	var waiting []ident.PublicKey
	for _, i := range f.Due {
		if i.Urgent && !i.Waits {
			return remedy.Plan{{Kind: ChangeOperators, Command: FollowNetwork()}}, true
		}
		waiting = append(waiting, i.Key)
	}
	p := requests.PendingFor(f.Cases, f.Charter, waiting...)
	return remedy.Plan{NextWhileWaiting(f.Charter, p, FollowNetwork())}, p.Request == "" || p.Passed
}

// Urgent reports whether what is due is worth fetching the kit.
func (f Facts) Urgent() bool {
	return slices.ContainsFunc(f.Due, func(i follow.Item) bool { return i.Urgent })
}

// DueText names the first items that are due.
func (f Facts) DueText() string {
	const most = 4
	var texts []string
	for _, item := range f.Due[:min(len(f.Due), most)] {
		texts = append(texts, item.Text())
	}
	if len(f.Due) > most {
		texts = append(texts, fmt.Sprintf("%d more changes are due", len(f.Due)-most))
	}
	return strings.Join(texts, "; ")
}
