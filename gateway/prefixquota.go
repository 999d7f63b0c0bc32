package gateway

import (
	"context"
	"slices"

	"holdfast/bucket"
	"holdfast/bucket/prefixquota"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
)

// PrefixQuotas is what applies to one prefix, or to all of a bucket.
type PrefixQuotas struct {
	Limit      int64               // or prefixquota.Unlimited
	Used       int64               // by the one prefix
	Exceptions []prefixquota.Limit // that of the one prefix, or all
}

// ShowPrefixQuota reads only the Place of its argument.
func ShowPrefixQuota() Task[prefixquota.Limit, PrefixQuotas] {
	return Task[prefixquota.Limit, PrefixQuotas]{Name: "show-prefix-quota", Run: showPrefixQuota}
}

func showPrefixQuota(ctx context.Context, s *bucketvault.Store, asked prefixquota.Limit, _ Streams) (PrefixQuotas, error) {
	v := tablestore.Paged(ctx, s)
	q := PrefixQuotas{Limit: prefixquota.Unlimited}
	b, err := bucket.Open(v, asked.Bucket)
	if err != nil {
		return q, err
	}
	all, err := prefixquota.Limits(v, asked.Bucket)
	for _, l := range all {
		if l.Prefix == "" || l.Prefix == asked.Prefix {
			q.Limit = l.Bytes
		}
	}
	q.Exceptions = slices.DeleteFunc(all, func(l prefixquota.Limit) bool {
		return l.Prefix == "" || asked.Prefix != "" && l.Prefix != asked.Prefix
	})
	if err == nil && asked.Prefix != "" {
		err = b.Usage(asked.Prefix, 0, func(u bucket.Usage) error {
			q.Used = u.Bytes + u.OldBytes + u.UploadBytes
			return nil
		})
	}
	return q, err
}

// SetPrefixQuota changes a limit, and returns what ShowPrefixQuota does.
func SetPrefixQuota() Task[prefixquota.Limit, PrefixQuotas] {
	run := func(ctx context.Context, s *bucketvault.Store, l prefixquota.Limit, streams Streams) (PrefixQuotas, error) {
		err := s.UpdateVital(ctx, func(tx table.Tx) error {
			_, err := bucket.Open(tx, l.Bucket)
			if err == nil {
				l.Save(tx)
			}
			return err
		})
		if err != nil {
			return PrefixQuotas{}, err
		}
		_, _ = s.Commit(ctx) // as in SetQuota
		return showPrefixQuota(ctx, s, l, streams)
	}
	return Task[prefixquota.Limit, PrefixQuotas]{Name: "set-prefix-quota", Writes: true, Run: run}
}
