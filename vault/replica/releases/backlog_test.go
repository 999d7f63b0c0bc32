//go:build slow

package releases_test

import (
	"context"
	"testing"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/releases"
)

// longList is a member that has time for one certificate in each question. It shows one release
// so many times, and then the second of its real list.
type longList struct {
	poll.Seat
	filler ledger.Released
	length int64
	spent  bool
}

func (s *longList) Released(ctx context.Context, vault ident.CID, from int64, _ int) ([][]byte, error) {
	if s.spent = !s.spent; from > s.length+1 {
		return nil, nil
	} else if !s.spent {
		return nil, context.DeadlineExceeded
	}
	one := s.filler
	if from > s.length {
		page, err := s.Seat.Released(ctx, vault, s.filler.Seq+1, 1)
		if err != nil {
			return nil, err
		}
		if one, err = ledger.ParseReleased(page[0]); err != nil {
			return nil, err
		}
	}
	one.Seq = from
	p, err := one.Encode()
	return [][]byte{p}, err
}

// No number or size of earlier certificates hides a release, and a liar's endless list holds nobody up.
func TestBacklogHasNoLimit(t *testing.T) {
	b, first, _, filler := certifiedBed(t)
	second, _ := b.Snapshot("second", 2)
	b.Snapshot("newest", 1)
	request := b.Request(b.Vault.Owner, []ident.CID{second}).CID()
	cases, _, err := requests.Collect(t.Context(), b.Council)
	b.Must(err)
	k, err := requests.Find(cases, request.Hex())
	b.Must(err)
	_, err = requests.CarryOut(t.Context(), b.Council, k)
	b.Must(err)
	for i, m := range b.Vault.Members {
		length := int64(200)
		if i == 0 {
			length = 1 << 60
		}
		b.Seats[m.Node.Public()] = &longList{Seat: b.Seats[m.Node.Public()], filler: filler, length: length}
	}

	r := releases.New("")
	_, err = releases.Learn(t.Context(), b.Council, r, releases.AskAllKeeping(t.Context(), b.Council, r, b.Charters(), 0), b.Charters())
	b.Must(err)
	if !r.IsForgotten(first) || !r.IsForgotten(second) {
		t.Errorf("forgotten: %v", r.Forgotten)
	}
	said, err := ledger.ReadReleaseCertificate(filler.Cert)
	b.Must(err)
	if old := r.Certs[said.CID()]; old.Cert != nil || old.Content.Segments != nil || old.Segments != len(said.Segments) {
		t.Errorf("of the first release %d bytes and %d of %d segments are kept", len(old.Cert), len(old.Content.Segments), old.Segments)
	}
}
