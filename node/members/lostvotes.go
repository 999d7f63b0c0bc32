package members

import (
	"errors"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/ledgerrpc"
)

// LostVotes remembers which other members of this node's vaults have said that they
// cannot vote under the key that the charter names. The zero value is empty.
type LostVotes struct {
	mu   sync.Mutex
	said map[Voter]int // how often in a row

	silent map[Voter]bool // see IsSilent
}

// Voter is a member by its vote key: with another one it votes again.
type Voter struct {
	Vault ident.CID
	Vote  ident.PublicKey
}

// certainLoss is how often a member that does not know a vault has to say so: one that is
// being brought in says it too, for a moment.
const certainLoss = 2

// Note takes in how a member answered when it was asked for its heads. It reports whether
// the member should be asked again soon to be sure. A silence ends once it is known whether the member votes.
func (l *LostVotes) Note(at Voter, err error) (again bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.said == nil {
		l.said = map[Voter]int{}
	}
	switch {
	case err == nil:
		delete(l.said, at)
	case errors.Is(err, ledgerrpc.ErrForgotten):
		again = l.said[at] == 0 // it may not know yet that it has another key
		l.said[at] = certainLoss
	case errors.Is(err, ledgerrpc.ErrUnknownVault), errors.Is(err, ledger.ErrNotMember):
		if l.said[at]++; l.said[at] < certainLoss {
			return true
		}
	default:
		return false
	}
	delete(l.silent, at)
	return again
}

// Has reports whether a member has lost its votes.
func (l *LostVotes) Has(at Voter) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.said[at] >= certainLoss
}

// NoteSilence takes in that a member has not answered, or is known to be unchanged. A nil LostVotes notes nothing.
func (l *LostVotes) NoteSilence(at Voter, silent bool) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !silent {
		delete(l.silent, at)
		return
	}
	if l.silent == nil {
		l.silent = map[Voter]bool{}
	}
	l.silent[at] = true
}

// IsSilent reports whether a member has not answered, and has not shown since whether it votes.
func (l *LostVotes) IsSilent(at Voter) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.silent[at]
}

// VotersStatus says which members of a vault have lost their votes, as far as this node
// knows.
type VotersStatus struct {
	Members int      `json:"members"` // of the vault
	Quorum  int      `json:"quorum"`
	Lost    []string `json:"lost"`          // operators
	Own     bool     `json:"own,omitempty"` // this node is one of them

	Follows bool `json:"follows,omitempty"` // the members give a rebuilt server its vote, once they have admitted it
}

// MayLose returns how many more may lose them while a quorum is left.
func (v VotersStatus) MayLose() int { return v.Members - len(v.Lost) - v.Quorum }

// Status counts the members of a charter that have lost their votes.
func (l *LostVotes) Status(ch ledger.Charter, own ident.PublicKey, ownLost bool) VotersStatus {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := VotersStatus{Members: len(ch.Members), Quorum: ch.Quorum(), Own: ownLost, Follows: ch.Follows()}
	for _, m := range ch.Members {
		if l.said[Voter{ch.ID(), m.Vote}] >= certainLoss || ownLost && m.Operator == own {
			v.Lost = append(v.Lost, m.Name)
		}
	}
	return v
}
