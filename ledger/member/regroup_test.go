package member

import (
	"testing"
	"time"

	"holdfast/internal/ident"
)

// A vault joins the network of its first device. A stranger with two networks hands his vaults over one
// by one, and each spends the share that it has then: the first a whole part, the second a half, and so on.
func TestVaultsThatChangeNetworksFillNoDisk(t *testing.T) {
	t.Parallel()
	const reserve, invented = 64 << 20, 200
	listed, now := ident.SumDagCBOR([]byte("listed")), time.Unix(0, 0)
	s, moved := &Store{}, map[ident.CID]bool{}
	s.cfg = Config{
		Reserve: reserve, Free: func() int64 { return reserve/2 - s.room.total }, Now: func() time.Time { return now },
		Allowed: func(id ident.CID) (int64, bool) { return 0, id == listed },
		BySource: func(vaults []ident.CID) (map[string][]ident.CID, error) {
			groups := map[bool][]ident.CID{}
			for _, id := range vaults {
				groups[moved[id]] = append(groups[moved[id]], id)
			}
			return map[string][]ident.CID{"first": groups[false], "second": groups[true]}, nil
		},
	}
	(&account{store: s, vault: listed}).open(index{})
	var accounts []*account
	for i := range invented {
		accounts = append(accounts, &account{store: s, vault: ident.SumDagCBOR([]byte{byte(i)})})
		accounts[i].open(index{})
	}
	for _, a := range accounts {
		moved[a.vault], now = true, now.Add(2*sharesLast)
		for u := range forUpkeep {
			for err := error(nil); err == nil; {
				_, err = a.take(payer{use: u}, blockSize)
			}
		}
	}
	if free := s.cfg.Free(); free < reserve/8 {
		t.Errorf("%d bytes of the disk are left for the listed vault", free)
	}
}
