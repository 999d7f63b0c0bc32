package offsite

import (
	"context"
	"slices"
	"time"

	"holdfast/internal/ident"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
)

// A gateway without writes makes no commit, so its copy would look like one whose runs were stopped.
//
// A run that finds a gateway running, and all its writes in the copy, leaves a small note there.

func idleNote(vault ident.CID) string { return layout.Probes + "idle-" + vault.Hex() }

// idleNotes returns the versions of a vault's note, oldest first.
func idleNotes(ctx context.Context, s remote.Store, vault ident.CID) (all []remote.Version, _ error) {
	for v, err := range s.List(ctx, layout.Probes) {
		if err != nil {
			return nil, err
		}
		if v.Name == idleNote(vault) && !v.Marker {
			all = append(all, v)
		}
		if len(all) > maxNotes {
			all = slices.Delete(sortedByUpload(all), 1, 2)
		}
	}
	return sortedByUpload(all), nil
}

// maxNotes bounds the memory for versions that could not be deleted.
const maxNotes = 64

func sortedByUpload(all []remote.Version) []remote.Version {
	slices.SortStableFunc(all, func(a, b remote.Version) int { return a.Uploaded.Compare(b.Uploaded) })
	return all
}

// freshNote is the age up to which a note stays. A check that ran while it was being replaced would find none.
const freshNote = 10 * time.Minute

// noteIdle replaces the note. Where the old one cannot be deleted, it adds one a day.
func noteIdle(ctx context.Context, s remote.Store, vault ident.CID, now time.Time) error {
	old, err := idleNotes(ctx, s, vault)
	if err != nil {
		return err
	}
	if len(old) > 0 && now.Sub(old[len(old)-1].Uploaded).Abs() < freshNote {
		return nil
	}
	stays := slices.ContainsFunc(old, func(v remote.Version) bool { return s.Delete(ctx, v) != nil })
	if stays && now.Sub(old[len(old)-1].Uploaded) < destination.Day {
		return nil
	}
	_, err = s.Put(ctx, idleNote(vault), []byte("The gateway was running, and had no new writes.\n"), noLock)
	return err
}

// lastIdle returns when the newest note arrived, or zero.
func lastIdle(ctx context.Context, s remote.Store, vault ident.CID) (time.Time, error) {
	all, err := idleNotes(ctx, s, vault)
	if len(all) == 0 {
		return time.Time{}, err
	}
	return all[len(all)-1].Uploaded, nil
}
