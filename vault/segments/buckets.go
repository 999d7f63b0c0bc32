package segments

import (
	"context"
	"slices"

	"holdfast/vault/history"
	"holdfast/vault/replica"
)

// OfBuckets returns the segments that bucket commits of all lanes introduce: at least those that a commit needs
// which is not deleted. Released ones may be among them.
func OfBuckets(ctx context.Context, rep *replica.Replica) (Numbered, error) {
	for _, lane := range rep.DeviceLanes() {
		if !slices.ContainsFunc(rep.History.Lanes[lane], history.Link.IsBucketCommit) {
			continue
		}
		if err := readNeeded(ctx, rep, lane); err != nil {
			return Numbered{}, err
		}
	}
	return ofReadCommits(rep) // only now: one lane's commits need entries of another
}

// OfBucketCommit is OfBuckets for what one commit needs. It may return more.
func OfBucketCommit(ctx context.Context, rep *replica.Replica, commit history.Link) (Numbered, error) {
	if !rep.Releases.IsForgotten(commit.CID) && !rep.History.IsTraced(commit.CID) {
		if err := trace(ctx, rep, []history.Link{commit}); err != nil {
			return Numbered{}, err
		}
	}
	return ofReadCommits(rep)
}

func ofReadCommits(rep *replica.Replica) (Numbered, error) {
	var commits []history.Link
	for _, lane := range rep.DeviceLanes() {
		links := unspent(rep, lane, rep.History.Height(lane))
		commits = append(commits, slices.DeleteFunc(links, func(l history.Link) bool { return !l.IsBucketCommit() })...)
	}
	return Of(rep, commits)
}
