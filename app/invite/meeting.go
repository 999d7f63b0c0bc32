package invite

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/fan"
	"holdfast/internal/ident"
	"holdfast/internal/pace"
	"holdfast/internal/wire"
	"holdfast/p2p"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/network/mailbox"
	"holdfast/p2p/rpc"
	"holdfast/seal"
	"holdfast/vault/guardian"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
)

const (
	day = 24 * time.Hour

	askLimit = 30 * time.Second // for one node
)

// meeting is a connection to the mailboxes of a line. One goroutine uses it.
type meeting struct {
	line     invitation.Meeting
	identity seal.Identity // every letter is sealed to it
	host     *p2p.Host
	client   mailbox.Client
	silent   int // nodes that did not answer the last read
}

// join enters a network with a key that is used once.
func (m Machine) join(ctx context.Context, line invitation.Meeting, more []string) (*meeting, error) {
	identity, err := seal.NewIdentity(derive(line, "identity").Hash())
	if err != nil {
		return nil, err
	}
	key, err := ident.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	addrs := slices.Concat(m.Options.Bootstrap, addrsOf(line), more)
	host, err := lookup.JoinNetwork(ctx, key, line.Network, addrs[:min(len(addrs), guardian.MaxAddrs)], m.options())
	if err != nil {
		return nil, fmt.Errorf("join network: %w", err)
	}
	return &meeting{line: line, identity: identity, host: host, client: mailbox.Client{Opener: rpc.Over[p2p.Stream](host)}}, nil
}

func addrsOf(line invitation.Meeting) (addrs []string) {
	for _, n := range line.Nodes {
		addrs = append(addrs, p2p.JoinAddr(n.Addr, n.Key))
	}
	return addrs
}

// keysOf returns the nodes of a line, each once. One may stand there with several addresses.
func keysOf(nodes []invitation.Node) (keys []ident.PublicKey) {
	for _, n := range nodes {
		if !slices.Contains(keys, n.Key) {
			keys = append(keys, n.Key)
		}
	}
	return keys
}

func (m Machine) options() local.Options { return m.Home.WithBook(m.Options.WithDefaults()) }

func (t *meeting) close() { _ = t.host.Close() } // every letter has been acknowledged or given up

// opened is a letter with what it says.
type opened struct {
	signed ident.Signed
	plain  []byte
}

// read returns what any node has in a slot. It fails if none answers.
func (t *meeting) read(ctx context.Context, slot ident.PublicKey) (all []opened, _ error) {
	type result struct {
		letters []ident.Signed
		err     error
	}
	var errs []error
	nodes := keysOf(t.line.Nodes)
	for _, r := range fan.Map(nodes, fan.All, func(node ident.PublicKey) (r result) {
		ctx, cancel := pace.Within(ctx, askLimit)
		defer cancel()
		r.letters, r.err = t.client.Get(ctx, node, slot)
		return r
	}) {
		if r.err != nil {
			errs = append(errs, r.err)
		}
		for _, s := range r.letters {
			if slices.ContainsFunc(all, func(o opened) bool { return o.signed.CID() == s.CID() }) {
				continue
			}
			l, _ := mailbox.Verify(s) // the client has checked it
			if plain, err := seal.OpenBytes(l.Sealed, mailbox.MaxLetter, t.identity); err == nil {
				all = append(all, opened{s, plain})
			}
		}
	}
	if t.silent = len(errs); t.silent == len(nodes) {
		return nil, cmp.Or(ctx.Err(), failure(errs))
	}
	return all, ctx.Err()
}

// failure says why no node has served a request. A refusal tells more than silence.
func failure(errs []error) error {
	for _, err := range errs {
		if refusal := new(rpc.Refusal); errors.As(err, &refusal) {
			return fmt.Errorf("the nodes refuse: %w", err)
		}
	}
	if slices.Contains(errs, mailbox.ErrOld) {
		return fmt.Errorf("no node that answers has a mailbox: %w", mailbox.ErrOld)
	}
	return fmt.Errorf("the nodes' mailboxes are %w", p2p.ErrUnreachable)
}

func (t *meeting) letter(key ident.PrivateKey, plain []byte, expires time.Time) (ident.Signed, error) {
	sealed, err := seal.SealBytes(plain, t.identity.Recipient())
	if err != nil {
		return ident.Signed{}, err
	}
	return mailbox.Sign(key, sealed, expires)
}

func (t *meeting) put(ctx context.Context, nodes []ident.PublicKey, letter ident.Signed) []error {
	return fan.Map(nodes, fan.All, func(node ident.PublicKey) error {
		ctx, cancel := pace.Within(ctx, askLimit)
		defer cancel()
		return t.client.Put(ctx, node, letter)
	})
}

// post writes to all nodes, and succeeds if one has the letter. A letter that says the same is used
// again, so that a repetition fills no slot and reaches the nodes that were down.
func (t *meeting) post(ctx context.Context, key ident.PrivateKey, plain []byte, expires time.Time) error {
	there, err := t.read(ctx, key.Public())
	if err != nil {
		return err
	}
	var letter ident.Signed
	if at := slices.IndexFunc(there, func(o opened) bool { return bytes.Equal(o.plain, plain) }); at >= 0 {
		letter = there[at].signed
	} else if letter, err = t.letter(key, plain, expires); err != nil {
		return err
	}
	if errs := t.put(ctx, keysOf(t.line.Nodes), letter); !slices.Contains(errs, nil) {
		return cmp.Or(ctx.Err(), failure(errs))
	}
	return nil
}

// statements returns what the sender has said. Only the key in the line can write there.
func (t *meeting) statements(ctx context.Context) (all []statement, _ error) {
	letters, err := t.read(ctx, t.line.Sender)
	for _, l := range letters {
		var s statement
		if wire.DecodeVersion(l.plain, version, &s) == nil {
			all = append(all, s)
		}
	}
	return all, err
}

func find(all []statement, says string) (statement, bool) {
	at := slices.IndexFunc(all, func(s statement) bool { return s.Says == says })
	if at < 0 {
		return statement{}, false
	}
	return all[at], true
}

// opening returns the sender's first statement, if the line can still be answered.
func (t *meeting) opening(said []statement) (statement, error) {
	open, ok := find(said, saysOpen)
	switch _, withdrawn := find(said, saysWithdrawn); {
	case withdrawn:
		return statement{}, ErrWithdrawn
	case !ok && t.silent > 0:
		return statement{}, fmt.Errorf("the nodes that may know this line are %w", p2p.ErrUnreachable)
	case !ok:
		return statement{}, ErrUnknown
	}
	return open, nil
}

// answers returns the different answers by their words.
func (t *meeting) answers(ctx context.Context) (map[Words]answer, error) {
	letters, err := t.read(ctx, answerKey(t.line).Public())
	all := map[Words]answer{}
	for _, l := range letters {
		if a, ok := parseAnswer(t.line, l.plain); ok {
			all[a.words(t.line)] = a
		}
	}
	return all, err
}

// checkUnused refuses a line that has answers, and not this machine's, which is zero if it has made none.
func (t *meeting) checkUnused(ctx context.Context, own answer) error {
	all, err := t.answers(ctx)
	if _, there := all[own.words(t.line)]; err == nil && len(all) > 0 && !there {
		return invitation.ErrUsed
	}
	return err
}

// answerLife is how long after a line's end its sender can still read the answer.
const answerLife = 90 * day

func (t *meeting) answer(ctx context.Context, a answer) error {
	return t.post(ctx, answerKey(t.line), wire.MustEncode(a), t.line.Expires.Add(answerLife))
}

// chosen returns the answer that has some words.
//
// SPEC: No answer is taken by default, not even the only one.
func (t *meeting) chosen(ctx context.Context, words Words) (answer, error) {
	all, err := t.answers(ctx)
	if err != nil {
		return answer{}, err
	}
	if len(all) == 0 {
		return answer{}, ErrNoAnswer
	}
	a, ok := all[words.plain()]
	if !ok {
		return answer{}, ErrWords
	}
	return a, nil
}
