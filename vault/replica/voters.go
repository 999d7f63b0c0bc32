package replica

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
)

// ErrVotesLost says that so many members have lost their votes that no quorum is left
// under the charter in force: nothing can be added any more before it has a successor.
var ErrVotesLost = errkind.New(errkind.Network, "too many operators have lost their votes")

// Voters says which members can vote for the next entry.
type Voters struct {
	Members int
	Quorum  int
	Able    int          // members that answered as ones that vote
	Lost    []LostMember // members whose votes are lost: they vote again when a charter names another key
}

// LostMember is a member that cannot vote under the key that the charter in force names.
type LostMember struct {
	Operator ident.PublicKey
	Name     string // of its operator
	Why      string
}

// Accept reports whether enough members vote for a new entry to be final now.
func (v Voters) Accept() bool { return v.Able >= v.Quorum }

// LacksAnswers reports whether no ordinary change can pass before silent members return. A vault that has lost too
// many votes needs a rescue instead.
func (v Voters) LacksAnswers() bool { return !v.Accept() && v.MayLose() >= 0 }

// MayLose returns how many more members may lose their votes while a quorum is left,
// those that are silent counted as ones that come back. Below 0 none is left.
func (v Voters) MayLose() int { return v.Members - len(v.Lost) - v.Quorum }

// Check fails with ErrVotesLost if too few members have their votes for a quorum.
func (v Voters) Check() error {
	if len(v.Lost) == 0 || v.MayLose() >= 0 {
		return nil
	}
	text := fmt.Sprintf("%v: %s; %d of %d are left, and %d are needed", ErrVotesLost, v.Names(), v.Members-len(v.Lost), v.Members, v.Quorum)
	return &denial.Error{Text: text, Err: errors.Join(poll.ErrNoQuorum, ErrVotesLost)}
}

// Names returns the operators whose members have lost their votes, each with the reason.
func (v Voters) Names() string {
	var names []string
	for _, l := range v.Lost {
		names = append(names, fmt.Sprintf("%s %s", l.Name, l.Why))
	}
	return strings.Join(names, ", ")
}

// Voters says who can vote, by the members' answers to the last Sync.
func (rep *Replica) Voters() Voters { return rep.VotersWithout(nil) }

// VotersWithout says the same as if some nodes were gone.
func (rep *Replica) VotersWithout(gone map[ident.PublicKey]bool) Voters {
	v := Voters{Members: len(rep.charter.Members), Quorum: rep.charter.Quorum()}
	for _, a := range rep.heard {
		if a.Err == nil && !gone[a.Member.Node] {
			v.Able++
		}
		if why := votesLost(a.Err); why != "" {
			v.Lost = append(v.Lost, LostMember{a.Member.Operator, a.Member.Name, why})
		}
	}
	return v
}

// votesLost says what a member's refusal to sign its heads shows: nothing if it may vote
// again by itself.
func votesLost(err error) string {
	switch {
	case errors.Is(err, ledgerrpc.ErrForgotten):
		return "has lost its votes"
	case errors.Is(err, ledgerrpc.ErrUnknownVault):
		return "does not know the vault any more"
	case errors.Is(err, ledger.ErrNotMember), errors.Is(err, ident.ErrSignature):
		return "has another vote key"
	}
	return ""
}

// Outdated names the members that have another vote key, and a certificate from before the charter in force. A node
// that was rebuilt has a new certificate, so each of these may be the server that it replaced.
func (rep *Replica) Outdated() (names []string) {
	for _, a := range rep.heard {
		predatesCharter := func(n p2p.Node) bool {
			return n.Certificate.Node == a.Member.Node && n.Certificate.Issued < rep.charter.Created
		}
		if rep.charter.Number > 1 && errors.Is(a.Err, ledger.ErrNotMember) && slices.ContainsFunc(rep.Host.Known(), predatesCharter) {
			names = append(names, a.Member.Name)
		}
	}
	return names
}

// greetOutdated is Outdated once those members have shown their certificates. A refusal can come before its hello.
func (rep *Replica) greetOutdated(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, poll.AskLimit)
	defer cancel()
	for _, a := range rep.heard {
		if errors.Is(a.Err, ledger.ErrNotMember) {
			_, _ = rep.Host.Greet(ctx, a.Member.Node) // without an answer, what is known counts
		}
	}
	return rep.Outdated()
}

// UnlessRebuilt follows the advice to renew the votes of members that are Outdated.
func UnlessRebuilt(names []string) string {
	return "unless " + prose.Some(names) + " was rebuilt on another machine; in that case its old server has started again, and must be stopped for good"
}

// VotesByAdmission takes the place of the advice to renew votes, in a vault that follows its operators and has a quorum.
func VotesByAdmission() remedy.Remedy {
	return remedy.Stepf("the operators give a rebuilt server its vote again once they have admitted it, and %v says who has not", remedy.Command{"network", "status"})
}

// WarnLost tells a writer which members have lost their votes. Where no quorum is left
// it is an error: what would be sent could never become a snapshot.
func (rep *Replica) WarnLost(ctx context.Context) error {
	v := rep.Voters()
	if err := v.Check(); err != nil || len(v.Lost) == 0 {
		return err
	}
	next := remedy.Stepf(": %v gives them new keys", remedy.Command{"vault", "change", "--renew", "--phrase-file", "KIT"})
	if rep.charter.Follows() {
		next = remedy.Stepf("; %v", VotesByAdmission())
	} else if outdated := rep.greetOutdated(ctx); len(outdated) > 0 {
		next = remedy.Stepf("%v, %s", next, UnlessRebuilt(outdated))
	}
	if v.LacksAnswers() {
		next = remedy.Stepf("; first bring back the operators that do not answer")
	}
	rep.Warn("%s; no backup is possible once %d of %d operators have lost their votes%v", v.Names(), v.Members-v.Quorum+1, v.Members, next)
	return nil
}

// AskQuorum fails with poll.ErrNoQuorum unless a quorum signs its heads now, under the charter in force.
func (rep *Replica) AskQuorum(ctx context.Context) error {
	var nonce [16]byte
	if _, err := rand.Read(nonce[:]); err != nil {
		return err
	}
	quorum := rep.charter.Quorum()
	answers := poll.Gather(ctx, rep.charter.Members, poll.Wait{Enough: quorum, Limit: poll.WriteLimit}, func(ctx context.Context, m ledger.Member) (ledger.Heads, error) {
		return rep.Driver().HeadsOf(ctx, m, nonce)
	})
	if have := poll.Succeeded(answers); have < quorum {
		return poll.TooFew(answers, have, quorum)
	}
	return nil
}

// Frozen counts the members that answered the last Sync, and vote for no backup until a change is completed.
// It leaves out the nodes that are gone.
func (rep *Replica) Frozen(gone map[ident.PublicKey]bool) (count int) {
	_, changing := rep.CertifiedSuccessor()
	for _, a := range rep.heard {
		answers := a.Err == nil && !gone[a.Member.Node]
		saysSo := a.Value.Frozen && a.Value.Charter == rep.charter.CID()
		isFrozen := changing || saysSo
		if answers && isFrozen {
			count++
		}
	}
	return count
}

// StoppedBy reports whether so many frozen members leave too few others for a backup, even if all of these answer.
func (v Voters) StoppedBy(frozen int) bool { return frozen > 0 && v.Members-frozen < v.Quorum }
