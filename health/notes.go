package health

import (
	"cmp"
	"slices"
	"strings"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/news"
	"holdfast/vault/status"
)

// notes lists what a person should do some day. Most fit one line of a terminal with their next step.
func (f Facts) notes() (all []concern.Concern) {
	st := f.Status
	all = slices.Concat(f.ofPlaces(), f.ofMoves(), f.ofSites(), f.ofKitAddresses())
	for _, path := range f.Unsaved {
		c := note(KitWithText, path+" is not backed up, because it has the kit's 24 words beside its other text",
			remedy.Stepf("once the kit is on paper, take the words out of that file"))
		c.Key = path
		all = append(all, c)
	}
	if f.KitHere {
		all = append(all, note(KitHere, "the kit may be only on this machine", remedy.Stepf("print it: %v", remedy.Command{"vault", "paper"})))
	}
	if len(f.NotOnPaper) > 0 {
		all = append(all, f.kitLacksPlace())
	}
	if outdated := f.guardians(func(g requests.Confirmed) bool { return g.Outdated }); len(outdated) > 0 {
		all = append(all, note(KeysUnconfirmed, fewNames(outdated)+" must update holdfast", remedy.Command{"guardian", "confirm"}.Step()))
	} else if names := f.guardians(func(g requests.Confirmed) bool { return !g.Counts() || g.Old(st.Asked) }); len(names) > 0 {
		all = append(all, note(KeysUnconfirmed, fewNames(names)+" must check their keys", remedy.Command{"guardian", "confirm"}.Step()))
	} else if len(f.Charter.Secret) > 0 && st.GuardiansErr != nil {
		all = append(all, note(KeysUnconfirmed, "cannot check whether the guardians have their keys", remedy.Stepf("try again later")))
	}
	if names := st.Told.Untold(); len(names) > 0 {
		next := remedy.Command{"guardian", "mail", "ADDRESS"}.Step()
		if st.Told.Offering == 0 {
			next = remedy.Stepf("operators: %v", remedy.Command{"node", "mail"})
		}
		all = append(all, note(GuardiansUntold, "no mail would warn "+fewNames(names), next))
	}
	if st.Reach.Cost > 0 && st.Withstands >= 0 {
		all = append(all, f.weakRelays())
	}
	if st.Reach.Entrance != "" {
		all = append(all, note(SoleEntrance, EntranceText(st.Reach.Entrance), HintHostName()))
	}
	if st.LawCount > 0 && (st.Places == nil || !st.Places.NeedsMachine) { // else the verdict says more
		all = append(all, note(NarrowSpread, "some data is spread too narrowly", HintVerbose().Step()))
	}
	if unread := f.unreadText(); unread != "" {
		all = append(all, note(UnreadEvents, unread, remedy.Command{"news"}.Step()))
	}
	return all
}

// HintHostName is the next step of SoleEntrance.
func HintHostName() remedy.Remedy {
	return remedy.Stepf("its operator can prevent that with %v", remedy.Command{"node", "hostname", "NAME"})
}

// EntranceText is the subject of SoleEntrance.
func EntranceText(operator string) string {
	return "only " + operator + " has an open port, and cannot be found if its address changes"
}

// RelaysAreWeak begins the subject of WeakRelays.
const RelaysAreWeak = "relays are a weak point"

func (f Facts) weakRelays() concern.Concern {
	relayed, relays := f.Relayed()
	c := note(WeakRelays, RelaysAreWeak+": "+prose.Some(relayed)+" can be reached only through "+prose.Some(relays),
		remedy.Stepf("ask the relayed operators to open a port"))
	switch needed := NeedsRelay(f.Status.Reach.Relayed); {
	case needed && f.Closed: // there, a node with an open port relays by itself
		c.Next = "ask one more operator to open a port"
	case needed:
		c.Next = "ask one more operator to set relay = true"
	}
	c.Wait = waitIf(f.awaitsAnswers()) // another relay may be off for a moment
	return c
}

// Relayed names the operators that depend on relays, and those of their relays.
func (f Facts) Relayed() (relayed, relays []string) {
	for _, r := range f.Status.Reach.Relayed {
		relayed, relays = append(relayed, r.Name), append(relays, r.Through...)
	}
	slices.Sort(relays)
	return slices.Compact(relayed), slices.Compact(relays)
}

// NeedsRelay is false while each node has two relays and one to spare, since no node would reserve at a further one.
func NeedsRelay(all []status.Relayed) bool {
	return slices.ContainsFunc(all, func(r status.Relayed) bool { return len(r.Through) < 2 || len(r.Spare) == 0 })
}

// guardians names those whose confirmations are known, and match.
func (f Facts) guardians(match func(requests.Confirmed) bool) (names []string) {
	for _, g := range f.Status.Guardians {
		if f.Status.GuardiansErr == nil && match(g) {
			names = append(names, g.Name)
		}
	}
	return names
}

// fewNames counts guardians whose names would not fit a note.
func fewNames(names []string) string {
	const room = 22
	if text := strings.Join(names, ", "); prose.Columns(text) <= room {
		return text
	}
	return prose.Plural(len(names), "guardian")
}

// unreadText sums up the events that can no longer be stopped; empty if there are none.
func (f Facts) unreadText() string {
	topics := map[news.NewsKind]string{
		news.NewsCharter: "rules", news.NewsEnrolled: "machines", news.NewsRevoked: "machines", news.NewsIgnoreFile: "ignore files",
		news.NewsLeftOut: "files left out", news.NewsRotten: "damaged files",
	}
	var about []string
	for _, n := range f.Unread {
		if !n.Open || n.Case == nil {
			about = append(about, cmp.Or(topics[n.Kind], "requests"))
		}
	}
	if len(about) == 0 {
		return ""
	}
	events := prose.Plural(len(about), "unread event")
	slices.Sort(about)
	return events + " about " + strings.Join(slices.Compact(about), ", ")
}
