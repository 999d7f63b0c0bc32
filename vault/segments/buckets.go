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
	lanes := rep.DeviceLanes()
	for _, lane := range lanes {
		if !slices.ContainsFunc(rep.History.Lanes[lane], history.Link.IsBucketCommit) {
			continue
		}
		if err := readNeeded(ctx, rep, lane); err != nil {
			return Numbered{}, err
		}
	}
	var commits []history.Link
	for _, lane := range lanes { // only now: one lane's commits need entries of another
		links := unspent(rep, lane, rep.History.Height(lane))
		commits = append(commits, slices.DeleteFunc(links, func(l history.Link) bool { return !l.IsBucketCommit() })...)
	}
	return Of(rep, commits)
}
