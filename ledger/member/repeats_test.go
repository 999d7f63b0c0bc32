package member_test

import (
	"fmt"
	"testing"

	"holdfast/internal/dev/effort"
	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
	"holdfast/ledger/member"
)

// Every device and holder may ask for consents, and each consent is stored with its release. Once a
// request has passed, there is no end to the releases that differ in an unknown key or overlap.
func TestConsentsAreBounded(t *testing.T) {
	effort.Slow(t)
	const segments = 9
	for name, variant := range map[string]func(r ledger.Release, all []ident.CID, i int) []byte{
		"padded": func(r ledger.Release, _ []ident.CID, i int) []byte {
			return wire.MustEncode(map[string]any{
				"v": 1, "vault": r.Vault, "charter": r.Charter, "request": r.Request, "segments": []ident.CID{}, "pad": fmt.Sprint(i),
			})
		},
		"overlapping": func(r ledger.Release, all []ident.CID, i int) []byte {
			for bit, segment := range all {
				if (i+1)>>bit&1 == 1 {
					r.Segments = append(r.Segments, segment)
				}
			}
			return must(r.Encode())
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCourt(t, atOnce)
			one := c.add("one", segments+1)
			request := c.ask(ledger.RequestRelease, one)
			c.opine(ledger.Approve, request, 0, 1)
			thief, other := c.lane.Key.Public(), c.vault.Owner.Public()
			ask := func(asker ident.PublicKey, release []byte) error {
				_, err := c.stores[0].Consent(c.id(), asker, release)
				return err
			}
			nth := func(i int) []byte {
				return variant(ledger.Release{Vault: c.id(), Charter: c.vault.Charter.CID(), Request: request}, one.Segments()[:segments], i)
			}
			mustNot(t, ask(thief, c.vault.Release(request, one.Segments()[:segments]...)))
			for i := range member.MaxRepeats {
				mustNot(t, ask(thief, nth(i)))
			}
			wantErr(t, ask(thief, nth(member.MaxRepeats)), member.ErrFull)

			mustNot(t, ask(thief, nth(0)))
			mustNot(t, ask(thief, c.vault.Release(request)))
			mustNot(t, ask(thief, c.vault.Release(request, one.Segments()[segments])))
			mustNot(t, ask(other, nth(member.MaxRepeats)))
			c.wait(day)
			mustNot(t, ask(thief, nth(member.MaxRepeats+1)))
		})
	}
}
