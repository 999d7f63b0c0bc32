package upkeep

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"holdfast/internal/ident"
	"holdfast/node/volume"
	"holdfast/p2p/rpc"
	"holdfast/store/logs"
)

// This file holds the rule by which no other operator's files keep back those of a leaving node.
//
// SPEC: A leaving node gives its own files first, and then the copies, one operator's at a time. A refusal ends only that operator's turn.

// batch is the files that count against one operator here. The statements come first, since they say whose the others are.
type batch struct {
	operator ident.PublicKey // zero for this node's own statements and logs
	files    []logs.File
}

// weight is about the part of an operator's limits that a batch takes. These allow one file for each MiB.
func (b batch) weight() (sum int64) {
	for _, f := range b.files {
		sum += max(f.Size, 1<<20)
	}
	return sum
}

// batches returns the node's own files, and then the lightest batches: copies without a statement share this node's
// limits at the members, and junk must not use those up.
func (k *LogKeeper) batches(ctx context.Context, vault ident.CID) (all []batch, err error) {
	files := map[ident.PublicKey][]logs.File{}
	err = k.Volume.Use(ctx, func(p *volume.Stores) error {
		for _, s := range p.Logs.Statements(ctx, vault) {
			operator := s.Operator
			if s.Node == k.Keys.Cert.Node {
				operator = ident.PublicKey{}
			}
			files[operator] = append(files[operator], s.File)
		}
		uncovered := p.Logs.Uncovered(vault)
		givers := p.Logs.Givers(vault)
		for _, f := range uncovered {
			if !f.IsStatement() {
				files[givers[f.Name]] = append(files[givers[f.Name]], f)
			}
		}
		return nil
	})
	for _, operator := range slices.SortedFunc(maps.Keys(files), ident.PublicKey.Compare) {
		all = append(all, batch{operator, files[operator]})
	}
	rank := func(b batch) int64 {
		if b.operator.IsZero() {
			return 0
		}
		return b.weight()
	}
	slices.SortStableFunc(all, func(a, b batch) int { return cmp.Compare(rank(a), rank(b)) })
	return all, err
}

// leave gives all uncovered files to the other members. A refused copy stays owed: a liar's own limit looks like a full
// member, and this node may have the last rows of a write.
func (k *LogKeeper) leave(ctx context.Context, vault ident.CID) error {
	batches, err := k.batches(ctx, vault)
	if err != nil || len(batches) == 0 {
		return err
	}
	chain, err := k.Charters.Newest(ctx, vault)
	if err != nil {
		return err
	}
	return k.toOthers(chain, func(node ident.PublicKey) (failed error) {
		for _, b := range batches {
			err := k.giveAll(ctx, chain, node, b.files)
			failed = errors.Join(failed, err)
			if isUnanswered(err) {
				break
			}
		}
		return failed
	})
}

// isUnanswered reports whether giveAll has failed because the member is out of reach.
func isUnanswered(err error) bool {
	_, isRefusal := errors.AsType[*rpc.Refusal](err)
	return err != nil && !isRefusal && !errors.Is(err, errUnread)
}
