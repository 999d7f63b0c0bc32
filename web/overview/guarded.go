package overview

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/placement/margin"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/guardian"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/visit"
)

// Guarded is a vault that a guardian guards on this machine. Every call visits the members anew.
type Guarded struct {
	Home  local.Home
	Store guardian.Store
	Vault ident.CID
}

// Docket is a guarded vault at one moment. All names and reasons in it are foreign text.
type Docket struct {
	At                 time.Time
	Open, Trash, Ended []Matter // the newest first; those that have ended have no facts
	Guardians          []string
	Threshold          int
	Serves             bool     // the charter names this machine's key
	KeyErr             error    // why that key cannot be read
	Doubts             []string // in English: why requests may be missing
	Mail               visit.MailState
	LacksMailers       bool          // see visit.Visit.LacksMailers
	Margin             margin.Report // without a level if the page has no line for it
	Evictions          []holders.End // the earliest first
}

// Matter is a request as a guardian sees it.
type Matter struct {
	ID                string // whole, so it names exactly one request
	Kind              ledger.RequestKind
	State             ledger.CaseState
	Asked             time.Time
	ByOwner           bool
	Asker, Reason     string
	Approvals, Vetoes []string
	Approved          bool      // by this machine's key
	Overridable       bool      // it removes this guardian, so her veto alone does not end it
	RetainedUntil     time.Time // before which its backups cannot be deleted, as far as the members show; may be zero
	Unapproved        []string  // in English: earlier changes that an approval accepts too
	Losses            int       // members that report their votes lost
	Next              requests.Next
	Facts             visit.Facts
}

// Act is what a guardian can do about a request.
type Act string

// The acts.
const (
	Approve Act = "approve"
	Veto    Act = "veto"
	Undo    Act = "undo"
)

// Acted is the result of an act that has succeeded.
type Acted struct {
	Next     requests.Next // zero if the members could not be asked again
	Warnings []string      // in English: why the act may not be enough
}

func (g Guarded) key() (guardian.Key, error) {
	file, err := g.Store.KeyFor(g.Vault)
	if err != nil {
		return guardian.Key{}, err
	}
	return guardian.ReadKey(file)
}

// visit opens the vault. Heard returns the warnings since its last call.
func (g Guarded) visit(ctx context.Context) (v *visit.Visit, heard func() []string, err error) {
	stored, err := g.Store.Find(g.Vault.String())
	if err != nil {
		return nil, nil, err
	}
	notes := &gathering{}
	where := lookup.Lookup{Vault: g.Vault, Network: stored.Network, Options: g.Home.WithBook(local.Options{Warn: notes.warn}), Cache: g.Home.CacheDir(g.Vault)}
	v, err = visit.OpenGuarded(ctx, where, g.Store)
	return v, func() (all []string) {
		notes.mu.Lock()
		defer notes.mu.Unlock()
		for _, w := range notes.Warnings {
			all = append(all, w.Message)
		}
		notes.Warnings = nil
		return all
	}, err
}

// Look asks the members what was requested, and what that means.
func (g Guarded) Look(ctx context.Context) (Docket, error) {
	v, heard, err := g.visit(ctx)
	if err != nil {
		return Docket{}, err
	}
	defer v.Close()
	heard() // they are about addresses
	cases, err := v.Cases(ctx)
	if err != nil {
		return Docket{}, err
	}
	trash, err := v.Undoable(ctx)
	if err != nil {
		return Docket{}, err
	}
	ch := v.Charter()
	d := Docket{Threshold: int(ch.Threshold), Doubts: heard(), Mail: v.MailState(), LacksMailers: v.LacksMailers(), Evictions: v.Evictions(ctx)}
	if !(margin.Vault{Charter: ch}).IsOneStore() {
		d.Margin = v.Margin(ctx)
	}
	var own ident.PublicKey
	if key, err := g.key(); err != nil {
		d.KeyErr = err
	} else {
		own = key.Approval.Public()
	}
	for _, one := range ch.Guardians {
		d.Guardians, d.Serves = append(d.Guardians, one.Name), d.Serves || one.Key == own
	}
	var open []requests.Case
	for _, k := range cases {
		switch {
		case slices.ContainsFunc(trash, func(t requests.Case) bool { return t.ID() == k.ID() }):
		case k.NeedsAttention():
			open = append(open, k)
		case k.Request.Kind != ledger.RequestExpiry:
			d.Ended = append(d.Ended, matterOf(k, ch, own))
		}
	}
	both := slices.Concat(open, trash)
	all := make([]Matter, len(both))
	for i, f := range v.Facts(ctx, both...) {
		all[i] = matterOf(both[i], ch, own)
		all[i].Facts, all[i].RetainedUntil = f, retainedUntil(both[i], f, ch)
	}
	d.Open, d.Trash, d.At = all[:len(open)], all[len(open):], time.Now().Round(0)
	return d, ctx.Err()
}

// retainedUntil counts the retention from the newest backup or commit that a request would delete.
func retainedUntil(k requests.Case, f visit.Facts, ch ledger.Charter) time.Time {
	newest := slices.MaxFunc([]time.Time{f.Going.Last.Time, f.Buckets.Going.Last.Time}, time.Time.Compare)
	if k.Request.Kind != ledger.RequestRelease || newest.IsZero() {
		return time.Time{}
	}
	if until := newest.Add(ch.Terms().Retention); until.After(time.Now()) {
		return until
	}
	return time.Time{}
}

func matterOf(k requests.Case, ch ledger.Charter, own ident.PublicKey) Matter {
	m := Matter{
		ID: k.ID(), Kind: k.Request.Kind, State: shownState(k), Asked: k.AskedAt(), ByOwner: k.Request.By == ch.Owner, Asker: k.Asker, Reason: k.Request.Reason,
		Approved: k.ApprovedBy(own), Unapproved: k.Unapproved, Losses: len(k.Request.Losses), Next: k.Next(ch),
		Overridable: requests.OverrideWarning(poll.Council{InForce: ch}, k, ledger.Veto, own) != "",
	}
	for _, v := range k.Approvals {
		m.Approvals = append(m.Approvals, v.Name)
	}
	for _, v := range k.Vetoes {
		m.Vetoes = append(m.Vetoes, v.Name)
	}
	return m
}

// Do signs an act on the request with exactly that ID. The beginning of an ID is requests.ErrNoRequest.
func (g Guarded) Do(ctx context.Context, act Act, id string) (Acted, error) {
	key, err := g.key()
	if err != nil {
		return Acted{}, err
	}
	v, heard, err := g.visit(ctx)
	if err != nil {
		return Acted{}, err
	}
	defer v.Close()
	k, err := v.Case(ctx, id)
	heard()
	switch {
	case err != nil:
	case k.ID() != id:
		err = requests.ErrNoRequest
	case act == Approve:
		_, err = v.Opine(ctx, k, ledger.Approve, key.Approval)
	case act == Veto:
		_, err = v.Opine(ctx, k, ledger.Veto, key.Approval)
	case act == Undo:
		_, err = v.Undo(ctx, k, key.Approval)
	default:
		err = errors.ErrUnsupported
	}
	if err != nil {
		return Acted{}, err
	}
	done := Acted{Warnings: heard()}
	if now, err := v.Case(ctx, id); err == nil { // the act stands either way
		done.Next = now.Next(v.Charter())
	}
	return done, nil
}

// SetMail says where the guardian is told; an empty address removes it. If the members cannot be reached, the
// next visit hands it to them.
func (g Guarded) SetMail(ctx context.Context, address, language string) error {
	key, err := g.key()
	if err == nil { // before the visit, which would have codes sent to the old address
		_, err = g.Store.SetMail(key, address, language, time.Now())
	}
	if err != nil {
		return err
	}
	v, _, err := g.visit(ctx)
	if err != nil {
		return err
	}
	defer v.Close()
	_, err = v.SetMail(ctx, g.Store, key, address, language)
	return err
}

// Mail hands the noted address to the members, with codes or the wish for new ones.
func (g Guarded) Mail(ctx context.Context, order visit.MailOrder) (visit.MailState, error) {
	key, err := g.key()
	if err != nil {
		return visit.MailState{}, err
	}
	v, _, err := g.visit(ctx)
	if err != nil {
		return visit.MailState{}, err
	}
	defer v.Close()
	return v.Mail(ctx, g.Store, key, order)
}
