package charters

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"slices"

	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/remedy"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/placement"
	"holdfast/seal"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/local"
	"holdfast/vault/replica"
)

// successor makes the charter that a change asks for, without new vote keys. What is so
// already is left as it is.
func (chg *Changer) successor(ctx context.Context, e seal.Entropy, c Change) (ledger.Charter, error) {
	next := chg.Charter()
	next.Number, next.Vault, next.Prev = chg.Charter().Number+1, chg.Vault(), chg.Charter().CID()
	next.Created, next.Keys, next.Mandate = ledger.Millis(chg.Options.Now()), nil, ledger.Mandate{}
	next.Members, next.Admitted = slices.Clone(next.Members), slices.Clone(next.Admitted)
	if c.Upgrade {
		next.V = max(next.V, ledger.CharterV2)
	}
	if err := chg.changeMembers(ctx, &next, c); err != nil {
		return next, err
	}
	for _, o := range c.Admit {
		if !next.Admits(o) {
			next.Admitted = append(next.Admitted, o)
		}
	}
	slices.SortFunc(next.Admitted, ident.PublicKey.Compare)
	if err := chg.expel(&next, c.Expel); err != nil {
		return next, err
	}
	if c.Alter != nil {
		if err := c.Alter(&next); err != nil {
			return next, err
		}
	}
	if err := chg.changeFollowing(&next, c); err != nil {
		return next, err
	}
	if c.Rotate {
		if err := chg.rotate(e, &next); err != nil {
			return next, err
		}
	}
	if n, least := next.Operators(), placement.MinOperators(next.Coded()); n < least {
		return next, fmt.Errorf("%w: %d operators, %v needs %d", poll.ErrTooFewNodes, n, next.Coded(), least)
	}
	return next, nil
}

// changeMembers takes members out and brings others in, in the charter's order.
func (chg *Changer) changeMembers(ctx context.Context, next *ledger.Charter, c Change) error {
	out, in := slices.Clone(c.Remove), slices.Clone(c.Add)
	for old, other := range c.Replace {
		_, has := next.Member(old)
		_, had := next.Member(other)
		if !has && !had {
			return fmt.Errorf("replace operator %s: %w", old.Short(), ErrNoMember)
		}
		out, in = append(out, old), append(in, other)
	}
	if err := chg.checkSeated(out); err != nil {
		return err
	}
	next.Members = slices.DeleteFunc(next.Members, func(m ledger.Member) bool { return slices.Contains(out, m.Operator) })
	in = slices.DeleteFunc(in, func(o ident.PublicKey) bool {
		return slices.ContainsFunc(next.Members, func(m ledger.Member) bool { return m.Operator == o })
	})
	if len(in) == 0 {
		return nil
	}
	seated, err := chg.membersOf(ctx, in, next.V)
	if err != nil {
		return err
	}
	next.Members = append(next.Members, seated...)
	slices.SortFunc(next.Members, func(a, b ledger.Member) int { return a.Operator.Compare(b.Operator) })
	return nil
}

// OwnKey is a member's vote key for the next charter, with its node's word for it.
type OwnKey struct {
	Vote      ident.PublicKey
	certified ident.PublicKey // the vote key of the node's certificate
	proof     ledger.KeyProof
}

// askKeys asks the members of a successor for vote keys of their own, and puts them into
// it. One that was a member before and does not answer keeps its key; of a new one, and
// for an upgrade, a key is needed.
func (chg *Changer) askKeys(ctx context.Context, next *ledger.Charter) (renewal, error) {
	if err := chg.prepareNewMembers(ctx, *next); err != nil {
		return renewal{}, err
	}
	answers := poll.Gather(ctx, next.Members, poll.Wait{Enough: len(next.Members), Limit: poll.AskLimit}, chg.askKey)
	lost := chg.Voters().Lost
	RefuseTaken(next.Members, answers, mathrand.Perm(len(next.Members)), func(m ledger.Member) bool {
		_, was := chg.Charter().MemberByNode(m.Node)
		return !was || slices.ContainsFunc(lost, func(l replica.LostMember) bool { return l.Operator == m.Operator })
	})
	for i, a := range answers {
		_, was := chg.Charter().MemberByNode(a.Member.Node)
		switch {
		case a.Err == nil:
			next.Members[i].Vote = a.Value.Vote
			if next.NamesServers() {
				next.Members[i].Certified = a.Value.certified
			}
			next.Keys = append(next.Keys, a.Value.proof)
		case !was || ledger.Upgrades(chg.Charter(), *next): // its key shows that it reads the charter
			return renewal{}, fmt.Errorf("ask %s for a vote key: %w", a.Member.Name, a.Err)
		default:
			chg.Warn("%s did not provide a new vote key and keeps the old one: %v", a.Member.Name, a.Err)
		}
	}
	return renewalOf(lost, answers), checkKeptKeys(next.Members)
}

// askKey asks a node for its vote key for the successor of the charter in force.
func (chg *Changer) askKey(ctx context.Context, m ledger.Member) (OwnKey, error) {
	ctx, cancel := pace.Within(ctx, poll.AskLimit)
	defer cancel()
	n, err := chg.Host.Node(ctx, m.Node)
	if err != nil {
		return OwnKey{}, err
	}
	signed, err := chg.Member(m).Key(ctx, chg.Vault(), ledger.KeyNonce(chg.Charter().CID()))
	if err != nil {
		return OwnKey{}, err
	}
	p := ledger.KeyProof{Word: signed, Cert: n.Signed}
	k, err := ledger.VerifyFreshKeyProof(p, chg.Charter(), chg.Options.Now())
	if err == nil && (k.Operator != m.Operator || k.Node != m.Node) {
		err = poll.ErrFork
	}
	if err == nil && isReplaced(n.Certificate, chg.Chain().Since(chg.Vault()), chg.Options.Now()) {
		err = ErrOldServer
	}
	return OwnKey{k.Vote, n.Certificate.Vote, p}, err
}

// alike reports whether two charters of one vault say the same but for their place in
// the chain, the time, the vote keys, and how the secret is split among the same
// guardians.
func alike(a, b ledger.Charter) (bool, error) {
	p, err := substance(a)
	if err != nil {
		return false, err
	}
	q, err := substance(b)
	return bytes.Equal(p, q), err
}

func substance(c ledger.Charter) ([]byte, error) {
	c.Number, c.Vault, c.Prev, c.Created, c.Keys = 1, ident.CID{}, ident.CID{}, 0, nil
	c.Mandate = ledger.Mandate{}
	c.Members = slices.Clone(c.Members)
	for i := range c.Members {
		c.Members[i].Vote, c.Members[i].Certified = c.Members[i].Node, ident.PublicKey{}
	}
	c.Guardians, c.Secret = slices.Clone(c.Guardians), nil
	for i := range c.Guardians {
		c.Guardians[i].Envelope, c.Guardians[i].Share = nil, [32]byte{}
	}
	return wire.Encode(c)
}

// admitMembers has the nodes that a charter brings in keep the vault, and hands them its
// lanes as far as they are known here, the owner's first. A member of the first charter
// whose volume was lost, and its ledgers with it, is brought in again. Whoever is a member
// already, and does not answer or fails, holds nobody up.
func (chg *Changer) admitMembers(ctx context.Context, next ledger.Charter) error {
	wait := poll.Wait{Enough: len(next.Members), Limit: chg.newcomerLimit()}
	var failed error
	for _, a := range poll.Gather(ctx, next.Members, wait, func(ctx context.Context, m ledger.Member) (was bool, err error) {
		if _, member := chg.Charter().MemberByNode(m.Node); member { // the change goes on without it
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, chg.TransferLimit)
			defer cancel()
		}
		if _, was = chg.Chain().First().MemberByNode(m.Node); was && !chg.forgotten(ctx, m) {
			return was, nil
		}
		return was, chg.unlessMendable(next, chg.admit(ctx, m))
	}) {
		_, member := chg.Charter().MemberByNode(a.Member.Node)
		switch {
		case a.Err == nil:
		case a.Value:
			chg.Warn("%s has lost its ledgers, and is not ready to vote again: %v", a.Member.Name, a.Err)
		case member:
			chg.Warn("%s is not ready to vote yet: %v", a.Member.Name, a.Err)
		default:
			failed = errors.Join(failed, fmt.Errorf("%s: %w", a.Member.Name, a.Err))
		}
	}
	return failed
}

// forgotten reports whether a member says that it does not know the vault.
func (chg *Changer) forgotten(ctx context.Context, m ledger.Member) bool {
	ctx, cancel := pace.Within(ctx, poll.AskLimit)
	defer cancel()
	_, err := chg.Member(m).Heads(ctx, chg.Vault(), [16]byte{})
	return errors.Is(err, ledgerrpc.ErrUnknownVault)
}

func (chg *Changer) admit(ctx context.Context, m ledger.Member) error {
	// One that is behind has accepted before, and signs when it has everything.
	if _, err := chg.Member(m).Accept(ctx, chg.Profile.Charter); err != nil && !errors.Is(err, ledger.ErrBehind) {
		return err
	}
	lanes := []ident.PublicKey{chg.Charter().Owner}
	for lane := range chg.History.Lanes {
		if lane != chg.Charter().Owner {
			lanes = append(lanes, lane)
		}
	}
	var falsePast error
	for _, lane := range lanes {
		err := chg.Driver().HandLane(ctx, m, lane)
		if lane == chg.Charter().Owner && conflicts(err) {
			if err = chg.handSuccessions(ctx, m); err == nil {
				err = chg.Driver().HandLane(ctx, m, lane)
			}
		}
		switch {
		case err == nil || chg.hasRival(lane, err):
		case conflicts(err) && poll.HeadOf(err) < chg.Chain().Start(chg.Charter().CID(), lane).Height:
			falsePast = fmt.Errorf("%w: %w", errFalsePast, err)
		default:
			return err
		}
	}
	return falsePast
}

// hasRival reports whether a node refused only the head of a device's lane. A stolen device can give it a
// rival that no member has. The successor decides between them, and the node signs once it holds the start.
func (chg *Changer) hasRival(lane ident.PublicKey, err error) bool {
	return lane != chg.Charter().Owner && errors.Is(err, ledger.ErrStale) && poll.HeadOf(err) >= chg.History.Height(lane)
}

// askForChange signs a request for a successor and hands it to all members. It counts
// when so many have it that nobody can make it unseen.
func (chg *Changer) askForChange(ctx context.Context, owner ident.PrivateKey, successor ident.Signed, reason string) (ident.CID, error) {
	return chg.askFor(ctx, owner, successor, ledger.Request{Reason: reason})
}

// askFor signs a request for a successor, of which the rest is filled in, and hands it out.
func (chg *Changer) askFor(ctx context.Context, owner ident.PrivateKey, successor ident.Signed, r ledger.Request) (ident.CID, error) {
	r.Vault, r.Charter, r.Kind, r.Successor = chg.Vault(), chg.Charter().CID(), ledger.RequestCharter, successor.CID()
	r.Clock = ledger.Millis(chg.Options.Now())
	r.Nonce = chg.nonceFor(r.Successor)
	signed, err := ledger.SignRequest(owner, r)
	if err != nil {
		return ident.CID{}, err
	}
	local.NoteRecorded(chg.Home.VaultDir(chg.Profile.Name), signed.CID())
	_, err = chg.Council().Tell(ctx, func(ctx context.Context, m poll.Seat) error { return m.Request(ctx, chg.Vault(), signed, successor) })
	return signed.CID(), err
}

// nonceFor returns the nonce of this device's request for a successor. The owner's key cannot
// compute it, so it tells the device's own requests from a thief's.
func (chg *Changer) nonceFor(successor ident.CID) [16]byte {
	seed := chg.Profile.Device.Seed()
	h := ident.SumRaw(slices.Concat([]byte("holdfast request nonce "), seed[:], successor.Bytes())).Hash()
	return [16]byte(h[:16])
}

// madeShares reports whether the guardians' shares in force are known to be the owner's: the first
// charter has them, or a successor that this device has asked for. Only their author knows whether
// they open the root secret.
func (chg *Changer) madeShares(ctx context.Context) bool {
	all := chg.Chain().Since(chg.Vault())
	first := slices.IndexFunc(all, func(c ledger.Charter) bool { return ledger.SameShares(c, chg.Charter()) })
	if first == 0 {
		return true
	}
	cases, err := chg.requests.Cases(ctx)
	nonce := chg.nonceFor(all[first].CID())
	return err == nil && slices.ContainsFunc(cases, func(k requests.Case) bool { return k.Request.Nonce == nonce })
}

// asked finds an open request of the owner for a successor: that with a name, or one
// whose successor says what the wanted one says. None is the zero value.
func (chg *Changer) asked(ctx context.Context, c Change, want ledger.Charter) (Planned, error) {
	request := c.Request
	cases, err := chg.requests.Cases(ctx)
	if err != nil {
		return Planned{}, err
	}
	for _, k := range cases {
		r := k.Request
		if r.Kind != ledger.RequestCharter || r.Charter != chg.Charter().CID() || r.By != chg.Charter().Owner {
			continue
		}
		next, err := ledger.VerifyNextCharter(k.Papers.Successor, chg.Charter())
		if err != nil {
			continue
		}
		same, err := alike(next, want)
		if err != nil {
			return Planned{}, err
		}
		if request.Defined() && r.CID() != request || request.IsZero() && (!same || !k.State.Open() || r.Rescues()) {
			continue
		}
		// Only their author knows whether new shares open the root secret.
		if request.IsZero() && !ledger.SameShares(next, want) && r.Nonce != chg.nonceFor(r.Successor) {
			chg.Warn("request %.8s asks for the same change, but with guardians' shares that are not known to come from this machine. It is not used. If you made it elsewhere or with an earlier version, keep its approvals and its wait with %v; if not, someone else has your recovery kit: have it vetoed",
				r.CID().Hex(), remedy.Command{"vault", "change", fmt.Sprintf("%.8s", r.CID().Hex()), "--phrase-file", "FILE"})
			continue
		}
		if c.Renew && request.IsZero() && r.Nonce != chg.nonceFor(r.Successor) && slices.ContainsFunc(next.Members, chg.keepsKey) {
			chg.Warn("request %.8s asks for the same change, but keeps old vote keys and is not known to come from this machine; it is not used. If you made it, you can complete it with %v",
				r.CID().Hex(), remedy.Command{"vault", "change", fmt.Sprintf("%.8s", r.CID().Hex()), "--phrase-file", "FILE"})
			continue
		}
		// Members refuse what an older holdfast has asked for: it is asked for anew.
		if err := ledger.CheckVoteKeys(chg.Charter(), next, chg.Options.Now()); err != nil {
			if request.Defined() {
				return Planned{}, fmt.Errorf("request %.8s: %w: %w", request.Hex(), ledger.ErrSettled, err)
			}
			continue
		}
		p := chg.plan(ctx, next)
		p.Signed, p.request = k.Papers.Successor, r.CID()
		p.renewal = chg.renewalIn(next)
		return p, p.waiting.Check()
	}
	if request.Defined() {
		return Planned{}, fmt.Errorf("%w: %.8s is not a request to change the current rules", ledger.ErrUnknownRequest, request.Hex())
	}
	return Planned{}, nil
}
