package upkeep

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/ledger/custody"
	"holdfast/ledger/member"
	"holdfast/node/audit"
	"holdfast/node/clock"
	"holdfast/node/findings"
	"holdfast/node/members"
	"holdfast/node/repair"
	"holdfast/node/volume"
	"holdfast/p2p"
	"holdfast/placement"
)

// survey is one look of a steward at its vaults. It searches for operators only if something is to
// be repaired. Only vaults with the same operators share a search: among the slow ones of an invented
// vault, it can miss any other.
type survey struct {
	*Steward
	looking sync.Mutex
	asked   map[ident.CID]bool // searches, by the hash of their operators
	there   []p2p.Node         // that were found, this one too
	failed  error
}

// seen is what the survey reads of one vault on this node.
type seen struct {
	chain   ledger.Chain
	custody *custody.Map
	audited findings.Audits
	ill     map[ident.CID]bool
	unread  []findings.ShardAt // that this node could not read for long
}

// add adds what is to be done for a vault to the steward's jobs.
func (s *survey) add(ctx context.Context, vault ident.CID) error {
	jobs, err := s.vault(ctx, vault)
	s.mu.Lock()
	defer s.mu.Unlock()
	if ctx.Err() == nil { // one that was cut short runs again
		s.slowWork.keepLast(vault, jobs)
	}
	if err != nil {
		return fmt.Errorf("vault %v: %w", vault, err)
	}
	s.jobs = append(s.jobs, jobs...)
	return nil
}

// vault lists what is to be done for one vault.
func (s *survey) vault(ctx context.Context, vault ident.CID) (jobs []repair.Job, err error) {
	in, err := s.read(ctx, vault)
	if err != nil {
		return nil, err
	}
	charter := in.chain.Current()
	if _, member := charter.MemberByNode(s.Keys.Cert.Node); !member {
		s.note(vault, repair.Outlook{}, 0)
		return nil, nil
	}
	v := s.view(in)
	if _, out := repair.Plan(v, 0); out.Damaged+out.Leaving+out.Offered == 0 {
		s.Takeover.Agree(vault, findings.Agreed{})
		s.remember(vault, &v).end() // nothing waits any more
		s.note(vault, out, 0)
		return nil, nil
	}
	informed, err := s.informed(ctx, vault)
	if err != nil {
		return nil, err
	}
	if err := s.look(ctx, charter); err != nil {
		return nil, err
	}
	if v.Prompt {
		s.endPausesWithRoom(vault, s.up())
	}
	s.offer(&v, in)
	alive, err := s.elect(ctx, &v, charter)
	if err != nil {
		return nil, err
	}
	s.followPartial(&v, in.chain)
	s.Reached(ctx, charter, alive-1)
	if err := s.confirm(ctx, &v, in); err != nil {
		return nil, err
	}
	memory := s.remember(vault, &v)
	tasks, out := repair.Plan(v, s.most())
	memory.end()
	s.note(vault, out, len(tasks))
	if !informed {
		return nil, nil // others may have done them
	}
	site, err := s.openVault(ctx, in.chain, s.up(), alive)
	if err != nil {
		return nil, err
	}
	s.followQuorum(ctx, in, tasks)
	for _, t := range s.confirmHandovers(ctx, in, tasks) {
		jobs = append(jobs, repair.Job{Vault: site, Task: t})
	}
	return jobs, nil
}

// informed reports whether this member has caught up with moves.
func (s *survey) informed(ctx context.Context, vault ident.CID) (informed bool, err error) {
	err = s.Volume.Use(ctx, func(p *volume.Stores) error {
		_, informed = s.Takeover.Informed(p, vault)
		return nil
	})
	return informed, err
}

// read reads what this node knows of a vault.
func (s *survey) read(ctx context.Context, vault ident.CID) (in seen, err error) {
	err = s.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		if in.chain, err = p.Member.Chain(vault); err != nil {
			return err
		}
		if in.custody, err = p.Member.Custody(vault); err != nil {
			return err
		}
		if in.ill, err = p.Book.IllCoded(vault); err != nil {
			return err
		}
		in.audited = findings.ReadAudits(p.Board, vault)
		s.Reads.keep(vault, func(at findings.ShardAt) bool { return audit.Holds(in.custody, at.Node, custody.Shard(at.Ref)) })
		in.unread = stillThere(in.custody, append(s.Reads.of(vault), in.audited.Unanswered...))
		return nil
	})
	return in, err
}

// view is what can be said without asking anybody. Who is silent there may be so to this
// node alone.
func (s *survey) view(in seen) repair.View {
	holders, charter := in.custody.Holders(), in.chain.Current()
	shut := s.Reads.shut(in.chain.ID(), s.Rules.After/copyPart)
	return repair.View{
		Custody: in.custody, Grace: s.Rules.After, Turn: s.Rules.turn, Me: s.Keys.Cert.Operator, Prompt: s.isOwnStore(charter),
		Condition: func(h int) repair.Condition {
			// A holder whom the charter does not admit any more serves what it has, until
			// that is elsewhere.
			if !charter.Admits(holders[h].Operator) {
				return in.audited.Removed(holders[h].Node, s.Rules.After)
			}
			return in.audited.Condition(holders[h].Node, s.Rules.After)
		},
		Partial:  s.Takeover.Drains(in.chain.ID()),
		Missing:  in.missing(in.unread, in.failures()),
		Withheld: func(segment ident.CID) []int { return s.withheld(in, segment, shut) },
		IllCoded: func(segment ident.CID) bool { return in.ill[segment] },
	}
}

// look asks who is there of a vault's operators. A steward whose own clock is off does nothing:
// its node would sign receipts that others do not take, and take theirs for receipts from the
// future. Strangers' vaults have no say in that: what is off in the eyes of one is off for all.
func (s *survey) look(ctx context.Context, charter ledger.Charter) error {
	operators := operatorsOf(charter)
	search := ident.SumRaw(fmt.Append(nil, operators)) // maps are printed in order
	s.looking.Lock()
	asked, failed := s.asked[search], s.failed
	s.looking.Unlock() // no vault waits for the search for another's operators
	if asked || failed != nil {
		return failed
	}
	limited, cancel := context.WithTimeout(ctx, members.AskLimit)
	defer cancel()
	others, err := s.Directory.Nodes(limited, operators)
	if err != nil && len(others) == 0 || ctx.Err() != nil {
		// Of a stranger's vault it may be that nobody is there: others' are looked at all the same.
		return errors.Join(members.ErrSilent, err)
	}
	s.looking.Lock()
	defer s.looking.Unlock()
	if s.asked == nil {
		s.asked = map[ident.CID]bool{}
	}
	s.asked[search] = true
	if count, skew := s.Directory.Clocks(); clock.Unusable(skew) {
		s.failed = fmt.Errorf("%w: it differs by %v from the median of %d other nodes", ledger.ErrClockDoubt, -skew.Round(time.Second), count)
	}
	s.there = p2p.Union(append(others, s.Directory.Self()), s.there)
	return s.failed
}

// up returns the nodes that were found so far, this one too.
func (s *survey) up() []p2p.Node {
	s.looking.Lock()
	defer s.looking.Unlock()
	return s.there
}

// admittedAsked is how many operators of one vault a survey looks for that are no members:
// others, where there are more, in each survey.
const admittedAsked = 64

// operatorsOf returns the operators of a vault to look for, with the nodes that are known to be theirs.
func operatorsOf(charter ledger.Charter) map[ident.PublicKey][]ident.PublicKey {
	out := map[ident.PublicKey][]ident.PublicKey{}
	for _, m := range charter.Members {
		out[m.Operator] = []ident.PublicKey{m.Node}
	}
	for left, i := range rand.Perm(len(charter.Admitted)) {
		if o := charter.Admitted[i]; left < admittedAsked && out[o] == nil {
			out[o] = nil
		}
	}
	return out
}

// offer adds who may be given shards. Operators that are admitted and do not answer count
// without space.
func (s *survey) offer(v *repair.View, in seen) {
	charter := in.chain.Current()
	there, nodes := map[ident.PublicKey]bool{}, map[ident.PublicKey][]ident.PublicKey{}
	for _, h := range in.custody.Holders() {
		nodes[h.Operator] = append(nodes[h.Operator], h.Node)
	}
	for _, n := range s.up() {
		c := n.Certificate
		if !charter.Admits(c.Operator) {
			continue
		}
		there[c.Operator] = true
		if known := nodes[c.Operator]; len(known) >= member.MaxNodes && !slices.Contains(known, c.Node) {
			n.Space = 0 // the ledger would keep its receipts and place nothing with it
		}
		v.Candidates = append(v.Candidates, placement.Candidate{
			Node: c.Node, Operator: c.Operator, Zone: ledger.ZoneOf(c.Operator, c.Zone), Space: s.room(charter.ID(), n), Weight: in.audited.Weight(c.Node),
		})
	}
	silent := slices.Clone(charter.Admitted)
	for _, m := range charter.Members {
		silent = append(silent, m.Operator)
	}
	for _, o := range silent {
		if !there[o] {
			there[o] = true
			v.Candidates = append(v.Candidates, placement.Candidate{Operator: o})
		}
	}
}

// elect adds the stewards. A member is alive if it answers, now and under its key, for the
// vault's ledger: one whose volume is not there, or has lost its ledgers, greets and
// repairs nothing.
func (s *survey) elect(ctx context.Context, v *repair.View, charter ledger.Charter) (alive int, err error) {
	nonce, err := members.NewNonce()
	if err != nil {
		return 0, err
	}
	answers := members.AskAll(ctx, s.others(charter), func(ctx context.Context, m ledger.Member) (ledger.Heads, error) {
		ctx, cancel := context.WithTimeout(ctx, electLimit)
		defer cancel()
		signed, err := s.Member(m.Node).Heads(ctx, charter.ID(), nonce)
		if err != nil {
			return ledger.Heads{}, err
		}
		return ledger.VerifyHeads(signed, charter, m, nonce)
	})
	up := map[ident.PublicKey]bool{s.Keys.Cert.Operator: true}
	late := s.lateAmong(ctx, charter.ID(), answers)
	for _, a := range answers {
		up[a.Member.Operator] = true
	}
	for _, m := range charter.Members {
		v.Stewards = append(v.Stewards, repair.Steward{Operator: m.Operator, Alive: up[m.Operator], Late: late[m.Node], Zone: ledger.ZoneOf(m.Operator, m.Zone)})
	}
	return len(up), nil
}

// lateAmong returns the nodes of the members that would not complete a segment soon.
//
// SPEC: For an unplaced shard, no member waits for one that lacks entries.
func (s *survey) lateAmong(ctx context.Context, vault ident.CID, answers []members.Answer[ledger.Heads]) map[ident.PublicKey]bool {
	var own []ledger.LaneHead
	_ = s.Volume.Use(ctx, func(p *volume.Stores) (err error) { // without them, no member counts as behind
		own, err = p.Member.LaneHeads(vault)
		return err
	})
	late := map[ident.PublicKey]bool{}
	for _, a := range answers {
		if entriesIn(a.Value.Lanes) < entriesIn(own) {
			late[a.Member.Node] = true
		}
	}
	return late
}

func entriesIn(lanes []ledger.LaneHead) (n int64) {
	for _, lane := range lanes {
		n += lane.Height
	}
	return n
}

// others lists the other members whose nodes are there.
func (s *survey) others(charter ledger.Charter) []ledger.Member {
	up := s.up()
	return slices.DeleteFunc(slices.Clone(charter.Members), func(m ledger.Member) bool {
		return m.Node == s.Keys.Cert.Node || !slices.ContainsFunc(up, func(n p2p.Node) bool { return n.Certificate.Node == m.Node })
	})
}

// electLimit is how long a member has to show that it is alive.
const electLimit = 5 * time.Second

// room is how much of a vault a node may be given: nothing if it says that it will not
// stay, or has just failed, or if members would not take its receipts because its clock
// is off or its certificate has expired.
func (s *survey) room(vault ident.CID, n p2p.Node) int64 {
	now := s.Now()
	failed := s.targetBackedOff(target{vault, n.Certificate.Node}) || s.operatorPaused(operatorIn{vault, n.Certificate.Operator})
	if n.StateAt(now) != p2p.Serving || n.Certificate.ValidAt(now) != nil || clock.Unusable(n.Skew) || failed {
		return 0
	}
	return n.Space
}

// remember lets a plan know what this node remembers: who has waited, and what is left
// alone.
func (s *survey) remember(vault ident.CID, v *repair.View) *waits {
	s.mu.Lock()
	memory := s.waits[vault]
	if memory == nil {
		memory = newWaits()
		s.waits[vault] = memory
	}
	s.mu.Unlock()
	memory.begin()
	now := s.Now()
	v.Waited = func(segment ident.CID, live int) time.Duration { return memory.waited(segment, live, now) }
	v.Busy = func(segment ident.CID) bool { return s.segmentBackedOff(segmentOf{vault, segment}) }
	return memory
}
