package servecmd

import (
	"context"
	"errors"
	"time"

	"holdfast/bucket"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/s3key"
)

// lookTime is how long a revocation, which is in force by then, waits for the buckets.
const lookTime = 5 * time.Second

// warnUnmatched warns of revocations that are probably mistyped. What cannot be read gives no warning.
func warnUnmatched(ctx context.Context, a *cli.App, parent string, targets []string) {
	set, err := loadKeys(a)
	if err != nil {
		return
	}
	k, err := set.Find(parent)
	if err != nil {
		return
	}
	var places []gateway.Measuring
	for _, target := range targets {
		_, l, notID := s3key.Parse(target)
		if notID != nil {
			l.Bucket, l.Prefix, _ = s3key.Split(target) // the revocation has checked it
		}
		switch {
		case notID == nil && !a.Clock().Before(l.End):
			a.Warn("this matches no working key: %s ended at %s", target, typed.FormatTime(l.End))
		case !k.Reaches(l.Bucket, l.Prefix):
			a.Warn("this matches no working key: %s has no rights in %q; see %v", k.Name, l.Bucket+"/"+l.Prefix, remedy.Command{"s3", "key", "list"})
		default:
			places = append(places, gateway.Measuring{Bucket: l.Bucket, Prefix: l.Prefix})
		}
	}
	if len(places) > 0 {
		warnOfEmpty(ctx, a, places)
	}
}

func warnOfEmpty(ctx context.Context, a *cli.App, places []gateway.Measuring) {
	ctx, cancel := context.WithTimeout(ctx, lookTime)
	defer cancel()
	_ = gateways.With(ctx, a, false, func(c *gateway.Client) error {
		for _, p := range places {
			switch has, err := gateway.HasObjects().Do(ctx, c, p, gateway.Streams{}); {
			case errors.Is(err, bucket.ErrNoBucket):
				a.Warn("this matches no working key: there is no bucket %s; see %v", p.Bucket, remedy.Command{"bucket", "list"})
			case err != nil:
				return err
			case !has:
				a.Warn("%q has no objects, so check its spelling; see %v", p.Bucket+"/"+p.Prefix, remedy.Command{"bucket", "du", p.Bucket})
			}
		}
		return nil
	})
}
