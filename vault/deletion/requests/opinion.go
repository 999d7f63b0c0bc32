package requests

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/catalog"
)

// What can be wrong with the name of a request.
var (
	ErrNoRequest    = errors.New("no such request")
	ErrManyRequests = errkind.New(errkind.Invalid, "several request IDs have that prefix")
	// ErrShortID says that a prefix may have meant a request that members no longer show.
	ErrShortID = errkind.New(errkind.Invalid, "this vault has too many past requests to approve one by a short ID")
	// ErrNothingReleased says that there is nothing to take back.
	ErrNothingReleased = errors.New("nothing was deleted")
	// ErrCarriedOut says that a veto came after the release.
	ErrCarriedOut = errors.New("the snapshots were already deleted, and a veto does not bring them back")
	// ErrNoSay says that a key is none that is asked about a request.
	ErrNoSay = errkind.New(errkind.NoRight, "this key may not approve or veto the request")
)

// safePrefix is how many digits of a given ID nobody can give to another request.
const safePrefix = 32

// FindAmong is Find for all cases that the members have shown in answer to one question.
func FindAmong(cases []Case, heard poll.Standing, ref string) (Case, error) {
	k, err := Find(cases, ref)
	if errors.Is(err, ErrNoRequest) && len(typed.Ref(ref)) >= catalog.MinPrefix {
		err = poll.Absent("request "+ref, err, heard.Enough())
	}
	return k, err
}

// Find finds one case by the beginning of its request's name.
func Find(cases []Case, ref string) (Case, error) {
	ref = typed.Ref(ref)
	if len(ref) < catalog.MinPrefix {
		return Case{}, fmt.Errorf("%w: %q is shorter than %d digits", ErrNoRequest, ref, catalog.MinPrefix)
	}
	var found []Case
	for _, k := range cases {
		if strings.HasPrefix(k.ID(), ref) {
			found = append(found, k)
		}
	}
	switch len(found) {
	case 0:
		return Case{}, fmt.Errorf("%w: %s", ErrNoRequest, ref)
	case 1:
		found[0].short = len(ref) < safePrefix
		return found[0], nil
	}
	// Whoever asks can give two requests the same short ID. A long message is cut, so ended ones come last.
	var live, ended []string
	for _, k := range found {
		if k.State.Open() || k.State == ledger.StateCertified {
			live = append(live, k.ID())
		} else {
			ended = append(ended, k.ID())
		}
	}
	return Case{}, fmt.Errorf("%w: %s: %s", ErrManyRequests, ref, strings.Join(append(live, ended...), ", "))
}

// ID is the name by which people call the request.
func (k Case) ID() string { return k.Request.CID().Hex() }

// MayBeSubstitute reports whether the short ID by which the case was found may have meant another. The
// owner's key can void a request, crowd it out, and make another with the same short ID.
func (k Case) MayBeSubstitute() bool { return k.short && k.gap != noGap }

// Successor returns the charter that a request is for, if it may follow the one in force.
func (k Case) Successor(now ledger.Charter) (ledger.Charter, bool) {
	if k.Request.Kind != ledger.RequestCharter {
		return ledger.Charter{}, false
	}
	next, err := ledger.VerifyNextCharter(k.Papers.Successor, now)
	return next, err == nil
}

// ErrOwnersVeto says that a device tried to veto a request that only the owner can veto.
var ErrOwnersVeto = errkind.New(errkind.NoRight, "a device cannot veto a request that only renews vote keys")

// OnlyOwnerVetoes reports whether devices have no veto of the case: see ledger.Request.OnlyOwnerVetoes.
func (k Case) OnlyOwnerVetoes(inForce ledger.Charter) bool {
	next, ok := k.Successor(inForce)
	return ok && k.Request.OnlyOwnerVetoes(inForce, next)
}

// checkApprovable holds that a guardian can know what an approval would mean. That members refuse it is
// not enough: a liar keeps the signature until they take the request.
func (k Case) checkApprovable(inForce ledger.Charter) error {
	switch _, readable := k.Successor(inForce); {
	case k.short && k.gap == gapFlood:
		return ErrShortID
	case k.Request.Charter != inForce.CID():
		return fmt.Errorf("%w: another rule set is in force", ledger.ErrSettled)
	case k.Request.Kind == ledger.RequestCharter && !readable:
		return fmt.Errorf("%w: no member shows a valid rule set for it", ledger.ErrSettled)
	}
	return nil
}

// Opine signs an approval or a veto and gives it to all members. It returns how many
// keep it. A veto after a release stops further ones, and is ErrCarriedOut.
func Opine(ctx context.Context, c poll.Council, k Case, stance ledger.Stance, key ident.PrivateKey) (int, error) {
	if err := k.Request.CheckVoice(c, stance, key.Public(), c.Now()); err != nil {
		return 0, fmt.Errorf("%s request %.8s: %w: %w", stance, k.ID(), ErrNoSay, err)
	}
	if key.Public() != c.InForce.Owner && k.OnlyOwnerVetoes(c.InForce) {
		return 0, fmt.Errorf("%s request %.8s: %w", stance, k.ID(), ErrOwnersVeto)
	}
	if err := k.checkApprovable(c.InForce); err != nil && stance == ledger.Approve {
		return 0, fmt.Errorf("%s request %.8s: %w", stance, k.ID(), err)
	}
	signed, err := ledger.SignOpinion(key, stance, ledger.Opinion{
		Vault: k.Request.Vault, Charter: k.Request.Charter, Request: k.Request.CID(), Clock: ledger.Millis(c.Now()),
	})
	if err != nil {
		return 0, err
	}
	var lost []ident.PublicKey // none unless the request is for a rescue of this charter
	if losses, err := ledger.VerifyLosses(k.Request.Losses, c.InForce); err == nil && stance == ledger.Veto {
		lost = ledger.LostOperators(losses)
	}
	kept, err := c.TellVoters(ctx, lost, func(ctx context.Context, m poll.Seat) error {
		return m.Opine(ctx, c.InForce.ID(), stance, signed)
	})
	if err == nil && stance == ledger.Veto && k.stillDeletes() {
		err = ErrCarriedOut
	}
	if err != nil {
		return kept, fmt.Errorf("%s request %.8s: %w", stance, k.ID(), err)
	}
	return kept, nil
}

// stillDeletes reports whether a release of the case stands.
func (k Case) stillDeletes() bool {
	return len(k.Releases) > 0 || len(k.Deleting()) > 0
}

// VetoWarning returns what to say of a delivered veto that a quorum of strangers, liars and members without it
// could ignore; else "". It is no error, or one member that is down would fail every veto after a replacement.
func VetoWarning(c poll.Council, stance ledger.Stance, kept int) string {
	if stance != ledger.Veto || kept >= c.Proven() {
		return ""
	}
	return fmt.Sprintf("only %d of %d members have the veto, and a member has joined without guardians' approval: repeat the veto until %d have it",
		kept, len(c.InForce.Members), c.Proven())
}

// OverrideWarning returns what to say of a guardian's veto that the others can override; else "". It counts on
// no other veto, which only a liar may have.
func OverrideWarning(c poll.Council, k Case, stance ledger.Stance, by ident.PublicKey) string {
	next, ok := k.Successor(c.InForce)
	if _, stays := next.Guardian(by); !ok || stays || stance != ledger.Veto || len(c.InForce.Guardians) <= int(c.InForce.Threshold) {
		return ""
	}
	return fmt.Sprintf("request %.8s removes you, so your veto alone does not end it: it can pass once all other guardians have approved, as early as 90 days after %d of them had. A second guardian's veto ends it", k.ID(), c.InForce.Threshold)
}

// Undo takes a case's certified releases back, and returns how many: a quorum has to
// say so, and each member says it only in time. It tries every release, whatever becomes of the
// others. A nil error means that the request's snapshots are back.
func Undo(ctx context.Context, c poll.Council, k Case, key ident.PrivateKey) (int, error) {
	defer undoAhead(ctx, c, key, k)()
	return undoCase(ctx, c, k, key)
}

// undoCase is Undo at the pace of the slowest member.
func undoCase(ctx context.Context, c poll.Council, k Case, key ident.PrivateKey) (int, error) {
	if err := ledger.CheckUndoer(c, key.Public(), c.Now()); err != nil {
		return 0, fmt.Errorf("undo a deletion: %w: %w", ErrNoSay, err)
	}
	standing := undoOrder(k)
	if len(standing) == 0 {
		return 0, fmt.Errorf("request %.8s: %w: it is %s", k.ID(), ErrNothingReleased, k.State)
	}
	done, least := 0, len(c.InForce.Members)
	var failed error
	for _, release := range standing {
		if kept, err := undoOne(ctx, c, release, key); err != nil {
			failed = errors.Join(failed, fmt.Errorf("undo deletion %.8s: %w", release.Hex(), err))
		} else {
			done, least = done+1, min(least, kept)
		}
	}
	// As with a veto, strangers, liars and members without it could confirm the release to holders.
	need := min(len(c.InForce.Members), c.Quorum()+c.Strangers())
	if c.Strangers() > 0 && least < need && c.Warn != nil {
		c.Warn(fmt.Sprintf("only %d of %d members have the undo of request %.8s, and a member has joined without guardians' approval: "+
			"its snapshots can still be erased until %d have it; bring the others back, then run check", least, len(c.InForce.Members), k.ID(), need))
	}
	switch others := k.alsoDeletedBy(); {
	case failed != nil && done > 0:
		return done, fmt.Errorf("only %d of %d deletions were undone: %w", done, len(standing), failed)
	case failed == nil && len(others) > 0:
		return done, fmt.Errorf("request %.8s is undone, but snapshots that it names are still deleted; also undo request %s", k.ID(), strings.Join(others, ", "))
	}
	return done, failed
}

// alsoDeletedBy returns the short IDs of other requests whose releases delete one of k's snapshots.
func (k Case) alsoDeletedBy() (others []string) {
	if k.proved == nil {
		return nil
	}
	requests := k.proved.Forgetting(k.Request.Targets)
	for _, r := range k.unproved {
		if !slices.Contains(requests, r.CID()) && shareTarget(r, k.Request) {
			requests = append(requests, r.CID())
		}
	}
	for _, request := range requests {
		if request != k.Request.CID() {
			others = append(others, request.Hex()[:8])
		}
	}
	return others
}

// A member's consent to another release, or its vote for a snapshot, can keep it from signing an undo.
// Without a certificate, both end with the charter.
func renewFirst() remedy.Remedy {
	return remedy.Stepf("others have signed: repeat the undo in ten minutes; if that fails too, run %v and repeat it",
		remedy.Command{"vault", "change", "--renew", "--phrase-file", "KIT"})
}

func renewToSign() remedy.Remedy {
	return remedy.Stepf("members have the undo but cannot sign it: run %v and repeat it", remedy.Command{"vault", "change", "--renew", "--phrase-file", "KIT"})
}

// isHeldBack reports whether a quorum reports a release as undone.
func isHeldBack(ctx context.Context, c poll.Council, release ident.CID) bool {
	undone := 0
	for _, st := range c.ReleaseStates(ctx, []ident.CID{release}) {
		if st.States[0].State == ledger.ReleaseUndone {
			undone++
		}
	}
	return undone >= c.Quorum()
}

// undoOne has one undo certified, and returns how many members keep the certificate.
func undoOne(ctx context.Context, c poll.Council, release ident.CID, key ident.PrivateKey) (int, error) {
	signed, err := signUndo(c.InForce, release, key, c.Now())
	if err != nil {
		return 0, err
	}
	answers := poll.Gather(ctx, c.InForce.Members, poll.Wait{Enough: len(c.InForce.Members), Limit: poll.AskLimit},
		func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
			word, err := c.Member(m).Undo(ctx, c.InForce.ID(), signed)
			if err != nil {
				return word, err
			}
			w, err := ledger.VerifyUndone(word, c.InForce, release)
			if err == nil && w.Operator != m.Operator {
				err = poll.ErrFork
			}
			return word, err
		})
	var words []ident.Signed
	refused := false
	for _, a := range answers {
		if a.Err == nil {
			words = append(words, a.Value)
		}
		refused = refused || errors.Is(a.Err, ledger.ErrUnknownRequest) || errors.Is(a.Err, ledger.ErrTooLate)
	}
	if len(words) < c.Quorum() {
		err := poll.TooFew(answers, len(words), c.Quorum())
		if refused && len(words) > c.InForce.Faults() {
			err = fmt.Errorf("%w; %s", err, renewFirst())
		} else if refused && isHeldBack(ctx, c, release) {
			err = fmt.Errorf("%w; %s", err, renewToSign())
		}
		return 0, err
	}
	cert, _, err := ledger.NewUndoCertificate(release, words, c.InForce)
	if err != nil {
		return 0, err
	}
	return c.Tell(ctx, func(ctx context.Context, m poll.Seat) error { return m.Undone(ctx, c.InForce.ID(), cert) })
}
