package status

import (
	"context"
	"iter"

	"holdfast/internal/steps"
	"holdfast/ledger/custody"
	"holdfast/p2p/shardrpc"
)

// filesAtOnce is how many files a holder opens for one question.
const filesAtOnce = 512

// lookForFiles asks a holder for each of its shards, because its inventory still lists a file that has vanished
// from the disk. The time is limited for each question, so a large vault takes longer, and no file is passed over.
func (c rollCall) lookForFiles(ctx context.Context, m *custody.Map, r *roll, step *steps.Step) error {
	for refs := range filesOf(m, r.holder) {
		var has []bool
		err := c.whileBusy(ctx, func() (err error) {
			limited, cancel := context.WithTimeout(ctx, listLimit)
			defer cancel()
			has, err = c.shelf(r.node).Has(limited, refs)
			return err
		})
		if err != nil {
			return err
		}
		r.noteDenied(refs, has)
		step.Add(int64(len(refs)))
	}
	return nil
}

// filesOf yields a holder's shards, some at a time.
func filesOf(m *custody.Map, holder int) iter.Seq[[]shardrpc.Ref] {
	return func(yield func([]shardrpc.Ref) bool) {
		var refs []shardrpc.Ref
		for bucket := range custody.Buckets {
			refs = append(refs, refsOf(m.Bucket(holder, bucket))...)
			for ; len(refs) >= filesAtOnce; refs = refs[filesAtOnce:] {
				if !yield(refs[:filesAtOnce]) {
					return
				}
			}
		}
		if len(refs) > 0 {
			yield(refs)
		}
	}
}
