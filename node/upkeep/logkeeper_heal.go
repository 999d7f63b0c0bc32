package upkeep

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node/volume"
	"holdfast/p2p/rpc"
	"holdfast/placement/margin"
	"holdfast/store/logs"
	"holdfast/store/logstore"
)

// This file holds the rule by which the logs of a gateway that is gone reach all members, and stay with them
// however the members change.

// leastSilence is more than a running writer leaves between two calls.
const leastSilence = 5 * time.Second

// isDeserted reports whether a tail's writer is not waited for any longer.
//
// SPEC: A node abandons an epoch when its uncovered logs have not grown for `repair_after`, and it has not heard the writer for a tenth of that.
func (k *LogKeeper) isDeserted(t logstore.Tail) bool {
	return k.Now().Sub(t.Written()) >= k.Grace && t.Silent >= max(k.Wait, leastSilence)
}

// abandon makes a statement about each tail that needs one. A node that leaves waits for no writer.
func (k *LogKeeper) abandon(ctx context.Context, vault ident.CID, leaves bool) error {
	var tails []logstore.Tail
	err := k.Volume.Use(ctx, func(p *volume.Stores) error {
		tails = slices.DeleteFunc(p.Logs.Tails(vault), func(t logstore.Tail) bool { return !leaves && !t.Abandoned && !k.isDeserted(t) })
		return nil
	})
	if err != nil || len(tails) == 0 {
		return err
	}
	if !leaves {
		// Copies on the same disks would only take their room.
		chain, err := k.Charters.Remembered(ctx, vault)
		if err != nil || (margin.Vault{Charter: chain.Current()}).IsOneStore() {
			return err
		}
	}
	return k.Volume.Use(ctx, func(p *volume.Stores) (err error) {
		made := p.Logs.Statements(ctx, vault)
		for _, t := range tails {
			isStated := func(s logstore.Statement) bool {
				return s.Node == k.Keys.Cert.Node && s.Lane == t.Lane && s.Epoch == t.Epoch
			}
			if !slices.ContainsFunc(made, isStated) {
				err = errors.Join(err, k.makeStatement(ctx, p.Logs, vault, t))
			}
		}
		return err
	})
}

// makeStatement signs only after the tail can grow no more.
func (k *LogKeeper) makeStatement(ctx context.Context, store *logstore.Store, vault ident.CID, t logstore.Tail) error {
	if len(t.Files) > logs.MaxStated {
		return fmt.Errorf("%d logs of one gateway are too many for a statement", len(t.Files))
	}
	t, ok, err := store.Abandon(vault, t)
	if err != nil || !ok {
		return err
	}
	s := logs.Statement{Lane: t.Lane, Epoch: t.Epoch, Certificate: k.Keys.Signed}
	for _, f := range t.Files {
		data, err := store.ReadAll(ctx, vault, f)
		if err != nil {
			return fmt.Errorf("read log %v: %w", f.Name, err)
		}
		s.Files = append(s.Files, logs.Stated(f, data))
	}
	name, file, err := logs.SignStatement(k.Keys.Node, vault, s)
	if err != nil {
		return err
	}
	k.with(vault, func(s *state) { s.healing = pause{} })
	h := logstore.Handover{Name: name, Size: int64(len(file)), Giver: k.Keys.Cert.Operator, Enrolled: true}
	return store.Take(ctx, vault, h, bytes.NewReader(file))
}

// parcel is a statement with those of its files that are here.
type parcel struct {
	logstore.Statement
	files []logs.File // by their names here; the statement's own comes first
	names []logs.Name // of their copies
}

// heal gives each member the statements, and the files of these, that it lacks.
func (k *LogKeeper) heal(ctx context.Context, vault ident.CID) error {
	var due bool
	k.with(vault, func(s *state) { due = s.healing.over(k.Now(), max(k.Wait, LogsEvery)) })
	if !due {
		return nil
	}
	parcels, err := k.parcels(ctx, vault)
	if err != nil || len(parcels) == 0 {
		return err
	}
	chain, err := k.Charters.Newest(ctx, vault)
	if err != nil {
		return err
	}
	// No gateway sweeps the copies of a former member, so it would pass them on for ever.
	if _, isMember := chain.Current().MemberByNode(k.Keys.Cert.Node); !isMember {
		parcels = slices.DeleteFunc(parcels, func(p parcel) bool { return p.Node != k.Keys.Cert.Node })
	}
	return k.toOthers(chain, func(node ident.PublicKey) error { return k.deliver(ctx, chain, node, parcels) })
}

// parcels leaves another node's files to that node at first, so that they do not travel from all members at once.
func (k *LogKeeper) parcels(ctx context.Context, vault ident.CID) (all []parcel, err error) {
	err = k.Volume.Use(ctx, func(p *volume.Stores) error {
		here := map[logs.Name]logs.File{}
		for _, f := range p.Logs.Uncovered(vault) {
			here[f.Name] = f
		}
		for _, s := range p.Logs.Statements(ctx, vault) {
			isOwn := s.Node == k.Keys.Cert.Node
			isNew := !isOwn && k.Now().Sub(time.UnixMilli(s.File.Written)).Abs() < k.Wait
			if s.Superseded || isNew {
				continue
			}
			one := parcel{s, []logs.File{s.File}, []logs.Name{s.File.Name}}
			for _, stated := range s.Files {
				name := s.NameOf(stated)
				f, found := here[name]
				if !found && isOwn {
					f, found = here[name.Original()]
				}
				if found && f.Size == stated.Size {
					one.files, one.names = append(one.files, f), append(one.names, name)
				}
			}
			all = append(all, one)
		}
		return nil
	})
	return all, err
}

// deliver goes on after a refusal, so that one operator's files keep back no other's.
func (k *LogKeeper) deliver(ctx context.Context, chain ledger.Chain, node ident.PublicKey, parcels []parcel) (failed error) {
	refused := map[ident.PublicKey]bool{}
	for _, p := range parcels {
		if refused[p.Operator] {
			continue
		}
		k.compare(ctx, chain, node, p)
		err := k.giveAll(ctx, chain, node, p.files)
		failed = errors.Join(failed, err)
		if isUnanswered(err) {
			break
		}
		_, refused[p.Operator] = errors.AsType[*rpc.Refusal](err)
	}
	return failed
}

// compare notes which files of a parcel a member lists. A signer needs no copy of a file that it still has.
// Without a whole list, this process's handovers count.
func (k *LogKeeper) compare(ctx context.Context, chain ledger.Chain, node ident.PublicKey, p parcel) {
	from := logs.Name{Lane: p.Lane, Epoch: p.Epoch, Number: p.Files[0].Number}
	listing, err := k.List(ctx, chain, node, logs.Query{From: from})
	if err != nil || listing.More {
		return
	}
	k.with(chain.ID(), func(s *state) {
		for i, f := range p.files {
			v := version{f.Name, f.Size}
			delete(s.given[v], node)
			isListed := func(has logs.File) bool {
				isOriginal := node == p.Node && has.Name == p.names[i].Original() && has.Size == f.Size
				return isOriginal || has.Name == p.names[i]
			}
			if slices.ContainsFunc(listing.Files, isListed) {
				s.gave(v, node)
			}
		}
	})
}

// Rows counts the rows of a tail's last log that this node has, with its own, and those of them that more than f
// other members have too.
func (k *LogKeeper) Rows(ctx context.Context, p *volume.Stores, charter ledger.Charter, t logstore.Tail) (here, healed int) {
	isHealed := func(f logs.File) bool { return len(k.others(charter))-len(k.lacking(charter, f)) > charter.Faults() }
	own := t.Files[len(t.Files)-1]
	rows := map[int]bool{own.Row: !slices.ContainsFunc(t.Files, func(f logs.File) bool { return !isHealed(f) })}
	for _, s := range p.Logs.Statements(ctx, charter.ID()) {
		for _, f := range s.Files {
			name := s.NameOf(f)
			isSameLog := name.Lane == own.Lane && name.Epoch == own.Epoch && name.Number == own.Number
			if isSameLog && p.Logs.Has(charter.ID(), name) {
				rows[f.Row] = rows[f.Row] || isHealed(logs.File{Name: name, Size: f.Size})
			}
		}
	}
	for _, is := range rows {
		if is {
			healed++
		}
	}
	return len(rows), healed
}
