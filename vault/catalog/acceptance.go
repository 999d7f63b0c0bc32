package catalog

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/snapshot"
)

// This file holds how a person accepts the sudden losses of a source: by a tag record whose change names the source in
// place of a snapshot.

const (
	lossesOf = "losses:" // then the source
	always   = "always"
	restored = "restored:" // then snapshot.Loss.Before
)

// Acceptance says which losses of a source were intended.
type Acceptance struct {
	Before []string // values of snapshot.Loss.Before, each for all paths, and the tags that Add makes for one
	Always bool
}

// Open returns the losses that were not intended.
func (a Acceptance) Open(all []snapshot.Loss) []snapshot.Loss {
	return slices.DeleteFunc(slices.Clone(all), a.Covers)
}

// Covers reports whether a loss was intended.
func (a Acceptance) Covers(l snapshot.Loss) bool {
	return a.Always || a.Names(l) || slices.Contains(a.Before, inPath(always, l))
}

// Names reports whether this very loss was accepted.
func (a Acceptance) Names(l snapshot.Loss) bool {
	return slices.Contains(a.Before, l.Before) || slices.Contains(a.Before, inPath(l.Before, l))
}

// Add accepts one loss, and perhaps all later ones of its path.
func (a *Acceptance) Add(l snapshot.Loss, later bool) {
	if a.Before = append(a.Before, inPath(l.Before, l)); later {
		a.Before = append(a.Before, inPath(always, l))
	}
}

// AddRestored says of an accepted loss that it was not intended.
func (a *Acceptance) AddRestored(l snapshot.Loss) {
	a.Before = append(a.Before, inPath(restored+l.Before, l))
}

// SaysRestored reports whether AddRestored was called for a loss.
func (a Acceptance) SaysRestored(l snapshot.Loss) bool {
	return slices.Contains(a.Before, inPath(restored+l.Before, l))
}

// Lasting returns the tags that accept all later losses of a path.
func (a Acceptance) Lasting() []string {
	return slices.DeleteFunc(slices.Clone(a.Before), func(tag string) bool { return !strings.HasPrefix(tag, always+":") })
}

func inPath(tag string, l snapshot.Loss) string {
	return fmt.Sprintf("%s:%.8x", tag, sha256.Sum256(l.Path))
}

// Change returns what records the Acceptance. One that accepts nothing takes Always back.
func (a Acceptance) Change(lane ident.PublicKey, source [16]byte) snapshot.Retag {
	c := snapshot.Retag{Of: lossesOf + hex.EncodeToString(source[:]), Lane: lane, Add: slices.Clone(a.Before)}
	if a.Always {
		c.Add = append(c.Add, always)
	} else if len(a.Before) == 0 {
		c.Remove = []string{always}
	}
	return c
}

// IsAcceptance reports whether a change of a tag record is that of an Acceptance.
func IsAcceptance(c snapshot.Retag) bool { return strings.HasPrefix(c.Of, lossesOf) }

// Acceptance reads the records about a source. It needs read rights.
//
// SPEC: Such a change counts if its device is the source's or has `full` rights, and is not revoked.
func (cat *Catalog) Acceptance(ctx context.Context, lane ident.PublicKey, source [16]byte) (Acceptance, error) {
	records, err := cat.TagRecords(ctx)
	if err != nil {
		return Acceptance{}, err
	}
	foreign, err := cat.Foreign()
	if err != nil {
		return Acceptance{}, err
	}
	tags, of := newTagSet(nil), Acceptance{}.Change(lane, source).Of
	for _, r := range records {
		by := r.Link.Entry.Lane
		if cat.History.Revoked[by] || foreign[r.Link.CID] || by != lane && cat.History.Grants[by].Rights != ledger.Full {
			continue
		}
		for _, c := range r.Changes {
			if c.Of == of && c.Lane == lane {
				tags.remove(c.Remove)
				tags.add(c.Add)
			}
		}
	}
	return Acceptance{Before: tags.list(), Always: tags.has[always]}, nil
}
