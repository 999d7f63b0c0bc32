package upkeep

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/p2p/rpc"
	"holdfast/store/logs"
)

// This file holds the rule by which no other operator's files keep back those of a leaving node, or its drain.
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

// refusal says that a member has no room for the files of an operator.
type refusal struct{ operator, member ident.PublicKey }

// leave gives all uncovered files to the other members.
func (k *LogKeeper) leave(ctx context.Context, vault ident.CID) error {
	batches, err := k.batches(ctx, vault)
	if err != nil || len(batches) == 0 {
		return err
	}
	chain, err := k.Charters.Newest(ctx, vault)
	if err != nil {
		return err
	}
	var mu sync.Mutex
	refused := map[refusal]bool{}
	err = k.toOthers(chain, func(node ident.PublicKey) (failed error) {
		for _, b := range batches {
			err := k.giveAll(ctx, chain, node, b.files)
			failed = errors.Join(failed, err)
			mu.Lock()
			refused[refusal{b.operator, node}] = errors.Is(err, logs.ErrFull)
			mu.Unlock()
			if isUnanswered(err) {
				break
			}
		}
		return failed
	})
	k.waive(chain.Current(), batches, refused)
	return err
}

// isUnanswered reports whether giveAll has failed because the member is out of reach.
func isUnanswered(err error) bool {
	_, isRefusal := errors.AsType[*rpc.Refusal](err)
	return err != nil && !isRefusal && !errors.Is(err, errUnread)
}

// waive notes the copies that only refusals keep from being handed over. A liar can fill its own limits at the members.
// If more operators' copies are refused, the members are full, and this node may have the last rows of a write.
//
// SPEC: A copy that the members refuse for lack of room counts as handed over, if the copies of at most f operators, or of one, are refused.
func (k *LogKeeper) waive(charter ledger.Charter, batches []batch, refused map[refusal]bool) {
	waived, operators := map[logs.Name]bool{}, map[ident.PublicKey]bool{}
	for _, b := range batches {
		if b.operator.IsZero() {
			continue
		}
		for _, f := range b.files {
			lacking := k.lacking(charter, f)
			if k.areEnough(charter, len(lacking)) {
				continue
			}
			operators[b.operator] = true
			lacking = slices.DeleteFunc(lacking, func(node ident.PublicKey) bool { return refused[refusal{b.operator, node}] })
			waived[f.Name] = k.areEnough(charter, len(lacking))
		}
	}
	if len(operators) > max(1, charter.Faults()) {
		waived = nil
	}
	k.with(charter.ID(), func(s *state) { s.waived = waived })
}
