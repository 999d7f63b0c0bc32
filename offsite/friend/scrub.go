package friend

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/offsite"
	"holdfast/offsite/friend/keptstore"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// This file reads the files of a copy, and marks the damaged ones for the owner's next run.
//
// The service reads for at most a quarter of an hour in each round, and rests after each file as long as that has taken.

const scrubTurn = 15 * time.Minute

// rotate reads the files whose turn has come.
func (h Home) rotate(ctx context.Context, s Space, store *keptstore.Store) error {
	findings, err := store.Findings()
	if err != nil {
		return err
	}
	rotation := offsite.Rotation{Files: store.List(ctx, ""), Now: h.now, Limit: scrubTurn, Read: func(v remote.Version) error {
		began := time.Now()
		err := scrub(ctx, store, v)
		select {
		case <-time.After(time.Since(began)):
		case <-ctx.Done():
		}
		return err
	}}
	readTo, err := rotation.Advance(cmp.Or(findings.ReadTo, s.Made))
	return errors.Join(err, store.NoteRead(readTo))
}

func scrubAll(ctx context.Context, store *keptstore.Store) error {
	for v, err := range store.List(ctx, "") {
		if err == nil {
			err = scrub(ctx, store, v)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// scrub also removes the mark of a file that can be read again, as after a bad cable.
func scrub(ctx context.Context, store *keptstore.Store, v remote.Version) error {
	intact, err := isIntact(ctx, view{Store: store}, v)
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return err
	}
	if isBad := !intact; isBad != v.Bad {
		return store.Mark(v, isBad)
	}
	return nil
}

// isIntact verifies a shard by its name, and any other file by the MD5 of its upload. A rebuilt database has none.
func isIntact(ctx context.Context, files view, v remote.Version) (bool, error) {
	_, o, _ := layout.Parse(v.Name)
	if isShard := o.Kind == layout.Shard && !o.Spare; isShard || v.ETag == "" {
		return offsite.IsIntact(ctx, files, v)
	}
	sum, err := sumOf(ctx, files, v)
	if remote.SaysNothing(err) {
		return false, err
	}
	return err == nil && sum == v.ETag, nil
}

// The steps for a copy that may be damaged.
const (
	ringOwner remedy.Kind = "keep_ring_owner"
	checkNow  remedy.Kind = "keep_check_now"
)

// ofCheck returns the concern about the last check, or about what was found since.
func (h Holding) ofCheck(its string) []concern.Concern {
	c := concern.Concern{Kind: KindCheck, Severity: concern.Warning}
	check := remedy.Command{"offsite", "keep", "--name", h.Label(), "--check"}
	switch {
	case len(h.Check.Troubles) > 0:
		c.Subject = its + " has failed its check: " + strings.Join(h.Check.Troubles, "; ")
		c = c.With(remedy.Plan{
			{Kind: ringOwner, Text: "ring its owner, whose next holdfast offsite run sends again what is damaged or missing (if not, with --read-all)"},
			{Kind: checkNow, Text: "then", Command: check},
		}...)
	case h.Findings.Unchecked:
		c.Subject, c.Wait = "some files of "+its+" are missing or damaged", bootWait
		c = c.With(remedy.Stepf("find out what it lacks: %v", check).As(checkNow))
	default:
		return nil
	}
	return []concern.Concern{c}
}
