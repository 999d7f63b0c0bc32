package news

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
)

// Feed lists the news of a vault for one of its devices.
type Feed struct {
	*replica.Replica
}

// New returns the Feed of an open vault.
func New(rep *replica.Replica) *Feed {
	return &Feed{Replica: rep}
}

// NewsKind is what sort of thing has happened.
type NewsKind string

// The kinds of news.
const (
	NewsCharter  NewsKind = "charter"  // another charter came into force
	NewsEnrolled NewsKind = "enrolled" // a device, or other rights of one
	NewsRevoked  NewsKind = "revoked"  // a device
	NewsRequest  NewsKind = "request"  // somebody asks to delete, or to lower protection
	NewsApproval NewsKind = "approval" // of a request
	NewsVeto     NewsKind = "veto"     // of a request
	NewsRelease  NewsKind = "release"  // what a request named was let go of
	NewsUndone   NewsKind = "undone"   // a request's releases were taken back
	NewsVoid     NewsKind = "void"     // a waiting request was ended by a new charter, or with its device's rights
	NewsLastLook NewsKind = "last_look"
)

// NewsKinds lists all kinds.
func NewsKinds() []NewsKind {
	return []NewsKind{NewsCharter, NewsEnrolled, NewsRevoked, NewsRequest, NewsApproval, NewsVeto, NewsRelease, NewsUndone, NewsLastLook, NewsVoid}
}

// News is one thing that has happened in a vault, and that its people should know of.
type News struct {
	ID   string // the same on every machine
	Kind NewsKind
	Time time.Time // zero if it is not known here
	Who  string    // the device's or the guardian's name; empty if it is not known here

	Charter ledger.Charter // the one that came into force; else the one that is in force
	Before  ledger.Charter // the one before that; zero unless a charter is the news
	Case    *requests.Case // for requests and what comes of them
	Until   time.Time      // when a request may be carried out, or its deletion is final; zero if it is neither
	Open    bool           // it can still be stopped, or taken back

	Enacted int64 // the number of the charter that the case asked for, if that has come into force; 0 otherwise

	Text string        // the message of news that a Chronicle does not list; empty otherwise
	Step remedy.Remedy `json:",omitzero"` // ends that message; may say nothing

	namers []ident.PublicKey // the members that name a release which may be invented

	place int64 // in the owner's lane
	later bool  // Until is a second deadline, which has its own reminder: one may have been sent for the first
	waits bool  // it is about an open request whose releases may be invented; true ones are news of their own
}

// NeedsUndo reports whether open news of a case call for an undo rather than a veto.
func (n News) NeedsUndo() bool { return !n.waits && len(n.Case.Undoable()) > 0 }

// lastLook returns how long before the end of a time everybody is reminded of it.
func lastLook(whole time.Duration) time.Duration { return min(3*24*time.Hour, whole/3) }

// ReminderWindow returns the shortest time for which a reminder is due under some terms; zero if nothing waits.
// A watch that checks less often can miss it.
func ReminderWindow(t ledger.Terms) time.Duration {
	return lastLook(cmp.Or(min(t.Cooling, t.Trash), t.Cooling, t.Trash))
}

// Chronicle is what news are read from.
type Chronicle struct {
	Charters []ledger.Charter // all, the first too
	Owner    []history.Link   // the owner's lane
	Device   func(l history.Link) string
	Cases    []requests.Case
	Released func(id ident.CID) (at time.Time, charter ident.CID) // when and under which a release was certified
	Unusual  map[ident.CID]bool                                   // requests for automatic expiry that are news all the same
	Now      time.Time

	undoEnd  map[ident.CID]requests.UndoEnd // by release, as far as members have told it
	withheld map[ident.CID]bool             // like Unusual: see withheld.go
	doubt    error
}

// ErrDeadlines says that a release which can still be undone may be missing from the news, or be listed as final.
var ErrDeadlines = fmt.Errorf("%w: too few operators have said which deletions can still be undone; try again", poll.ErrNetwork)

// Doubt returns ErrDeadlines if no quorum has answered WithUndoEnds.
func (c Chronicle) Doubt() error { return c.doubt }

// News lists all that has happened, what is open first, and else the newest first.
func (c Chronicle) News() (all []News) {
	current := c.Charters[len(c.Charters)-1]
	successions := slices.DeleteFunc(slices.Clone(c.Owner), func(l history.Link) bool { return !l.Entry.Kind.Succeeds() })
	for i, ch := range c.Charters[1:] {
		n := News{ID: ch.CID().Hex(), Kind: NewsCharter, Time: ledger.Time(ch.Created), Charter: ch, Before: c.Charters[i]}
		if i < len(successions) { // its date is the owner's word, and may be long before it came into force
			n.place = successions[i].Entry.Height
		}
		all = append(all, n)
	}
	for _, l := range c.Owner {
		kind := NewsEnrolled
		switch l.Entry.Kind {
		case ledger.KindRevoke:
			kind = NewsRevoked
		case ledger.KindEnrol:
		default:
			continue // charters are above
		}
		all = append(all, News{ID: l.CID.Hex(), Kind: kind, Time: l.Time, Who: c.Device(l), Charter: current, place: l.Entry.Height})
	}
	for i := range c.Cases {
		if k := &c.Cases[i]; !c.routine(*k) {
			all = append(all, c.ofCase(k, current)...)
		}
	}
	slices.SortStableFunc(all, func(a, b News) int {
		if a.Open != b.Open {
			return cmp.Compare(order(a.Open), order(b.Open))
		}
		return b.Time.Compare(a.Time)
	})
	return all
}

// routine reports whether a request is no news: the charter has agreed to it, and every night's
// would hide the rest. A job needs no recovery phrase, so what the owner's key requests is news.
//
// SPEC: Automatic expiry is announced if the owner requests it
func (c Chronicle) routine(k requests.Case) bool {
	r := k.Request
	return r.Kind == ledger.RequestExpiry && r.By != c.Charters[0].Owner && !c.Unusual[r.CID()] && !c.withheld[r.CID()]
}

// WithUndoEnds asks the members until when they undo the releases that may be news. A certificate does not
// say that: the trash time begins when members receive it, and the requester can keep it back.
func (c Chronicle) WithUndoEnds(ctx context.Context, members poll.Council) Chronicle {
	var asked, expired []ident.CID
	ended, superseded := map[ident.CID]time.Time{}, c.superseded()
	for _, k := range c.Cases {
		list := &asked
		if since, ok := c.endedExpiry(members, k, superseded); ok {
			ended[k.Request.CID()], list = since, &expired // last: there may be years of them
		} else if c.routine(k) {
			continue
		}
		for _, r := range k.Announced() {
			if _, charter := c.certified(k, r); c.quorumStays(charter) {
				*list = append(*list, r)
			}
		}
	}
	ends, known := requests.UndoneUntil(ctx, members, append(asked, expired...))
	if c.undoEnd, c.doubt = ends, nil; !known {
		c.doubt = ErrDeadlines
	}
	c.withheld = map[ident.CID]bool{}
	for _, k := range c.Cases {
		if since, ok := ended[k.Request.CID()]; ok && c.inTrashSince(k, since) {
			c.withheld[k.Request.CID()] = true
		}
	}
	return c
}

// certified returns when and under which charter a release was certified. Without its certificate the
// time is zero.
func (c Chronicle) certified(k requests.Case, release ident.CID) (time.Time, ident.CID) {
	if slices.Contains(k.Releases, release) {
		return c.Released(release)
	}
	return time.Time{}, k.Request.Charter
}

// quorumStays reports whether a quorum of today's members were members under a charter. Others undo
// none of its releases, whatever time they tell.
func (c Chronicle) quorumStays(charter ident.CID) bool {
	i := slices.IndexFunc(c.Charters, func(ch ledger.Charter) bool { return ch.CID() == charter })
	if i < 0 {
		return false
	}
	current, stay := c.Charters[len(c.Charters)-1], 0
	for _, m := range current.Members {
		if _, was := c.Charters[i].MemberByNode(m.Node); was {
			stay++
		}
	}
	return stay >= current.Quorum()
}

func order(open bool) int {
	if open {
		return 0
	}
	return 1
}

func (c Chronicle) ofCase(k *requests.Case, ch ledger.Charter) []News {
	id, terms, releases := k.ID(), ch.Terms(), k.Announced()
	base := News{Charter: ch, Case: k}
	if i := slices.IndexFunc(c.Charters, func(one ledger.Charter) bool { return one.CID() == k.Request.Successor }); i > 0 {
		base.Enacted = c.Charters[i].Number
	}
	of := func(kind NewsKind, suffix string, at time.Time, who string) News {
		n := base
		n.ID, n.Kind, n.Time, n.Who = id+suffix, kind, at, who
		return n
	}
	asked := of(NewsRequest, "", ledger.Time(k.Request.Clock), "")
	asked.Open = k.State.Open()
	// Strangers and liars can name a release that does not exist.
	asked.waits = asked.Open && k.Strangers > 0
	if until, ok := k.Soonest(ch); ok && asked.Open && (len(releases) == 0 || k.Strangers > 0) {
		asked.Until, asked.later = until, k.Overridden
	}
	out := []News{asked}
	for _, v := range k.Approvals {
		out = append(out, of(NewsApproval, "/approved/"+v.Key.String(), v.Time, v.Name))
	}
	for _, v := range k.Vetoes {
		out = append(out, of(NewsVeto, "/vetoed/"+v.Key.String(), v.Time, v.Name))
	}
	if k.State == ledger.StateUndone {
		out = append(out, of(NewsUndone, "/undone", time.Time{}, ""))
	}
	if at, voided := c.voidedAt(*k); voided {
		out = append(out, of(NewsVoid, "/void", at, ""))
	}
	return c.withReleases(k, out, of, terms)
}

// withReleases adds to the news of a case those of its releases, and the reminders. Of makes one of them.
func (c Chronicle) withReleases(k *requests.Case, out []News, of func(NewsKind, string, time.Time, string) News, terms ledger.Terms) []News {
	namers := k.OnlyNamedBy()
	deleting := k.Deleting()
	var first time.Time // the earliest deadline of a release that deletes the snapshots
	for _, r := range k.Announced() {
		at, charter := c.certified(*k, r)
		end := c.undoEnd[r]
		until := c.deadline(end, slices.Contains(k.Releases, r))
		if at.IsZero() && until.IsZero() && end.Next.IsZero() {
			continue // it is announced once its deadline is known
		}
		// The owner's key can bring in members who, with f liars, date a certificate ahead.
		if latest := end.Possible.Add(-c.trash(charter)); !end.Possible.IsZero() && at.After(latest.Add(ledger.ClockSkew)) {
			at = latest
		}
		n := of(NewsRelease, "/released/"+r.Hex(), at, "")
		n.namers = namers[r]
		n.Until = at.Add(c.trash(charter))
		if until.After(n.Until) {
			// A liar must not use up the second reminder with an early time.
			window := lastLook(c.trash(charter))
			n.later = until.Sub(n.Until) > window && end.Vouched.Sub(until) <= window
			n.Until = until
		}
		if !end.Next.IsZero() && (end.Next.Before(n.Until) || !c.Now.Before(n.Until)) {
			n.Time, n.Until = end.Next.Add(-c.trash(charter)), end.Next
		}
		n.Open = c.Now.Before(n.Until)
		out = append(out, n)
		// A release that may be invented, or may yet be undone, must not close the others.
		_, deletes := slices.BinarySearchFunc(deleting, r, ident.CID.Compare)
		certain := len(n.namers) == 0 && (n.Open || !c.Now.Before(end.Possible))
		if deletes && certain && (first.IsZero() || n.Until.Before(first)) {
			first = n.Until
		}
	}
	own := c.endReleasesAt(first, out)
	return append(out, c.reminders(k, terms.Cooling, own)...)
}

// endReleasesAt cuts the deadlines of a case's releases to the first, unless that is zero: snapshots come back
// only if all releases are undone. It returns the news that keep their own deadline, and so their reminder.
func (c Chronicle) endReleasesAt(first time.Time, told []News) (own []News) {
	for i, n := range told {
		if n.Kind == NewsRelease && !first.IsZero() && n.Until.After(first) {
			told[i].Until, told[i].Open = first, c.Now.Before(first)
		} else {
			own = append(own, n)
		}
	}
	return own
}

// reminders returns the last looks that are due for the news of a case.
func (c Chronicle) reminders(k *requests.Case, cooling time.Duration, told []News) (out []News) {
	for _, n := range told {
		whole := cooling
		if n.Kind == NewsRelease {
			whole = n.Until.Sub(n.Time)
		}
		if n.Open && !n.Until.IsZero() && c.Now.After(n.Until.Add(-lastLook(whole))) {
			n.ID, n.Kind = n.ID+"/last", NewsLastLook
			switch {
			case k.Request.Rescues() || k.Strangers > 0: // so few honest members carry it out that a liar's date may count, and use up a single reminder
				n.ID += "/" + c.Now.UTC().Format(time.DateOnly)
			case n.later:
				n.ID += "/later"
			}
			out = append(out, n)
		}
	}
	return out
}

// deadline returns until when the members undo a release; zero if too few name a time. One liar can end a
// quorum's time while another member is away. The time that f+1 members vouch for counts then, if the
// silent ones could complete a quorum or no certificate gives a time.
func (c Chronicle) deadline(end requests.UndoEnd, proved bool) time.Time {
	if !c.Now.Before(end.Quorum) && (!proved || c.Now.Before(end.Possible)) {
		return end.Vouched
	}
	return end.Quorum
}

// trash returns how long a release can be taken back. A longer time that a later charter has
// brought is not for it: whoever holds the owner's key could put off the last look with that.
func (c Chronicle) trash(charter ident.CID) time.Duration {
	for _, ch := range c.Charters {
		if ch.CID() == charter {
			return ch.Terms().Trash
		}
	}
	return 0
}

// News lists what has happened in the vault, as of the last Sync and of these cases, and has
// not been seen on this machine: see Seen. What can still be stopped comes first. The news come with
// any error, such as ErrDeadlines.
func (feed *Feed) News(ctx context.Context, cases []requests.Case) ([]News, error) {
	all, doubt := feed.everything(ctx, cases)
	all, err := feed.Unseen(all)
	feed.date(ctx, all)
	return all, errors.Join(doubt, err)
}

// Unseen returns the news that are not acknowledged on this machine.
func (feed *Feed) Unseen(all []News) ([]News, error) {
	return seenAt(feed.Home, feed.Profile.Name).Unseen(all)
}

// AllNews is News with what was seen.
func (feed *Feed) AllNews(ctx context.Context, cases []requests.Case) ([]News, error) {
	all, doubt := feed.everything(ctx, cases)
	feed.date(ctx, all)
	return all, doubt
}

// Look syncs and lists all news, for a watch. If too few members answered to rule out more, the news
// come with an error.
func (feed *Feed) Look(ctx context.Context) ([]News, error) {
	st, err := feed.Sync(ctx)
	if err != nil {
		return nil, err
	}
	cases, heard, err := requests.Docket(ctx, feed.Council(), feed.Releases)
	if err != nil {
		return nil, err
	}
	all, doubt := feed.AllNews(ctx, cases)
	return all, cmp.Or(st.Enough(), heard.Enough(), feed.Releases.Explained(feed.Council().Now()), doubt)
}

// Seen notes that a person has seen news on this machine.
func (feed *Feed) Seen(news []News) error { return seenAt(feed.Home, feed.Profile.Name).Add(news) }

func (feed *Feed) everything(ctx context.Context, cases []requests.Case) ([]News, error) {
	c := feed.chronicle(cases).WithUndoEnds(ctx, feed.Council())
	return withLocal(withLocal(c.News(), feed.ofIgnoreFiles()), feed.ofDrops()), c.Doubt()
}

func (feed *Feed) chronicle(cases []requests.Case) Chronicle {
	return Chronicle{
		Charters: feed.Chain().Since(feed.Vault()), Owner: feed.History.Lanes[feed.Charter().Owner], Device: feed.deviceIn, Cases: cases,
		Released: feed.Releases.CertifiedAt, Unusual: feed.Releases.Unusual(feed.Council(), feed.History.Lanes, feed.CharterNamed), Now: feed.Council().Now(),
	}
}

// date puts the times to entries whose certificates were not looked at, as far as they can be.
func (feed *Feed) date(ctx context.Context, news []News) {
	owner := feed.History.Lanes[feed.Charter().Owner]
	for i, n := range news {
		if !n.Time.IsZero() || n.Kind != NewsEnrolled && n.Kind != NewsRevoked {
			continue
		}
		if l := owner[n.place-1]; feed.ProveTime(ctx, &l) == nil {
			news[i].Time = l.Time
		}
	}
}

// deviceIn returns the name of the device that an entry of the owner's lane is about.
func (feed *Feed) deviceIn(l history.Link) string {
	body, ok := feed.History.CachedBody(l)
	if !ok {
		return ""
	}
	if l.Entry.Kind == ledger.KindRevoke {
		b, err := ledger.ParseRevokeBody(body)
		if err != nil {
			return ""
		}
		return feed.History.Grants[b.Device].Name
	}
	b, err := ledger.ParseEnrolBody(body)
	if err != nil {
		return ""
	}
	g, err := ledger.VerifyGrant(b.Grant, feed.Charter().Owner, feed.Vault())
	if err != nil {
		return ""
	}
	return g.Name
}
