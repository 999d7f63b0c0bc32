package offline

import (
	"context"

	"holdfast/bucket/tablestore"
	"holdfast/vault/object"
)

// Feed reads what was put into the buckets, in the order of the transactions. The caller closes it.
type Feed struct {
	*tablestore.Feed
	reader *object.Reader
}

// Feed opens the journal of the buckets. The error may be tablestore.ErrNoTable.
func (v *Vault) Feed(ctx context.Context, wanted tablestore.PutFilter) (*Feed, error) {
	t := &Table{v: v, reader: object.NewReader(v.readerConfig(v.content, nil))}
	all, logs := v.bucketCommits(), v.findLogs(ctx, t.reader)
	c := t.commits(all)
	isEnd := func(commit tablestore.Commit, tip tablestore.Tip) bool {
		end := Table{v: v}
		end.adoptCommit(commit, all)
		end.judge(all, c.used, logs, tip)
		return end.Doubt == nil
	}
	feed, err := tablestore.OpenFeedFrom(ctx, c, logs.source, isEnd, wanted)
	if err != nil {
		t.reader.Close()
		return nil, asLost(err)
	}
	return &Feed{feed, t.reader}, nil
}

// Classify tells the faults of the disks from those of this machine, for an error of a Feed.
func Classify(err error) error { return asLost(err) }

// Close ends the reads that are under way.
func (f *Feed) Close() { f.reader.Close() }
