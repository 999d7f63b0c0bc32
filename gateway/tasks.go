package gateway

import (
	"context"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/gateway/bucketvault"
)

// tasks lists what a gateway does for other commands.
func tasks() []anyTask {
	return []anyTask{
		ListBuckets(), MeasureBucket(), ShowQuota(), SetQuota(), PlanRewind(), Rewind(), PlanPutBack(), PutBack(), DecideLoss(),
		CreateBucket(), makeLogBucket(),
		ImportCAR(), RepairCAR(), MeasureDAG(), ExportCAR(), GetFile(), CommitRoot(), listPins(), Unpin(), Publish(), Unpublish(),
		CompactHeld(), Erase(), ShowPrefixQuota(), SetPrefixQuota(), HasObjects(), commitWrites(), writeRevocations(),
	}
}

// Listing is the result of ListBuckets.
type Listing struct {
	State   table.State
	Buckets []Listed
}

// Listed is a bucket, and what it holds.
type Listed struct {
	Name                  string
	Created               time.Time
	Versioned, Locking    bool
	Objects, Bytes        int64
	OldVersions, OldBytes int64
}

// ListBuckets counts what each bucket holds.
func ListBuckets() Task[struct{}, Listing] {
	return Task[struct{}, Listing]{Name: "list-buckets", Run: func(ctx context.Context, s *bucketvault.Store, _ struct{}, _ Streams) (Listing, error) {
		out := Listing{State: s.State()}
		all, err := bucket.Summaries(ctx, s)
		for _, b := range all {
			out.Buckets = append(out.Buckets, Listed{
				Name: b.Name, Created: b.Created, Versioned: b.Versioning == bucket.Versioned, Locking: b.Locking,
				Objects: b.Objects, Bytes: b.Bytes, OldVersions: b.OldVersions, OldBytes: b.OldBytes,
			})
		}
		return out, err
	}}
}
