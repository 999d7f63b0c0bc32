package carry

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/vault"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/replica/history"
)

// ErrLeaving says that a snapshot on which a run has counted will not stay.
var ErrLeaving = errors.New("its deletion was requested or carried out during this run")

// CheckStaying ends a run after which a person may delete the originals. It fails unless enough members
// answer, and none knows of the deletion of one of the snapshots.
func CheckStaying(ctx context.Context, s *vault.Session, snapshots []history.Link) error {
	if len(snapshots) == 0 {
		return nil
	}
	s.Replica.Flush()
	st, err := s.Replica.Sync(ctx) // a request counts only if its device is known
	var cases []requests.Case
	if err == nil && st.Enough() == nil {
		cases, st, err = s.Requests.CasesHeard(ctx)
	}
	if err == nil {
		err = st.Enough()
	}
	if err != nil {
		return fmt.Errorf("check that the snapshots stay: %w", err)
	}
	s.Replica.SyncReleases(ctx) // afterwards, so that a request which is carried out in between shows in one of the two
	asked := openRequests(cases)
	if i := slices.IndexFunc(snapshots, func(l history.Link) bool { return asked[l.CID].Defined() || s.Replica.Releases.IsForgotten(l.CID) }); i >= 0 {
		return fmt.Errorf("check snapshot %.8s: %w", snapshots[i].CID.Hex(), ErrLeaving)
	}
	return nil
}
