package gateway

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/table"
	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/vault/buckets/bucketview"
)

// This file holds the rule for uploads in parts that their clients have left unfinished.

const (
	// An upload that has got no part for these times is named by status, or ended with Config.EndsUploads.
	uploadNamedAfter = 7 * 24 * time.Hour
	uploadEndedAfter = 24 * time.Hour

	uploadsPerView = 16 // each may have 10,000 parts
)

// abandoned is an unfinished upload with the size of its parts.
type abandoned struct {
	*bucket.Upload
	bucket string
	bytes  int64
}

// tendUploads ends the abandoned uploads or reports them. A table that cannot be read leaves the report as it is.
func (g *Gateway) tendUploads(ctx context.Context, s table.Store, now time.Time) error {
	if g.cfg.EndsUploads {
		if err := endUploads(ctx, s, now.Add(-uploadEndedAfter)); err != nil {
			return fmt.Errorf("end the abandoned uploads: %w", err)
		}
	}
	if all, err := uploadConcerns(ctx, s, now.Add(-uploadNamedAfter)); err == nil {
		g.report(bucketview.GatewayUploads, all...)
	}
	return nil
}

// endUploads judges each upload again in the transaction that aborts it, since a part may have come meanwhile.
func endUploads(ctx context.Context, s table.Store, cutoff time.Time) error {
	ctx = table.WithAuthor(table.MakingRoom(ctx), table.Author{ID: table.ByLifecycle})
	return eachAbandoned(ctx, s, cutoff, func(seen abandoned) error {
		err := bucket.Update(ctx, s, seen.bucket, func(e *bucket.Editor) error {
			u, err := e.Upload(seen.Key, seen.ID)
			if err != nil {
				return err
			}
			if _, idle, err := idleSince(e.Bucket, u, cutoff); !idle {
				return err
			}
			return e.Abort(u)
		})
		if errors.Is(err, bucket.ErrNoUpload) || errors.Is(err, bucket.ErrNoBucket) {
			return nil
		}
		return err
	})
}

// uploadConcerns returns one note for all buckets, or none.
func uploadConcerns(ctx context.Context, s table.Store, cutoff time.Time) ([]concern.Concern, error) {
	var buckets []string
	var count int
	var size int64
	err := eachAbandoned(ctx, s, cutoff, func(u abandoned) error {
		if count == 0 || buckets[len(buckets)-1] != u.bucket {
			buckets = append(buckets, u.bucket)
		}
		count, size = count+1, size+u.bytes
		return nil
	})
	if err != nil || count == 0 {
		return nil, err
	}
	return []concern.Concern{{
		Kind: bucketview.GatewayUploads, Severity: concern.Note,
		Subject: fmt.Sprintf("%s with %s in %s, idle for over a week", prose.Plural(count, "unfinished upload"), prose.FormatSize(size), prose.Some(buckets)),
		Next:    "abort them with an S3 client, or set the lifecycle rule AbortIncompleteMultipartUpload",
	}}, nil
}

// eachAbandoned calls f, outside any view, for each upload that has got nothing since a time. It goes bucket by bucket.
func eachAbandoned(ctx context.Context, s table.Store, cutoff time.Time, f func(abandoned) error) error {
	names, err := bucketNames(ctx, s)
	if err != nil {
		return err
	}
	for _, name := range names {
		for page := (bucket.Page[*bucket.Upload]{Truncated: true, Next: bucket.Query{Max: uploadsPerView}}); page.Truncated; {
			var found []abandoned
			err := bucket.View(ctx, s, name, func(b *bucket.Bucket) (err error) {
				if page, err = b.Uploads(page.Next); err == nil {
					found, err = abandonedAmong(b, page.Items, cutoff)
				}
				return err
			})
			if errors.Is(err, bucket.ErrNoBucket) {
				break
			}
			for i := 0; err == nil && i < len(found); i++ {
				err = f(found[i])
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func bucketNames(ctx context.Context, s table.Store) (names []string, err error) {
	err = s.View(ctx, func(v table.View) error {
		for b, err := range bucket.All(v, "") {
			if err != nil {
				return err
			}
			names = append(names, b.Name)
		}
		return nil
	})
	return names, err
}

func abandonedAmong(b *bucket.Bucket, uploads []*bucket.Upload, cutoff time.Time) (found []abandoned, _ error) {
	for _, u := range uploads {
		size, idle, err := idleSince(b, u, cutoff)
		if err != nil {
			return nil, err
		}
		if idle {
			found = append(found, abandoned{u, b.Name, size})
		}
	}
	return found, nil
}

// idleSince reports whether an upload has neither begun nor got a part after a time, and then the size of its parts.
func idleSince(b *bucket.Bucket, u *bucket.Upload, cutoff time.Time) (size int64, idle bool, _ error) {
	if u.Began.After(cutoff) {
		return 0, false, nil
	}
	for p, err := range b.Parts(u.ID, 0) {
		if err != nil || p.Modified.After(cutoff) {
			return 0, false, err
		}
		size += p.Size
	}
	return size, true, nil
}
