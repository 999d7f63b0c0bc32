package lookup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/denial"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/poll"
	"holdfast/p2p/rpc"
	"holdfast/vault/local"
)

// What can be wrong with words.
var (
	ErrWrongWords  = errkind.New(errkind.WrongPhrase, "wrong words")
	ErrManyVaults  = errkind.New(errkind.NoVault, "the words open several vaults")
	errNothingHere = errors.New("no operator of a vault with this owner answers")
)

// Finder looks for the vault of an owner.
type Finder struct {
	Host   *p2p.Host
	Client *ledgerrpc.Client
	Owner  ident.PublicKey

	options local.Options // of the Lookup that has made it
	seen    seenFile
}

// Find asks the members that the DHT knows, and, because the DHT is only a hint, other
// nodes.
func (f Finder) Find(ctx context.Context, vault ident.CID) (ident.Signed, []p2p.Node, error) {
	nodes, err := WhoMayKnow(ctx, f.Host, vault)
	if err != nil && len(nodes) == 0 {
		return ident.Signed{}, nil, denial.Wrap(poll.ErrNetwork, err)
	}
	if vault.Defined() {
		signed, err := f.byVault(ctx, vault, nodes)
		if errors.Is(err, local.ErrNoVault) || errors.Is(err, ErrWrongWords) {
			// Who types an ID from paper may get it wrong, and the words right.
			if own, none := f.byOwner(ctx, nodes); none == nil {
				err = fmt.Errorf("%w; the words open another vault, which can be named instead: %s", err, own.CID())
			}
		}
		return signed, nodes, err
	}
	signed, err := f.byOwner(ctx, nodes)
	return signed, nodes, err
}

// byVault fetches a charter by its CID: nobody can show another one. Then the words
// decide.
func (f Finder) byVault(ctx context.Context, vault ident.CID, nodes []p2p.Node) (ident.Signed, error) {
	found := f.ask(ctx, nodes, firstOf(vault), func(ctx context.Context, m *ledgerrpc.Member) ([]ident.Signed, error) {
		return m.Short().Charters(ctx, vault)
	})
	signed, err := f.first(ctx, vault, found)
	if err != nil {
		return signed, err
	}
	charter, err := ledger.VerifyFirstCharter(signed)
	if err != nil {
		return signed, err
	}
	if charter.Owner != f.Owner {
		return signed, fmt.Errorf("%w: they are not those of vault %s", ErrWrongWords, vault)
	}
	return signed, nil
}

// first returns the charter that the vault is called by: one that was found, or else
// the one in the DHT's hint. A node that shows it with a false signature hides
// nothing.
func (f Finder) first(ctx context.Context, vault ident.CID, found []ident.Signed) (ident.Signed, error) {
	for _, s := range found {
		if s.CID() != vault {
			continue
		}
		if _, err := ledger.VerifyFirstCharter(s); err == nil {
			return s, nil
		}
	}
	hint, err := f.Host.GetHint(ctx, vault)
	if err != nil {
		return ident.Signed{}, fmt.Errorf("%w: %s", local.ErrNoVault, vault)
	}
	return hint.Charter, nil
}

// byOwner asks which vaults the words own. Several are a question to the person.
func (f Finder) byOwner(ctx context.Context, nodes []p2p.Node) (ident.Signed, error) {
	if more, err := f.Host.FindOwner(ctx, f.Owner.ID()); err == nil {
		nodes = append(nodes, more...)
	}
	return f.onlyVault(ctx, nodes)
}

// onlyVault returns the one vault of the owner that the nodes show. Slow nodes are waited for:
// any stranger can show one vault at once, and that says nothing of a second.
func (f Finder) onlyVault(ctx context.Context, nodes []p2p.Node) (ident.Signed, error) {
	owned := func(c ledger.Charter) bool { return c.Owner == f.Owner }
	found := f.askBeside(ctx, nodes, 0, owned, func(ctx context.Context, m *ledgerrpc.Member) ([]ident.Signed, error) {
		return m.Vaults(ctx, f.Owner.ID())
	})
	names := ""
	for _, signed := range found {
		names += " " + signed.CID().String()
	}
	switch len(found) {
	case 0:
		return ident.Signed{}, fmt.Errorf("%w: %w: the words may be wrong, or this is the wrong network", local.ErrNoVault, errNothingHere)
	case 1:
		return found[0], nil
	}
	return ident.Signed{}, fmt.Errorf("%w:%s", ErrManyVaults, names)
}

// firstOf says which charter is the first of a vault.
func firstOf(vault ident.CID) func(ledger.Charter) bool {
	return func(c ledger.Charter) bool { return c.ID() == vault }
}

// ask asks all nodes at once for first charters, and returns those that verify and are right,
// none of them twice. Nodes that hang hold up the others only where these know nothing; what
// is not right is nothing.
func (f Finder) ask(ctx context.Context, nodes []p2p.Node, right func(ledger.Charter) bool, q question) []ident.Signed {
	return f.askBeside(ctx, nodes, (len(nodes)+1)/2, right, q)
}

// question asks one node for charters.
type question func(context.Context, *ledgerrpc.Member) ([]ident.Signed, error)

// askBeside is ask with the first round's poll.Wait.Beside. The second round has none.
func (f Finder) askBeside(ctx context.Context, nodes []p2p.Node, beside int, right func(ledger.Charter) bool, q question) []ident.Signed {
	s := sieve{right: right}
	for _, beside := range []int{beside, 0} {
		answers := AskNodes(ctx, nodes, beside, func(ctx context.Context, node ident.PublicKey) (none struct{}, _ error) {
			shown, err := q(ctx, f.Client.Member(node, ident.Signed{}))
			if refusal := (*rpc.Refusal)(nil); errors.As(err, &refusal) {
				return none, nil // it knows no such vault
			}
			if err == nil {
				s.add(shown)
			}
			return none, err
		})
		if len(s.kept) > 0 || poll.Succeeded(answers) == len(answers) || ctx.Err() != nil {
			break
		}
	}
	return slices.SortedFunc(maps.Values(s.kept), func(a, b ident.Signed) int { return a.CID().Compare(b.CID()) })
}

// sieve keeps one copy of each first charter that verifies and is right. Answers pass it as they
// arrive: each of hundreds of strangers may send 16 MiB.
type sieve struct {
	right func(ledger.Charter) bool

	mu   sync.Mutex
	kept map[ident.CID]ident.Signed
}

func (s *sieve) add(shown []ident.Signed) {
	for _, signed := range shown {
		if c, err := ledger.VerifyFirstCharter(signed); err == nil && s.right(c) {
			s.keep(signed)
		}
	}
}

func (s *sieve) keep(signed ident.Signed) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.kept == nil {
		s.kept = make(map[ident.CID]ident.Signed)
	}
	s.kept[signed.CID()] = signed
}

// unheardAfter is when bootstrap nodes without a connection are named.
const unheardAfter = 2 * time.Second

// JoinNetwork makes a host that only dials.
func JoinNetwork(ctx context.Context, key ident.PrivateKey, network string, bootstrap []string, o local.Options) (*p2p.Host, error) {
	if err := p2p.StartOnDemand(ctx, network); err != nil {
		return nil, err
	}
	host, err := p2p.New(ctx, p2p.Config{Key: key, Network: network, Bootstrap: bootstrap, Book: o.Book, Now: o.Now, Log: o.Log})
	if err != nil {
		return nil, err
	}
	if o.Unheard != nil {
		host.TellUnheard(unheardAfter, o.Unheard)
	}
	if err := host.Start(ctx); err != nil {
		return nil, errors.Join(denial.Wrap(poll.ErrNetwork, err), host.Close())
	}
	return host, nil
}

// SoundAddresses leaves out of the addresses that stood on a paper those that are damaged,
// with a warning for each. If all are, and there are no others, it returns them all:
// joining then says why.
func SoundAddresses(addrs, others []string, o local.Options) []string {
	var out, damaged []string
	for _, a := range addrs {
		if p2p.CheckAddress(a) == nil {
			out = append(out, a)
		} else if !slices.Contains(damaged, a) {
			damaged = append(damaged, a)
		}
	}
	if len(out)+len(others) == 0 {
		return addrs
	}
	for _, a := range damaged {
		o.WithDefaults().Warn(fmt.Sprintf("the line \"bootstrap: %s\" is damaged; the other addresses are tried", a))
	}
	return out
}
