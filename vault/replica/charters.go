package replica

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/remedy"
	"holdfast/internal/system/linkguard"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/driver"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/vault/local"
	"holdfast/vault/local/statefile"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/lookup"
)

// The charters of a vault, from the first to the one in force, as this machine has
// verified them: each by the votes and acks of a quorum of the one before. Members
// are asked for more as soon as one of them says that it has gone over to another.
// The files behind it are a cache, and are verified when they are read.

const charterName = "charters"

func charterPath(dir string, number int) string {
	return filepath.Join(dir, charterName, strconv.Itoa(number))
}

// readChain returns the charters that the cache proves, the first at least.
func readChain(dir string, first ident.Signed) (ledger.Chain, error) {
	chain, err := ledger.NewChain(first)
	if err != nil {
		return chain, err
	}
	for {
		p, err := local.ReadLimited(charterPath(dir, chain.Len()+1), ledger.MaxLink)
		if err != nil {
			return chain, nil
		}
		next, err := lookup.Extend(chain, [][]byte{p})
		if err != nil {
			return chain, nil
		}
		chain = next
	}
}

// KnownCharters returns the charters of a vault as this machine has last seen them. It asks no node.
func KnownCharters(h local.Home, p local.Profile) (ledger.Chain, error) {
	first, err := p.FirstCharter()
	if err != nil {
		return ledger.Chain{}, err
	}
	return readChain(h.CacheDir(first.ID()), p.Charter)
}

// VerifiedBy returns what a device has verified of its vault's charters. It asks no node.
func VerifiedBy(h local.Home, p local.Profile) (lookup.Verified, error) {
	chain, err := KnownCharters(h, p)
	if err != nil {
		return lookup.Verified{}, err
	}
	heads, _ := readRemembered(statefile.Heads.In(h.VaultDir(p.Name))) // Sync reports an unusable file
	return lookup.Verified{Chain: chain, Seen: heads.entry(chain.Current().Owner)}, nil
}

// keepChain writes the newest charters to the cache. A failure costs a download later.
func keepChain(dir string, chain ledger.Chain, known int) {
	if linkguard.MkdirAll(filepath.Join(dir, charterName), 0o700) != nil {
		return
	}
	for i, l := range chain.Successions()[known-1:] {
		if p, err := l.Encode(); err == nil {
			local.WriteCache(charterPath(dir, known+1+i), p)
		}
	}
}

// moved reports whether a member's answer may mean that it signs under a charter that
// this machine does not know: the key is another one, or it is no member any more, or
// it is one that is not ready yet.
func moved(err error) bool {
	for _, e := range []error{ident.ErrSignature, ledger.ErrMismatch, ledger.ErrNotMember, ledger.ErrCharter, ledger.ErrBehind, ledger.ErrFrozen} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// followNodes goes over to the newest charter that some nodes prove.
func (rep *Replica) followNodes(ctx context.Context, nodes []ident.PublicKey, limit time.Duration) error {
	return rep.followWith(ctx, lookup.Follower(rep.LedgerClient, nodes, limit), rep.grow)
}

// followWith hands the chains that a follower finds to take, step by step: a run that is interrupted keeps what it
// has verified. A charter that a former quorum could have forged is handed over only after settle.
func (rep *Replica) followWith(ctx context.Context, f ledgerrpc.Follower, take func(context.Context, ledger.Chain) error) error {
	f.Keep = func(chain ledger.Chain) error { return take(ctx, ledgerrpc.Unforgeable(chain, rep.chain.Len())) }
	f.Missed = rep.miss
	chain, err := f.Follow(ctx, rep.chain)
	if err != nil || chain.Len() == rep.chain.Len() {
		return err
	}
	if chain, err = rep.settle(ctx, chain); err != nil {
		return err
	}
	return take(ctx, chain)
}

// settle returns a longer chain, or the true one among its rivals. It may fail with lookup.ErrTwoChains.
//
// SPEC: Before a reader takes such a charter, it asks every node that may know the vault where their chains part.
func (rep *Replica) settle(ctx context.Context, chain ledger.Chain) (ledger.Chain, error) {
	others, _ := lookup.WhoMayKnow(ctx, rep.Host, rep.vault) // those that have answered are among them
	choice := lookup.Choice{Client: rep.LedgerClient, Nodes: others, Seen: rep.rememberedHeads().entry(rep.charter.Owner), Options: rep.Options}
	return choice.Settle(ctx, chain, rep.chain.Len())
}

// grow goes over to a chain that begins with the known one, if it is longer.
func (rep *Replica) grow(ctx context.Context, chain ledger.Chain) error {
	if chain.Len() <= rep.chain.Len() {
		return nil
	}
	return rep.setChain(ctx, chain)
}

// miss notes that the known charter has a successor which has not arrived. Its entry is final, so members
// that do not show it show less than this machine has seen, also to later commands.
func (rep *Replica) miss(e ledger.Entry) {
	rep.missed = e
	if err := rememberFinal(rep.Home, rep.Profile.Name, e); err != nil {
		rep.Warn("the newest entries could not be saved on this machine: %v", err)
	}
}

// CheckCharter fails if the known charter is proved to have a successor: what is added under it is void.
func (rep *Replica) CheckCharter() error {
	if rep.missed.Charter == rep.charter.CID() {
		return lookup.ErrOutdated
	}
	return nil
}

// Others than the members are asked for charters so often, and waited for so long: it has just answered a
// hello.
const (
	huntEvery = 10 * time.Minute
	huntLimit = 3 * time.Second
)

// asksOthers reports whether others than the members are asked for newer charters though enough of
// these answer: where this machine has no entries yet, as after a recovery or without its cache, where it
// has seen more of the owner's lane than it has, where that lane ends in a change that seems unfinished, and
// where a machine that backs up has not looked around for a week.
//
// SPEC: They MUST NOT ask only the members of the newest charter they know, who may be few and hide its
// successors.
func (rep *Replica) asksOthers() bool {
	begins := len(rep.History.Lanes) == 0 || rep.rememberedHeads().height(rep.charter.Owner) > rep.History.Height(rep.charter.Owner)
	_, changing := rep.CertifiedSuccessor()
	return begins || changing || rep.Contacts.At > 0 && !rep.Contacts.Recent(rep.Options.Now())
}

// followAnybody asks whoever may know the vault for charters: the members that this machine
// knows may have been replaced, and those of them that answer may not know it, or not say so.
func (rep *Replica) followAnybody(ctx context.Context) error {
	if now := rep.Options.Now(); rep.hunted.IsZero() || now.Sub(rep.hunted).Abs() >= huntEvery {
		rep.hunted = now
	} else {
		return nil
	}
	nodes, err := lookup.WhoMayKnow(ctx, rep.Host, rep.vault)
	if err != nil && len(nodes) == 0 {
		rep.hunted = time.Time{}
		return nil
	}
	if err := rep.followNodes(ctx, lookup.Keys(nodes), huntLimit); err != nil || len(rep.History.Lanes) > 0 {
		return err
	}
	return rep.followLongest(ctx, lookup.Keys(nodes))
}

// followLongest leaves a chain that ends in an abandoned successor. It is only for a machine without
// entries: any other keeps to the chain that it has verified.
func (rep *Replica) followLongest(ctx context.Context, nodes []ident.PublicKey) error {
	if rep.CheckCharter() != nil {
		return nil // what has a successor was not abandoned
	}
	f := lookup.Follower(rep.LedgerClient, nodes, huntLimit)
	var missed ledger.Entry
	f.Missed = func(e ledger.Entry) { missed = e }
	chain, disputed := f.Longest(ctx, rep.chain)
	stays := chain.Current().CID() == rep.chain.Current().CID()
	if !stays && rep.sawInForce(ctx) {
		chain, stays, disputed, missed = rep.chain, true, true, ledger.Entry{}
	}
	if missed.Charter.Defined() {
		rep.miss(missed)
	}
	if disputed {
		rep.Warn("former members have certified two rule sets with the number %d, and this machine may show an old state. On a machine that was in use before, run %v; then set this one up again",
			chain.Len(), remedy.Command{"vault", "change", "--renew", "--phrase-file", "KIT"})
	}
	if stays {
		return nil
	}
	rep.chain, _ = rep.chain.WithoutLast() // so that its file is replaced
	return rep.setChain(ctx, chain)
}

// sawInForce reports whether this machine followed the newest charter before it lost its cache.
// The mere proof of that charter does not count: a former quorum can show one to any new machine.
//
// SPEC: It keeps a charter under which its remembered head of the owner's lane stands.
func (rep *Replica) sawInForce(ctx context.Context) bool {
	start := rep.chain.Start(rep.charter.CID(), rep.charter.Owner)
	for _, seen := range rep.rememberedHeads().Lanes {
		if seen.Lane == start.Lane && (seen.Height > start.Height || seen.Height == start.Height && !seen.Missed) {
			_, err := rep.encodedLink(ctx, history.Link{CID: seen.Entry, Entry: ledger.Entry{Lane: seen.Lane, Height: seen.Height}})
			return err == nil
		}
	}
	return false
}

// setChain goes over to a longer chain: what stands in the history above the starts of
// its charters is void, and is taken out.
func (rep *Replica) setChain(ctx context.Context, chain ledger.Chain) error {
	known, before := rep.chain.Len(), rep.charter
	rep.rules.Lock()
	rep.chain, rep.charter = chain, chain.Current()
	rep.rules.Unlock()
	rep.offers = driver.Memory{}
	if err := rep.meet(ctx, before); err != nil { // a full disk must not block a restore
		rep.Warn("the addresses of new members could not be saved on this machine: %v", err)
	}
	var failed error
	for lane := range rep.History.Lanes {
		if err := rep.cutVoid(ctx, lane); err != nil {
			failed = errors.Join(failed, fmt.Errorf("take void entries out of lane %s: %w", lane.Short(), err))
		}
	}
	if failed != nil {
		return failed
	}
	keepChain(rep.History.Dir, chain, known) // last: who finds it there looks for nothing void
	return nil
}

// cutVoid takes the entries of a lane out that the chain does not allow.
func (rep *Replica) cutVoid(ctx context.Context, lane ident.PublicKey) error {
	links := rep.History.Lanes[lane]
	keep := len(links)
	for i, l := range links {
		if rep.chain.Stands(l.Entry, l.CID) != nil {
			keep = i
			break
		}
	}
	if keep == len(links) {
		return nil
	}
	// Members vote only on top of a final entry, so at most the last one was not final.
	if void := len(links) - keep; void > 1 {
		rep.Warn("a change of the rules made %d entries of lane %s void, although some were final. Too many members broke the rules, and the recovery kit may be stolen. Move to a new vault with %v, and back up again",
			void, lane.Short(), remedy.Command{"vault", "move"})
	} else {
		rep.Warn("%d entries of lane %s were certified but never became final; a change of the rules made them void", void, lane.Short())
	}
	return rep.cut(ctx, lane, int64(keep))
}

// cut shortens a lane. Of the owner's lane, what is left is read again; the index, which
// may know chunks that nothing refers to any more, is begun anew.
func (rep *Replica) cut(ctx context.Context, lane ident.PublicKey, keep int64) error {
	rep.Flush()
	// First: after a crash it can still be seen in the cache that these entries are void.
	if err := forgetHeads(rep.Home, rep.Profile.Name, rep.History.Above(lane, keep)); err != nil {
		rep.Warn("cannot remove void entries from this machine: %v", err)
	}
	rep.History.Cut(lane, keep)
	if lane != rep.charter.Owner {
		return rep.renewIndex()
	}
	rep.History.Unenrol()
	for _, l := range rep.History.Lanes[lane] {
		body, err := rep.Body(ctx, l)
		if err == nil {
			err = rep.applyBody(l, body)
		}
		if err != nil { // the rest is fetched again, so the grants always match the lane
			rep.History.Cut(lane, l.Entry.Height-1)
			return err
		}
	}
	return nil
}

// meet puts the addresses of new members and candidates first in the profile, as far as the network knows
// them: one day the others may all be gone.
//
// SPEC: A device saves the addresses of each new member and candidate.
func (rep *Replica) meet(ctx context.Context, before ledger.Charter) error {
	ctx, cancel := pace.Within(ctx, poll.AskLimit)
	defer cancel()
	known := serverNodes(before)
	added := slices.DeleteFunc(serverNodes(rep.charter), func(node ident.PublicKey) bool { return slices.Contains(known, node) })
	nodes := fan.Map(added[:min(len(added), local.MaxGreeted)], fan.All, func(node ident.PublicKey) p2p.Node {
		n, _ := rep.Host.Node(ctx, node) // one that is not found has no addresses
		return n
	})
	nodes = slices.DeleteFunc(nodes, func(n p2p.Node) bool { return n.Certificate.Node.IsZero() })
	addrs := lookup.AddrsOf(nodes, nodes)
	if len(addrs) == 0 {
		return nil
	}
	rep.Profile.PreferBootstrap(addrs)
	return rep.Home.Save(rep.Profile)
}

// serverNodes returns the nodes of a charter's members, and then those of its candidates.
func serverNodes(c ledger.Charter) (nodes []ident.PublicKey) {
	for _, m := range c.Members {
		nodes = append(nodes, m.Node)
	}
	for _, s := range c.Candidates {
		nodes = append(nodes, s.Node)
	}
	return nodes
}
