package requests

import (
	"context"
	"fmt"
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
)

// Carried is what has become of a request that was carried out.
type Carried struct {
	Request  ident.CID
	Releases []ident.CID // that were certified now
	Segments int         // in them
	Kept     int         // segments that members did not find free after all
}

// CarryOut drives a request that has passed to its end: it asks what is free, proposes
// it in explicit lists, collects consents, and hands each certificate to all members.
// Nothing of it is remembered here. Whoever is stopped at any line begins again: what
// is certified is no longer free, and what was consented to is proposed once more.
//
// A request whose targets hold nothing for themselves ends in a release without
// segments, which forgets them.
func CarryOut(ctx context.Context, c poll.Council, k Case) (Carried, error) {
	out := Carried{Request: k.Request.CID()}
	kept := map[ident.CID]bool{}
	for {
		segments, err := Free(ctx, c, out.Request, kept)
		if err == nil && len(segments) == 0 && (len(out.Releases) > 0 || k.State == ledger.StateCertified) {
			break
		}
		if err == nil {
			err = releaseSegments(ctx, c, k, segments, kept, &out)
		}
		if err != nil {
			return out, fmt.Errorf("carry out request %.8s: %w", k.ID(), err)
		}
	}
	out.Kept = len(kept)
	return out, nil
}

// releaseSegments has one list of segments certified. What members name as not free after all
// is kept, and the rest is proposed again.
func releaseSegments(ctx context.Context, c poll.Council, k Case, segments []ident.CID, kept map[ident.CID]bool, out *Carried) error {
	for {
		consents, err := collectConsents(ctx, c, k, segments)
		if err == nil {
			return certifyRelease(ctx, c, consents, segments, out)
		}
		for _, id := range poll.NamedBy(err, ledger.ErrNotFree) {
			kept[id] = true
		}
		rest := slices.DeleteFunc(slices.Clone(segments), func(id ident.CID) bool { return kept[id] })
		if len(rest) == len(segments) || ctx.Err() != nil {
			return err
		}
		if segments = rest; len(segments) == 0 {
			return nil
		}
	}
}

// consented is a release with what members said to it.
type consented struct {
	release []byte
	words   []ident.Signed
}

// collectConsents proposes a release to all members. The error says why too few agree.
func collectConsents(ctx context.Context, c poll.Council, k Case, segments []ident.CID) (consented, error) {
	encoded, err := ledger.Release{Vault: c.InForce.ID(), Charter: k.Request.Charter, Request: k.Request.CID(), Segments: segments}.Encode()
	if err != nil {
		return consented{}, err
	}
	name := ident.SumDagCBOR(encoded)
	answers := poll.Gather(ctx, c.InForce.Members, c.Promptly(poll.Wait{Enough: c.Quorum(), Grace: poll.WriteGrace, Limit: 2 * poll.WriteLimit}),
		func(ctx context.Context, m ledger.Member) (ident.Signed, error) {
			word, err := c.Member(m).Consent(ctx, c.InForce.ID(), encoded)
			if err != nil {
				return word, err
			}
			w, err := ledger.VerifyConsent(word, c.InForce, name)
			if err == nil && w.Operator != m.Operator {
				err = poll.ErrFork
			}
			return word, err
		})
	out := consented{release: encoded}
	for _, a := range answers {
		if a.Err == nil {
			out.words = append(out.words, a.Value)
		}
	}
	if len(out.words) < c.Quorum() {
		return out, poll.TooFew(answers, len(out.words), c.Quorum())
	}
	return out, nil
}

// certifyRelease makes the certificate and hands it to all members; a quorum has to
// keep it.
func certifyRelease(ctx context.Context, c poll.Council, w consented, segments []ident.CID, out *Carried) error {
	cert, made, err := ledger.NewReleaseCertificate(w.release, w.words, c.InForce)
	if err != nil {
		return err
	}
	answers := poll.Gather(ctx, c.InForce.Members, c.Promptly(poll.Wait{Enough: c.Quorum(), Grace: poll.WriteGrace, Limit: poll.WriteLimit}),
		func(ctx context.Context, m ledger.Member) (struct{}, error) {
			return struct{}{}, c.Member(m).Release(ctx, c.InForce.ID(), cert)
		})
	if kept := poll.Succeeded(answers); kept < c.Quorum() {
		return poll.TooFew(answers, kept, c.Quorum())
	}
	out.Releases = append(out.Releases, made.Released().CID())
	out.Segments += len(segments)
	return nil
}

// Due reports whether CarryOut can work on a request: it asks for a release and has passed. A
// certified one may have segments left.
func (k Case) Due() bool {
	return k.Request.Kind != ledger.RequestCharter && !k.PartlyUndone && (k.State == ledger.StatePassed || k.State == ledger.StateCertified)
}
