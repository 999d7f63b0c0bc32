package ledgerrpc

import (
	"context"
	"fmt"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/p2p/rpc"
)

// Unread is what a member does about shards that others could not read. The word of who
// asks proves nothing: it makes the member read for itself.
type Unread interface {
	// Unread names up to MaxUnread shards that the peer could not read where the vault's
	// ledger places them, and returns what the member has found of each so far.
	Unread(ctx context.Context, peer ident.PublicKey, vault ident.CID, shards []ledger.ShardName) ([]Readable, error)
}

// MaxUnread is how many shards are named at once.
const MaxUnread = 64

// Readable is what a member has found of a shard.
type Readable byte

// What it can be.
const (
	NotRead  Readable = iota // nothing yet, or nothing that is sure
	Reads                    // it has read the shard lately
	Withheld                 // it has tried for as long as a silent holder is waited for, and could not
)

const maxUnread = MaxUnread * shardName

func (s *server) unread(ctx context.Context, x *rpc.Exchange, request []byte) error {
	var m vaultRequest
	if err := decode(request, &m); err != nil {
		return err
	}
	parts, err := s.take(ctx, x, Request{Verb: NotReadable, Vault: m.Vault, Grant: m.Grant}, m.Parts, maxUnread)
	if err != nil {
		return err
	}
	shards, err := parseShards(parts[0])
	if err != nil {
		return err
	}
	found, err := s.Config.Unread.Unread(ctx, x.Peer(), m.Vault, shards)
	if err != nil {
		return err
	}
	p := make([]byte, len(found))
	for i, f := range found {
		p[i] = byte(f)
	}
	return x.Answer(answer{Parts: []uint64{uint64(len(p))}}, p)
}

// Unread tells the member of shards that could not be read, and returns what it has found
// of each. A word that is not known is NotRead.
func (m *Member) Unread(ctx context.Context, vault ident.CID, shards []ledger.ShardName) ([]Readable, error) {
	if len(shards) == 0 || len(shards) > MaxUnread {
		return nil, fmt.Errorf("name unread shards: %w: %d of them", ErrBadRequest, len(shards))
	}
	p, err := encodeShards(shards)
	if err != nil {
		return nil, err
	}
	var found []Readable
	err = m.ask(ctx, NotReadable, m.vaultRequest(NotReadable, vault, [][]byte{p}), [][]byte{p}, rpc.Bounds{Count: 1, Each: MaxUnread, Total: MaxUnread}, func(parts [][]byte) error {
		if len(parts) != 1 || len(parts[0]) != len(shards) {
			return fmt.Errorf("%w: not one answer for each shard", rpc.ErrProtocol)
		}
		for _, b := range parts[0] {
			if b > byte(Withheld) {
				b = byte(NotRead)
			}
			found = append(found, Readable(b))
		}
		return nil
	})
	return found, err
}
