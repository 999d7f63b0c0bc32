package member

import (
	"slices"

	"holdfast/internal/ident"
	"holdfast/ledger"
)

// lostDatabase says that a database was lost before this one. Keys of vaults that were lost with it are
// destroyed, but the vote key of the node's certificate stays, and a charter may name that. Such a vault
// would be accepted again as if this member had never voted in it. The zero value is no loss.
type lostDatabase struct {
	vote ident.PublicKey // of the node's certificate
	at   int64           // ms; undated, and so after every vault, if the clock was in doubt
}

// noteLoss is called before begin, which writes it down.
func (s *Store) noteLoss() { s.lost = lostDatabase{s.cfg.Vote.Public(), s.firstSight()} }

// covers reports whether the lost database may have held votes under a key, in the vault of a first charter.
func (l lostDatabase) covers(key ident.PublicKey, first ledger.Charter) bool {
	return key == l.vote && first.Created < l.at
}

func (l lostDatabase) encode() []byte { return slices.Concat(l.vote.Bytes(), number(l.at)) }

func parseLost(p []byte) lostDatabase {
	n := min(len(p), ident.PublicKeySize)
	vote, err := ident.PublicKeyFromBytes(p[:n])
	if err != nil {
		return lostDatabase{}
	}
	return lostDatabase{vote, int64(counted64(p[n:]))}
}
