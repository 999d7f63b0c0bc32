package backuprun

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/replica"
)

// Why tags were not changed.
var (
	ErrTagLimit      = errkind.New(errkind.Invalid, "a snapshot has at most 1,000 tags of 1,024 bytes each")
	ErrTagsOverruled = errors.New("another device's change of tags has a later time, and overrules this one")
)

// recordBytes is the size at which a tag record is full.
const recordBytes = 256 << 10

// Retagged is a snapshot with its new tags, and how they differ from the old ones.
type Retagged struct {
	catalog.Snapshot
	Change snapshot.Retag
}

// PlanTags returns those of the open snapshots that an edit changes, each once.
func PlanTags(all []catalog.Snapshot, edit catalog.TagEdit) (plan []Retagged, err error) {
	seen := map[ident.CID]bool{}
	for _, snap := range all {
		tags, change := edit.On(snap)
		if !snap.Open || seen[snap.Link.CID] || len(change.Add)+len(change.Remove) == 0 {
			continue
		}
		if len(change.Add) > 0 && !snapshot.ValidTags(tags) || !snapshot.ValidTags(change.Remove) {
			return nil, fmt.Errorf("tag snapshot %.8s: %w", snap.ID(), ErrTagLimit)
		}
		snap.Info.Tags, seen[snap.Link.CID] = tags, true
		plan = append(plan, Retagged{snap, change})
	}
	return plan, nil
}

// Retag commits a plan as tag records, and returns the part of it that is certified, also with an error.
// Begin has to be called before.
func Retag(ctx context.Context, opened *vault.Session, plan []Retagged, program string) ([]Retagged, error) {
	s := sessionOf(opened)
	if s.Replica.History.Grants[s.Device()].Rights != ledger.Full { // it may have kept a key to read with
		return nil, fmt.Errorf("%w: changing tags needs full rights", replica.ErrNoRight)
	}
	for done := 0; done < len(plan); {
		b := tagRecord(program)
		for i, size := done, 0; i < len(plan) && size < recordBytes; i++ {
			b.retag, size = append(b.retag, plan[i].Change), size+plan[i].Change.Size()
		}
		if _, err := Run(ctx, s.Session, b); err != nil {
			return plan[:done], fmt.Errorf("store tag record: %w", err)
		}
		done += len(b.retag)
	}
	return plan, s.checkTags(ctx, plan)
}

func tagRecord(program string, changes ...snapshot.Retag) Backup {
	return Backup{Name: "holdfast-tags", Stream: strings.NewReader(""), Object: true, AllowEmpty: true, Program: program, retag: changes}
}

// checkTags looks whether a plan has taken effect: records apply by their time, and clocks may have been ahead.
func (s session) checkTags(ctx context.Context, plan []Retagged) error {
	now := make([]catalog.Snapshot, len(plan))
	for i, r := range plan {
		now[i] = r.Snapshot
	}
	if err := s.Catalog.UpdateTags(ctx, now); err != nil {
		return err
	}
	for i, r := range plan {
		if _, rest := (catalog.TagEdit{Add: r.Change.Add, Remove: r.Change.Remove}).On(now[i]); len(rest.Add)+len(rest.Remove) > 0 {
			return fmt.Errorf("tag snapshot %.8s: %w", r.ID(), ErrTagsOverruled)
		}
	}
	return nil
}
