package invite

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/p2p"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/mailbox"
	"holdfast/vault/replica/lookup"
)

// State says how far a line has come, as its sender sees it.
type State string

// The states of a line.
const (
	Waiting   State = "waiting"   // for an answer
	Answered  State = "answered"  // the words are still to be compared
	Contested State = "contested" // there are several answers, so the line has reached another person
	Verified  State = "verified"  // the words were compared; in a recovery, the share is sent
	Expired   State = "expired"   // without an answer
)

// Progress is a line as its sender sees it.
type Progress struct {
	Line    string
	Expires time.Time
	State   State
	Answers []Words
	Nodes   int // that hold its letters
	Silent  int // of those, which did not answer now
	Old     int // nodes that were passed over just now because they have no mailbox
}

const (
	addrsOfHolder = 3  // IPv4, IPv6 and a name
	holders       = 4  // nodes of a line
	candidates    = 32 // that are greeted to choose them
)

// offer is what the sender of a line keeps.
type offer struct {
	Line      string               `cbor:"line"`
	Seed      [ident.SeedSize]byte `cbor:"seed"`
	Bootstrap []string             `cbor:"bootstrap,omitempty"` // the line's addresses may not work from here
	Verified  Words                `cbor:"verified,omitempty"`
}

func parseLine(text string) (invitation.Meeting, error) {
	e, err := invitation.Open([]byte(text))
	if err != nil {
		return invitation.Meeting{}, err
	}
	return e.Meeting(e.Kind)
}

// expires is zero for a line that cannot be read.
func (o offer) expires() time.Time {
	line, _ := parseLine(o.Line)
	return line.Expires
}

// begin makes a line, and leaves its first statement with some nodes.
func (m Machine) begin(ctx context.Context, kind invitation.Kind, life time.Duration, bootstrap []string, open statement) (o offer, old int, err error) {
	o.Bootstrap = bootstrap
	line := invitation.Meeting{Kind: kind, Expires: m.now().Add(life).Truncate(time.Minute)}
	rand.Read(o.Seed[:]) // never fails: crypto/rand ends the program instead
	rand.Read(line.Secret[:])
	key := ident.NewPrivateKey(o.Seed)
	line.Sender = key.Public()
	t, err := m.join(ctx, line, bootstrap)
	if err != nil {
		return o, 0, err
	}
	defer t.close()
	nodes, err := t.host.Some(ctx, candidates)
	if len(nodes) == 0 {
		return o, 0, err
	}
	open.V, open.Says = version, saysOpen
	plain, err := wire.Encode(open)
	if err != nil {
		return o, 0, err
	}
	letter, err := t.letter(key, plain, line.Expires)
	if err != nil {
		return o, 0, err
	}
	have, old, err := t.place(ctx, inOrder(nodes, t.host.Known(), bootstrap), letter)
	if err != nil {
		return o, old, err
	}
	line.Network, line.Nodes = t.host.Network(), forLine(have)
	o.Line, err = line.Line()
	return o, old, err
}

// place offers a letter to nodes in their order, until enough have it.
func (t *meeting) place(ctx context.Context, rest [][]invitation.Node, letter ident.Signed) (have [][]invitation.Node, old int, _ error) {
	var errs []error
	for len(have) < holders && len(rest) > 0 && ctx.Err() == nil {
		next := rest[:min(len(rest), holders-len(have))]
		rest = rest[len(next):]
		for i, err := range t.put(ctx, keysOf(slices.Concat(next...)), letter) {
			if errs = append(errs, err); err == nil {
				have = append(have, next[i])
			} else if errors.Is(err, mailbox.ErrOld) {
				old++
			}
		}
	}
	if len(have) == 0 {
		return nil, old, cmp.Or(ctx.Err(), failure(errs))
	}
	return have, old, ctx.Err()
}

// maxAddr keeps an address within a line's field.
const maxAddr = 220

// inOrder returns the nodes that may hold a line's letters, with their addresses, in the order of p2p.Ways. Those that
// this machine uses, and their relays, come first. A closed port is of no use in a line.
func inOrder(nodes, known []p2p.Node, used []string) (all [][]invitation.Node) {
	own := slices.DeleteFunc(slices.Clone(nodes), func(n p2p.Node) bool {
		return !slices.ContainsFunc(used, func(a string) bool { return strings.HasSuffix(a, "/"+p2p.PeerID(n.Certificate.Node)) })
	})
	ways := slices.Concat(p2p.Ways(own, known), p2p.Ways(nodes, known))
	for _, circuits := range []bool{false, true} {
		for _, w := range ways {
			n := invitation.Node{Key: w.Node, Addr: w.Addr}
			at := slices.IndexFunc(all, func(addrs []invitation.Node) bool { return addrs[0].Key == n.Key })
			switch {
			case w.Closed || w.Circuit != circuits || len(n.Addr) > maxAddr:
			case at < 0:
				all = append(all, []invitation.Node{n})
			case !slices.Contains(all[at], n):
				all[at] = append(all[at], n)
			}
		}
	}
	return all
}

// forLine returns the addresses that a line has room for: one of each node, then further ones that are not loopback.
func forLine(nodes [][]invitation.Node) []invitation.Node {
	var all []invitation.Node
	for _, addrs := range nodes {
		near := func(n invitation.Node) bool { return n != addrs[0] && lookup.IsLoopback(n.Addr) }
		all = append(all, slices.DeleteFunc(slices.Clone(addrs[:min(len(addrs), addrsOfHolder)]), near)...)
	}
	all = p2p.InTurns(all, func(n invitation.Node) string { return n.Key.String() })
	return all[:min(len(all), invitation.MaxAddrs)]
}

// resume connects to the mailboxes of a line that this machine has sent. The caller closes the meeting.
func (m Machine) resume(ctx context.Context, o offer) (*meeting, error) {
	line, err := parseLine(o.Line)
	if err != nil {
		return nil, err
	}
	return m.join(ctx, line, o.Bootstrap)
}

// say adds a statement to a line.
func (m Machine) say(ctx context.Context, o offer, s statement, life time.Duration) error {
	s.V = version
	plain, err := wire.Encode(s)
	if err != nil {
		return err
	}
	t, err := m.resume(ctx, o)
	if err != nil {
		return err
	}
	defer t.close()
	return t.post(ctx, ident.NewPrivateKey(o.Seed), plain, m.now().Add(life))
}

// withdraw tells a line's reader not to answer, or not to wait. It protects nothing: a sender that has
// dropped its offer takes no answer anyway. So a failure does not count.
func (m Machine) withdraw(ctx context.Context, o offer) {
	if o.Line != "" {
		_ = m.say(ctx, o, statement{Says: saysWithdrawn}, max(o.expires().Sub(m.now()), 0)+answerLife)
	}
}

// compared returns the answer to a line that has some words.
func (m Machine) compared(ctx context.Context, o offer, words Words) (answer, error) {
	t, err := m.resume(ctx, o)
	if err != nil {
		return answer{}, err
	}
	defer t.close()
	return t.chosen(ctx, words)
}

// progress describes a line with some answers.
func (m Machine) progress(o offer, answers ...Words) Progress {
	line, _ := parseLine(o.Line) // it was read or made before
	p := Progress{Line: o.Line, Expires: line.Expires, State: Waiting, Answers: answers, Nodes: len(keysOf(line.Nodes))}
	switch {
	case o.Verified != "":
		p.State = Verified
	case len(answers) > 1:
		p.State = Contested
	case len(answers) == 1:
		p.State = Answered
	case m.now().After(line.Expires):
		p.State = Expired
	}
	return p
}

// look asks the nodes for answers. With an error it returns what this machine knows.
func (m Machine) look(ctx context.Context, o offer) (Progress, error) {
	t, err := m.resume(ctx, o)
	if err != nil {
		return m.progress(o), err
	}
	defer t.close()
	answers, err := t.answers(ctx)
	p := m.progress(o, slices.Sorted(maps.Keys(answers))...)
	p.Silent = t.silent
	return p, err
}
