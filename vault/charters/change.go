package charters

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/holders"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// Changer makes the owner's changes to the charter.
type Changer struct {
	*replica.Replica
	requests *requests.Desk

	TransferLimit time.Duration // for entries to travel in the first round of a change
	Reviewer      VoidReviewer  // is shown the requests that a change voids; nil for warnings

	announced *announced
	freezes   *freezeTally // of the change that is being enacted
}

// New returns the Changer of an open vault.
func New(rep *replica.Replica, r *requests.Desk) *Changer {
	return &Changer{Replica: rep, requests: r, TransferLimit: 2 * poll.WriteLimit, freezes: &freezeTally{}}
}

// Change is what to change in a vault's charter. Every change gives the members new
// vote keys; the zero value changes nothing else.
type Change struct {
	Replace map[ident.PublicKey]ident.PublicKey // operators of members, and who takes their place
	Add     []ident.PublicKey                   // operators who become members
	Remove  []ident.PublicKey                   // operators who are members no more
	Admit   []ident.PublicKey                   // operators whose nodes may hold shards
	Expel   []ident.PublicKey                   // operators who are neither members nor holders any more
	Renew   bool                                // change the vote keys even if nothing else changes
	Upgrade bool                                // to version 2 of the charter, in a charter of its own before the rest
	Rotate  bool                                // new data goes to the vault's next identity
	Alter   func(*ledger.Charter) error         // whatever else; it may be called again, and must be the same; nil for nothing
	Coded   bool                                // Alter names the code for new data: no other one is chosen

	Following Following
	Decline   []ident.PublicKey // operators that the members of a following vault may not bring in
	Accept    []ident.PublicKey // operators for which the owner takes that back

	Request     ident.CID // goes on with the successor that this request names; zero for none
	RequestOnly bool      // a change that has to wait is asked for and not tried
	Reason      string    // for people, in a request

	Thaw bool // another charter, even if no member needs it
}

// Changed is what came of a change.
type Changed struct {
	Charter ledger.Charter // in force now
	Done    bool           // the change is in force, or there was nothing to change
	Request ident.CID      // of a change that waits; zero for one that need not
	Lowers  []string       // why it has to wait
	Needs   ledger.Needs   // what its request must have
	Rescue  Rescue         // what it takes where the ordinary way is closed

	Unusable []holders.Unusable // operators that it brings in, and that take no shards now
}

// What can become of a change, besides that it is in force.
var (
	// ErrWaits says that a change has been asked for and has not passed yet.
	ErrWaits = errkind.New(errkind.Forbidden, "the change is pending")
	// ErrUnguarded says that a change lowers protection and can never pass, because the
	// vault has no guardians.
	ErrUnguarded = errkind.New(errkind.Forbidden, "protection cannot be lowered without guardians")
	// ErrOtherChange says that a change names a request, and asks for a new key that the request lacks.
	ErrOtherChange = errkind.New(errkind.Invalid, "the request is for a different change")
	// ErrNoMember says that somebody is named as a member who is none.
	ErrNoMember = errkind.New(errkind.Invalid, "not a member of the vault")
	// ErrNoHolder says that somebody is to be removed whom no charter has admitted.
	ErrNoHolder = errkind.New(errkind.Invalid, "not an operator of the vault")
)

// maxRounds bounds how often one call begins a change again because the owner's lane has
// moved under it.
const maxRounds = 4

// Change changes the vault's charter: it makes a successor, has a quorum of the members
// freeze the charter in force, and makes the successor final. One that lowers protection
// is asked for first, and the same call completes it when it has passed: before that it
// returns ErrWaits, or the reason for which it never will. Every step may be repeated:
// after a crash the same call goes on.
func (chg *Changer) Change(ctx context.Context, e seal.Entropy, c Change) (Changed, error) {
	change := chg.upgradeAndChange
	if err := chg.beginChange(ctx, e); errors.Is(err, replica.ErrVotesLost) {
		change = chg.rescue
	} else if err != nil {
		return Changed{}, err
	}
	if err := chg.checkNamed(ctx, e, c); err != nil {
		return Changed{}, fmt.Errorf("change the rules: %w", err)
	}
	out, err := change(ctx, e, c)
	if errors.Is(err, errOtherSuccessor) {
		return chg.Change(ctx, e, c)
	}
	out.Charter = chg.Charter()
	if err != nil {
		return out, fmt.Errorf("change the rules: %w", err)
	}
	return out, nil
}

// checkNamed speaks up if the request that a change names replaces its other wishes. These may be a part of
// the request, so it only warns; but an owner who asks for a new key must not believe that there is one.
func (chg *Changer) checkNamed(ctx context.Context, e seal.Entropy, c Change) error {
	if c.Request.IsZero() {
		return nil
	}
	want, unclear := chg.successor(ctx, e, c)
	differs := func(other ledger.Charter) bool {
		same, err := alike(want, other)
		return unclear != nil || err != nil || !same
	}
	if !differs(chg.Charter()) {
		return nil
	}
	k, err := chg.requests.Case(ctx, c.Request.Hex())
	next, ok := k.Successor(chg.Charter())
	if err != nil || !ok {
		return err
	}
	if c.Rotate && !chg.isRotation(e, next) {
		return fmt.Errorf("request %.8s: %w", k.ID(), ErrOtherChange)
	}
	if !c.Coded {
		want.Code = next.Code // see fitCode
	}
	if differs(next) {
		chg.Warn("request %.8s stays as it was made; the other flags are ignored", k.ID())
	}
	return nil
}

// isEnacted reports whether a change names the request for the charter in force, and wishes nothing that this lacks.
// The run that enacted it may have been killed before readers had its key.
func (chg *Changer) isEnacted(ctx context.Context, e seal.Entropy, c Change) bool {
	all := chg.Chain().Since(chg.Vault())
	if c.Request.IsZero() || c.Renew || len(all) < 2 {
		return false
	}
	k, err := chg.requests.Case(ctx, c.Request.Hex())
	if err != nil || k.Request.Successor != chg.Charter().CID() {
		return false
	}
	if _, foreign := foreignRecipient(chg.Chain(), e); c.Rotate && (foreign || all[len(all)-2].Recipient == chg.Charter().Recipient) {
		return false
	}
	c.Rotate = false
	want, err := chg.successor(ctx, e, c)
	if err != nil {
		return false
	}
	same, err := alike(want, chg.Charter())
	return err == nil && same
}

func (chg *Changer) change(ctx context.Context, e seal.Entropy, c Change) (Changed, error) {
	if chg.isEnacted(ctx, e, c) {
		if err := chg.CheckView(); err != nil {
			return Changed{}, err
		}
		return Changed{Done: true, Request: c.Request}, chg.settleIn(ctx, e)
	}
	p, err := chg.Prepare(ctx, e, c)
	unusable := chg.unusableIn(ctx, p.next) // also after an error: such a node may have refused its seat
	for _, u := range unusable {
		chg.Warn("%s takes no shards now: %s", u.Who(), u.Why.Text())
	}
	if err == nil && p.Signed.IsZero() {
		err = chg.CheckView()
	}
	if errors.Is(err, ErrNoneRenewed) { // its advice is another change
		err = cmp.Or(chg.CheckKnownQuorum(ctx), err)
	}
	if err != nil || p.Signed.IsZero() {
		return Changed{Done: err == nil, Request: p.request, Lowers: p.lowers, Unusable: unusable}, err
	}
	out := Changed{Request: p.request, Lowers: p.lowers, Needs: p.waiting.Needs(), Unusable: unusable}
	if c.RequestOnly && p.waits {
		return out, nil
	}
	if err := chg.admitMembers(ctx, p.next); err != nil {
		return out, err
	}
	if err := chg.hasPassed(ctx, p); err != nil {
		return out, err
	}
	if err := chg.checkMembers(ctx, p.next); err != nil {
		return out, err
	}
	if err := chg.AnnounceVoiding(ctx, chg.voidedBy(p.next)); err != nil {
		return out, err
	}
	if err := chg.enact(ctx, e.OwnerKey(), p); err != nil {
		return out, p.explain(err)
	}
	out.Done = true
	if err := chg.settleIn(ctx, e); err != nil || !c.Renew {
		return out, err
	}
	if err := p.renewal.after(); err != nil {
		return out, err
	}
	return out, chg.checkBack(ctx)
}

// checkMembers refuses a successor that too few of the present or future members could vote for.
func (chg *Changer) checkMembers(ctx context.Context, next ledger.Charter) error {
	if err := chg.CheckKnownQuorum(ctx); err != nil {
		return err
	}
	if err := chg.checkNewMembers(ctx, next); err != nil {
		return err
	}
	return chg.checkFewerMembers(ctx, next)
}

// Planned is a successor on its way.
type Planned struct {
	Signed  ident.Signed // zero if there is nothing to change
	next    ledger.Charter
	waiting ledger.Waiting
	waits   bool
	lowers  []string
	request ident.CID // that it waits for
	renewal renewal
}

// explain says that members who refuse to freeze have only not waited long enough.
func (p Planned) explain(err error) error {
	if p.waits && (errors.Is(err, ledger.ErrNotPassed) || errors.Is(err, ledger.ErrLowers)) && !errors.Is(err, ledger.ErrVetoed) && !errors.Is(err, ledger.ErrSettled) {
		return fmt.Errorf("%w: request %.8s: %w", ErrWaits, p.request.Hex(), err)
	}
	return err
}

// hasPassed returns ErrWaits for a successor whose request has not passed at a quorum. The
// members where it has passed would freeze, and take no backup until the others do as well:
// for days, if these have heard later of what guardians say.
func (chg *Changer) hasPassed(ctx context.Context, p Planned) error {
	if !p.waits {
		return nil
	}
	cases, err := chg.requests.Cases(ctx)
	for _, k := range cases {
		if k.Request.CID() == p.request && k.State.Open() && k.State != ledger.StatePassed {
			return fmt.Errorf("%w: request %.8s: %w: %s: %s", ErrWaits, k.ID(), ledger.ErrNotPassed, k.State, k.Why)
		}
	}
	return err
}

// Prepare makes the successor, or finds the one that was asked for before.
func (chg *Changer) Prepare(ctx context.Context, e seal.Entropy, c Change) (Planned, error) {
	next, err := chg.draft(ctx, e, c)
	if err != nil {
		return Planned{}, err
	}
	chg.warnOfHolders(next, c)
	same, err := alike(next, chg.Charter())
	if err != nil {
		return Planned{}, err
	}
	if same && !c.Renew && !c.Thaw && c.Request.IsZero() {
		if !ledger.SameShares(next, chg.Charter()) && !chg.madeShares(ctx) {
			chg.Warn("these guardians are already appointed, but their shares are not known to come from this machine, and a confirmation does not prove that they recover the vault. This machine cannot tell after 180 days or an upgrade. If you did not appoint them, someone else has your recovery kit. To make new shares, add --renew")
		}
		return Planned{}, nil
	}
	if err := CheckSettings(chg.Charter(), next); err != nil {
		return Planned{}, err
	}
	p := chg.plan(ctx, next)
	if err := p.waiting.Check(); err != nil {
		return p, fmt.Errorf("%w: %s", ErrUnguarded, strings.Join(p.lowers, "; "))
	}
	if err := chg.checkVetoersRead(ctx, next); err != nil {
		return p, err
	}
	if err := chg.checkEarlyReleases(ctx, next); err != nil {
		return p, err
	}
	if p.waits || c.Request.Defined() {
		found, err := chg.asked(ctx, c, next)
		if err != nil {
			return p, err
		}
		if !found.Signed.IsZero() {
			return found, chg.checkPrograms(ctx, found.next)
		}
	}
	return chg.sign(ctx, e, c, p)
}

// sign completes a new successor with vote keys and the owner's signature, and asks for it if it waits.
func (chg *Changer) sign(ctx context.Context, e seal.Entropy, c Change, p Planned) (Planned, error) {
	err := chg.checkPrograms(ctx, p.next)
	if err == nil {
		p.renewal, err = chg.askKeys(ctx, &p.next)
	}
	if err == nil && c.Renew {
		err = p.renewal.before()
	}
	if err != nil {
		return p, err
	}
	if p.Signed, err = ledger.SignCharter(e.OwnerKey(), p.next); err != nil {
		return p, err
	}
	if p.next, err = ledger.VerifyNextCharter(p.Signed, chg.Charter()); err != nil {
		return p, err
	}
	if p.waits {
		p.request, err = chg.askForChange(ctx, e.OwnerKey(), p.Signed, c.Reason)
	}
	return p, err
}

// plan says what a successor has to wait for.
func (chg *Changer) plan(ctx context.Context, next ledger.Charter) Planned {
	w := chg.Chain().Waiting(next, chg.Options.Now())
	if len(w.Announces) > 0 {
		w.Announces = chg.unreadyGuardians(ctx, next.V)
	}
	return Planned{next: next, waiting: w, waits: w.Waits(), lowers: w.Why()}
}

// enact brings a successor into force, if a quorum answers. Every change but a rescue freezes members only here.
func (chg *Changer) enact(ctx context.Context, owner ident.PrivateKey, p Planned) error {
	if err := chg.CheckQuorum(ctx); err != nil {
		return err
	}
	chg.freezes = &freezeTally{}
	err := chg.freezeAndAppend(ctx, owner, p)
	if err == nil || chg.Charter().CID() != p.next.Prev { // any successor ends the freezes
		return err
	}
	return chg.freezes.explain(err, chg.Charter())
}

// freezeAndAppend takes a successor through freeze, votes and acks. When the owner's lane moves
// meanwhile it begins again.
func (chg *Changer) freezeAndAppend(ctx context.Context, owner ident.PrivateKey, p Planned) error {
	local.NoteRecorded(chg.Home.VaultDir(chg.Profile.Name), p.next.CID())
	var failed error
	for round := range maxRounds {
		begun, limit := time.Now(), chg.transferLimit(round)
		freezes, err := chg.Driver().Freeze(ctx, chg.freezing(p.Signed, limit))
		if errors.Is(err, poll.ErrNoQuorum) && ctx.Err() == nil && time.Since(begun) >= limit {
			failed = err // the line may only be slow
			continue
		}
		if err != nil {
			return errors.Join(failed, err)
		}
		body, err := ledger.CharterBody{Charter: p.Signed, Freezes: freezes, Waited: p.waiting.Waited, Passed: p.waiting.Passed}.Encode()
		if err != nil {
			return err
		}
		_, failed = chg.Append(ctx, owner, ledger.Entry{Kind: ledger.KindCharter}, body)
		if chg.Charter().CID() == p.next.CID() {
			chg.Flush()
			return nil
		}
		if ctx.Err() != nil || failed == nil || chg.Charter().CID() != p.next.Prev {
			break
		}
		_, err = chg.Sync(ctx)
		if err == nil { // members may hold a lock on the entry: another one at its place would be evidence
			_, err = chg.ResumeDraft(ctx, owner)
		}
		if chg.Charter().CID() == p.next.CID() {
			return nil
		}
		if err != nil {
			return errors.Join(failed, err)
		}
	}
	if failed == nil {
		failed = replica.ErrOvertaken
	}
	return failed
}

// supplyStarts hands the lanes to members that still lack a start. One that members merely kept
// comes into the history only with the first Sync under the new charter.
func (chg *Changer) supplyStarts(ctx context.Context) error {
	var behind []ledger.Member
	for _, a := range chg.Heard() {
		if errors.Is(a.Err, ledger.ErrBehind) {
			behind = append(behind, a.Member)
		}
	}
	if len(behind) == 0 {
		return nil
	}
	// Whoever fails here catches up by itself.
	poll.Gather(ctx, behind, poll.Wait{Enough: len(behind), Limit: poll.AskLimit}, func(ctx context.Context, m ledger.Member) (struct{}, error) {
		return struct{}{}, chg.admit(ctx, m)
	})
	_, err := chg.Sync(ctx)
	return err
}

// settleIn does what a charter in force needs on this machine, at its new members, and
// at the devices that read: they are given its identity.
func (chg *Changer) settleIn(ctx context.Context, e seal.Entropy) error {
	if err := chg.admitMembers(ctx, chg.Charter()); err != nil {
		return err
	}
	if _, err := chg.Sync(ctx); err != nil {
		return err
	}
	if err := chg.supplyStarts(ctx); err != nil {
		return err
	}
	if _, err := chg.RenewReaders(ctx, e); err != nil {
		return err
	}
	// Last: a revocation rotates only if the owner's lane shows that the device has the identity.
	r := chg.Rights()
	inForce := func(id seal.Identity) bool { return id.Recipient().String() == chg.Charter().Recipient }
	if !r.CanRead() || slices.ContainsFunc(chg.Profile.Identities, inForce) {
		return nil
	}
	if err := chg.Profile.DeriveKeys(e, chg.Chain().Since(chg.Vault()), r); err != nil {
		return err
	}
	return chg.Home.Save(chg.Profile)
}
