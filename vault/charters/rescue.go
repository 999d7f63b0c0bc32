package charters

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/seal"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// ErrBeyondRescue says that too few members have kept their votes for the vault to go on.
var ErrBeyondRescue = errkind.New(errkind.Forbidden, "this vault no longer accepts new data; stored data can be restored from any operator that has it; new backups need a new vault")

// errOtherSuccessor says that an older successor came into force in place of a rescue. It may name
// vote keys that are lost, so the change starts again under it.
var errOtherSuccessor = errors.New("a different change of the rules has taken effect")

// Rescue says how a change goes on whose ordinary way is closed, because too many members
// have lost their votes. The zero value is for a change that is none.
type Rescue struct {
	Lost    []string // operators whose members have lost their votes
	Kept    int      // members that have them
	Needed  int      // of these, have to take part
	Certain bool     // so many that no backup which was acknowledged can be left out, even if some of them lie
}

// rescue brings new vote keys into force without the votes that are lost: it asks for
// that, or completes what was asked for before, when guardians have approved it and the
// time is over. Every step may be repeated.
func (chg *Changer) rescue(ctx context.Context, e seal.Entropy, c Change) (Changed, error) {
	out, err := chg.canRescue(ctx, c)
	if err != nil {
		return out, err
	}
	k, err := chg.askedRescue(ctx, c.Request, out.Rescue.Needed)
	if err != nil {
		return out, err
	}
	if !k.Request.Rescues() {
		if out.Request, err = chg.askRescue(ctx, e, c.Reason); err == nil && !c.RequestOnly {
			err = fmt.Errorf("%w: request %.8s", ErrWaits, out.Request.Hex())
		}
		return out, err
	}
	out.Request = k.Request.CID()
	if c.RequestOnly {
		return out, nil
	}
	if k.Says(ledger.StatePassed) < out.Rescue.Needed {
		return out, fmt.Errorf("%w: request %s is %s: %s", ErrWaits, k.ID()[:8], k.State, k.Why)
	}
	if err := chg.AnnounceVoiding(ctx, func(other requests.Case) bool { return other.Request.Successor != k.Request.Successor }); err != nil {
		return out, err
	}
	if err := chg.enactRescue(ctx, e.OwnerKey(), k); err != nil {
		return out, err
	}
	if chg.Charter().CID() != k.Request.Successor {
		return out, errOtherSuccessor
	}
	out.Done = true
	if out.Rescue.Certain && !chg.rescuedForCertain() {
		out.Rescue.Certain = false
		chg.Warn("too few members took part in the rescue to prove that no backup was left out: compare %v", remedy.Command{"snapshots"})
	}
	if err := chg.settleIn(ctx, e); err != nil {
		return out, err
	}
	return out, chg.checkBack(ctx)
}

// rescuedForCertain reports whether the rescue that brought the charter in force has enough
// freezes to include every final entry.
func (chg *Changer) rescuedForCertain() bool {
	links := chg.Chain().Successions()
	before, _ := chg.Chain().At(chg.Charter().Prev)
	b, err := ledger.ParseCharterBody(links[len(links)-1].Body)
	return err == nil && len(b.Freezes) >= ledger.Proven(len(before.Members))
}

// canRescue says whether a rescue is possible, and what it takes.
func (chg *Changer) canRescue(ctx context.Context, c Change) (Changed, error) {
	v := chg.Voters()
	kept := v.Members - len(v.Lost)
	out := Changed{Rescue: Rescue{Kept: kept, Needed: ledger.RescueQuorum(v.Members), Certain: kept >= ledger.Proven(v.Members)}}
	for _, l := range v.Lost {
		out.Rescue.Lost = append(out.Rescue.Lost, l.Name)
	}
	if kept < out.Rescue.Needed {
		return out, fmt.Errorf("%w: %w: %d of %d members have kept their votes, and %d are needed", replica.ErrVotesLost, ErrBeyondRescue, kept, v.Members, out.Rescue.Needed)
	}
	next, err := chg.successor(ctx, seal.Entropy{}, Change{Alter: c.Alter, Upgrade: c.Upgrade, Following: c.Following, Decline: c.Decline, Accept: c.Accept})
	if err == nil {
		var same bool
		if same, err = alike(next, chg.Charter()); err == nil && (!same || c.Rotate || len(c.Replace)+len(c.Add)+len(c.Remove)+len(c.Admit)+len(c.Expel) > 0) {
			err = fmt.Errorf("%w: first the members need new vote keys: holdfast vault change --renew --phrase-file KIT", replica.ErrVotesLost)
		}
	}
	return out, err
}

// askedRescue finds the owner's open request for a rescue of the charter in force; the
// zero value if there is none. Whoever has the words can add more. So it prefers the named one, then one
// that has passed at enough members, then this machine's, and only then the newest.
func (chg *Changer) askedRescue(ctx context.Context, named ident.CID, needed int) (requests.Case, error) {
	cases, err := chg.requests.Cases(ctx)
	cases = slices.DeleteFunc(cases, func(k requests.Case) bool {
		r := k.Request
		return !r.Rescues() || r.By != chg.Charter().Owner || r.Charter != chg.Charter().CID() || !k.State.Open()
	})
	if len(cases) == 0 {
		return requests.Case{}, err
	}
	if i := slices.IndexFunc(cases, func(k requests.Case) bool { return k.Request.CID() == named }); i >= 0 {
		return cases[i], nil
	}
	if i := slices.IndexFunc(cases, func(k requests.Case) bool { return k.Says(ledger.StatePassed) >= needed }); i >= 0 {
		return cases[i], nil
	}
	for _, k := range slices.Backward(cases) { // a later request can copy the nonce
		if k.Request.Nonce == chg.nonceFor(k.Request.Successor) {
			return k, nil
		}
	}
	return cases[0], nil
}

// askRescue has the members that have lost their votes keep the vault again and say that
// they are lost, and asks for a successor that gives all members new vote keys.
func (chg *Changer) askRescue(ctx context.Context, e seal.Entropy, reason string) (ident.CID, error) {
	next, err := chg.successor(ctx, e, Change{})
	if err != nil {
		return ident.CID{}, err
	}
	renewal, err := chg.askKeys(ctx, &next)
	if err == nil {
		err = renewal.before()
	}
	if err != nil {
		return ident.CID{}, err
	}
	losses, err := chg.losses(ctx, next)
	if err != nil {
		return ident.CID{}, err
	}
	signed, err := ledger.SignCharter(e.OwnerKey(), next)
	if err != nil {
		return ident.CID{}, err
	}
	return chg.askFor(ctx, e.OwnerKey(), signed, ledger.Request{Reason: reason, Losses: losses})
}

// losses collects the words of so many members that no quorum is left without them.
func (chg *Changer) losses(ctx context.Context, next ledger.Charter) ([]ledger.LossProof, error) {
	var members []ledger.Member
	for _, l := range chg.Voters().Lost {
		if m, ok := next.Member(l.Operator); ok {
			members = append(members, m)
		}
	}
	wait := poll.Wait{Enough: len(members), Limit: 2 * poll.WriteLimit}
	answers := poll.Gather(ctx, members, wait, chg.LossOf)
	need := ledger.Unhidden(len(chg.Charter().Members))
	if have := poll.Succeeded(answers); have < need {
		return nil, poll.TooFew(answers, have, need)
	}
	return chg.timeliest(answers, need), nil
}

// timeliest returns so many losses as are needed, in the members' order: those dated closest to now.
// Members refuse a rescue with a misdated loss, so a liar's must not displace an honest one.
func (chg *Changer) timeliest(answers []poll.Answer[ledger.LossProof], need int) (out []ledger.LossProof) {
	var given []int
	now, off := chg.Options.Now(), make([]time.Duration, len(answers))
	for i, a := range answers {
		if l, err := ledger.VerifyLoss(a.Value, chg.Charter()); a.Err == nil && err == nil {
			given, off[i] = append(given, i), now.Sub(ledger.Time(l.Clock)).Abs()
		}
	}
	slices.SortStableFunc(given, func(i, j int) int { return cmp.Compare(off[i], off[j]) })
	given = given[:min(need, len(given))]
	slices.Sort(given)
	for _, i := range given {
		out = append(out, answers[i].Value)
	}
	return out
}

// ErrOtherKey says that a member offers another vote key than the successor names.
var ErrOtherKey = errors.New("its vote key differs from the one in the new rule set")

// LossOf asks a member, as the successor names it, for its word, and verifies it. One that does
// not know the vault any more is given it. Any other gets the owner's lane: it may be left with an old
// charter whose other members are gone, and its word under that one would not count.
func (chg *Changer) LossOf(ctx context.Context, m ledger.Member) (ledger.LossProof, error) {
	n, err := chg.Host.Node(ctx, m.Node)
	if err != nil {
		return ledger.LossProof{}, err
	}
	if chg.forgotten(ctx, m) {
		if err := chg.admit(ctx, m); err != nil {
			return ledger.LossProof{}, err
		}
	} else if err := chg.Driver().HandLane(ctx, m, chg.Charter().Owner); err != nil {
		chg.Options.Log.Debug("a member did not accept the owner's lane", "member", m.Name, "error", err)
	}
	signed, err := chg.Member(m).Loss(ctx, chg.Vault(), ledger.KeyNonce(chg.Charter().CID()))
	p := ledger.LossProof{Loss: signed, Cert: n.Signed}
	if err != nil {
		return p, err
	}
	l, err := ledger.VerifyLoss(p, chg.Charter())
	if err == nil && l.Next != m.Vote {
		err = ErrOtherKey
	}
	return p, err
}

// enactRescue takes a rescue that has passed through freeze, votes and acks of the members
// that have kept their votes.
func (chg *Changer) enactRescue(ctx context.Context, owner ident.PrivateKey, k requests.Case) error {
	local.NoteRecorded(chg.Home.VaultDir(chg.Profile.Name), k.Request.Successor)
	whole := chg.Charter()
	e := ledger.Entry{Kind: ledger.KindRescue}
	losses, err := ledger.VerifyLosses(k.Request.Losses, whole)
	if err != nil {
		return err
	}
	e.Lost = ledger.LostOperators(losses)
	b := ledger.RescueBody{CharterBody: ledger.CharterBody{Charter: k.Papers.Successor}, Request: k.Papers.Request}
	for by, signed := range k.Papers.Opinions[ledger.Approve] {
		if _, ok := whole.Guardian(by); ok {
			b.Approvals = append(b.Approvals, signed)
		}
	}
	slices.SortFunc(b.Approvals, func(a, b ident.Signed) int { return a.CID().Compare(b.CID()) })
	for round := range maxRounds {
		err = chg.tryRescue(ctx, owner, e, b, chg.transferLimit(round))
		chg.VoteAs(chg.Chain().Current())
		if err != nil && ctx.Err() == nil && chg.Charter().CID() == whole.CID() {
			err = errors.Join(err, chg.reaffirmHead(ctx, owner, b.Request.CID(), e.Lost))
			if _, failed := chg.Sync(ctx); failed != nil {
				return errors.Join(err, failed)
			}
		}
		if chg.Charter().CID() != whole.CID() { // Sync too may have brought a successor into force
			chg.Flush()
			return nil
		}
		if ctx.Err() != nil || err == nil {
			break
		}
	}
	return err
}

// reaffirmHead makes the head of the owner's lane final after a failed try. The rescue may need the proof,
// and until then a liar with a hoard of rival certificates can replace the head during each try.
func (chg *Changer) reaffirmHead(ctx context.Context, owner ident.PrivateKey, request ident.CID, lost []ident.PublicKey) error {
	if _, ok := chg.CertifiedSuccessor(); ok { // tryRescue has done that
		return nil
	}
	if head, _ := chg.History.Head(owner.Public()); head.Entry.Charter != chg.Charter().CID() { // the charter starts after it
		return nil
	}
	return chg.DecideAgain(ctx, owner, request, lost)
}

// tryRescue appends the entry of a rescue. A certified successor may be final: it is reaffirmed instead,
// and comes into force.
func (chg *Changer) tryRescue(ctx context.Context, owner ident.PrivateKey, e ledger.Entry, b ledger.RescueBody, limit time.Duration) error {
	whole := chg.Charter()
	if _, ok := chg.CertifiedSuccessor(); ok {
		return chg.DecideAgain(ctx, owner, b.Request.CID(), e.Lost)
	}
	electorate := whole.Electorate(e)
	// Members may hold a lock on the entry of an earlier try: another one at its place would be evidence.
	if d := chg.Drafted(owner.Public()); d.Kind == e.Kind && slices.Equal(d.Lost, e.Lost) {
		chg.VoteAs(electorate)
		if _, err := chg.ResumeDraft(ctx, owner); err != nil || chg.Charter().CID() != whole.CID() {
			return err
		}
	}
	var err error
	if b.Freezes, err = chg.freezeMost(ctx, electorate, b.Charter, limit); err != nil || chg.Charter().CID() != whole.CID() {
		return err
	}
	body, err := b.Encode()
	if err != nil {
		return err
	}
	chg.VoteAs(electorate)
	_, err = chg.Append(ctx, owner, e, body)
	return err
}

// freezeMost returns the freezes of as many members of an electorate as give one: the more there
// are, the surer it is that nothing is left out. A member that answers but does not freeze cannot
// block the rescue.
func (chg *Changer) freezeMost(ctx context.Context, electorate ledger.Charter, successor ident.Signed, limit time.Duration) ([]ident.Signed, error) {
	able := 0
	for _, a := range chg.Heard() {
		if _, ok := electorate.Member(a.Member.Operator); ok && a.Err == nil {
			able++
		}
	}
	for ; ; able-- {
		chg.VoteAs(electorate.Needing(able))
		freezes, err := chg.Driver().FreezeForRescue(ctx, chg.freezing(successor, limit), chg.DeviceHeads())
		if !errors.Is(err, poll.ErrNoQuorum) || able <= electorate.Quorum() || ctx.Err() != nil || chg.Charter().CID() != electorate.CID() {
			return freezes, err
		}
	}
}
