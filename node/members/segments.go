package members

import (
	"context"
	"log/slog"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// Verdict is what the members' answers say about one segment.
type Verdict struct {
	Certified int     // so many say that a certified entry introduces it
	Locked    bool    // somebody has voted for an entry that introduces it
	unknown   []int64 // clocks of those who know nothing of it
}

// UnknownAfter counts the members who knew nothing of it when it was due.
func (v Verdict) UnknownAfter(until int64) (n int) {
	for _, clock := range v.unknown {
		if clock > until {
			n++
		}
	}
	return n
}

// AskSegments asks all members of a vault about segments, with a nonce.
func AskSegments(ctx context.Context, who Witnesses, log *slog.Logger, charter ledger.Charter, segments []ident.CID) (map[ident.CID]Verdict, error) {
	nonce, err := NewNonce()
	if err != nil {
		return nil, err
	}
	answers := AskAll(ctx, charter.Members, func(ctx context.Context, m ledger.Member) (ledger.Segments, error) {
		signed, err := who.At(m.Node).Segments(ctx, charter.ID(), nonce, segments)
		if err != nil {
			return ledger.Segments{}, err
		}
		a, err := ledger.VerifySegments(signed, charter, m, nonce, segments)
		if err != nil {
			log.Warn("a member's answer does not verify", "member", m.Name, "error", err)
		}
		if a.Charter != charter.CID() {
			a.Clock = 0 // others may certify what it does not know: no shard leaves on its word
		}
		return a, err
	})
	if len(answers) == 0 {
		return nil, ErrSilent
	}
	verdicts := map[ident.CID]Verdict{}
	for _, a := range answers {
		tally(a.Value, verdicts)
	}
	return verdicts, nil
}

// tally takes one member's answers in.
func tally(a ledger.Segments, verdicts map[ident.CID]Verdict) {
	for _, st := range a.States {
		v := verdicts[st.Segment]
		switch st.State {
		case ledger.SegmentCertified:
			v.Certified++
		case ledger.SegmentLocked:
			v.Locked = true
		case ledger.SegmentUnknown:
			v.unknown = append(v.unknown, a.Clock)
		}
		verdicts[st.Segment] = v
	}
}
