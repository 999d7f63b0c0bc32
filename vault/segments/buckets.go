package segments

import (
	"context"
	"slices"

	"holdfast/internal/ident"
	"holdfast/vault/replica"
	"holdfast/vault/replica/history"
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
	return OfReadCommits(rep) // only now: one lane's commits need entries of another
}

// OfCommitWith returns the segments of the bucket commit that one member names for a segment. They may lack that segment.
func OfCommitWith(ctx context.Context, rep *replica.Replica, segment ident.CID) (Numbered, error) {
	commit, err := rep.AskIntroducer(ctx, segment)
	if err != nil || !commit.IsBucketCommit() {
		return Numbered{}, err
	}
	return OfCommits(ctx, rep, []history.Link{commit})
}

// OfCommits reads some bucket commits, and returns their segments.
func OfCommits(ctx context.Context, rep *replica.Replica, commits []history.Link) (Numbered, error) {
	if err := read(ctx, rep, commits); err != nil {
		return Numbered{}, err
	}
	return Of(rep, commits)
}

// OfReadCommits is OfBuckets for the commits that this machine has read already. It uses no network.
func OfReadCommits(rep *replica.Replica) (Numbered, error) {
	var commits []history.Link
	for _, lane := range rep.DeviceLanes() {
		links := unspent(rep, lane, rep.History.Height(lane))
		commits = append(commits, slices.DeleteFunc(links, func(l history.Link) bool { return !l.IsBucketCommit() })...)
	}
	return Of(rep, commits)
}
