package gateway

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/gateway/s3"
	"holdfast/internal/system/shell"
)

// S3Door is the name of the door that speaks S3.
const S3Door = "s3"

// S3 says how the S3 protocol is served.
type S3 struct {
	Keys      func() *accesskeys.Set // nil follows the profile's file of access keys
	Anonymous bool                   // requests without a key may read what ACLs and policies grant to everyone
	Finished  func(s3.Record)        // is called after each request, concurrently; may be nil
}

// S3 returns the door for S3 clients. It fails if the file of access keys is invalid.
func (g *Gateway) S3(at *Listener, c S3) (Door, error) {
	if c.Keys == nil {
		w, err := accesskeys.Watch(g.cfg.Home.AccessKeyFile(g.cfg.Name), func(err error) { g.warn("%v", err) })
		if err != nil {
			return Door{}, err
		}
		c.Keys = w.Current
	}
	g.accessKeys = c.Keys
	working := g.revoked.Guard(c.Keys, func(k accesskeys.Key) {
		g.warn("the access key %s was removed, so it is refused; use another secret, or allow it again: %s", k.Name, addCommand(k))
	})
	if c.Anonymous {
		g.public = newACLSearch()
	}
	failures := &throttle{warn: g.cfg.Options.Warn}
	fullPrefixes := &throttle{warn: g.cfg.Options.Warn}
	advice := &hints{warn: g.cfg.Options.Warn, anonymous: c.Anonymous, allowACLs: g.cfg.allowACLs}
	config := s3.Config{
		Keys: working, Domains: append(slices.Clone(at.Domains), "localhost"), External: at.External, Anonymous: c.Anonymous, Now: g.cfg.Options.Now,
		IgnoreACLs:      g.cfg.OnReadDevice() && !c.Anonymous,
		SpoolDir:        g.spoolDir(),
		ComplianceLimit: func() time.Duration { return time.Duration(g.strict.Load()) },
		Finished: func(r s3.Record) {
			g.meters.count(r)
			g.noteLoss(r.Err)
			advice.explain(r)
			if c.Anonymous {
				g.public.Observe(r)
			}
			if r.PrefixFull {
				fullPrefixes.tell(fmt.Sprintf("an upload did not fit the quota of %q", r.Bucket+"/"+bucket.TopPrefix(r.Key)))
			} else if r.Code == s3.QuotaExceeded {
				g.refusals.note(r.Bucket, g.now())
			}
			if r.Err != nil && !errors.Is(r.Err, context.Canceled) && !errors.Is(r.Err, table.ErrUnavailable) && r.Status >= http.StatusInternalServerError {
				failures.tell(fmt.Sprintf("request %s (%s) failed: %v", r.ID, r.Operation, r.Err))
			}
			if c.Finished != nil {
				c.Finished(r)
			}
		},
	}
	return at.Door(S3Door, func(s table.Store) (http.Handler, func(context.Context)) {
		config := config
		config.Store = s
		return g.lookFirst(s, g.withHealth(config, s3.New(config))), nil
	}), nil
}

// addCommand returns the command that adds a key with the rights that it has.
func addCommand(k accesskeys.Key) string {
	command := "holdfast s3 key add " + shell.Quote(k.Name) + " --id " + k.ID + " --secret-file FILE"
	for _, r := range k.Rights {
		command += " --allow " + shell.Quote(r.String())
	}
	if len(k.Rights) == 0 && !k.CreateBuckets { // without the flag, the key would get all rights
		command += " --allow RIGHT"
	}
	if k.CreateBuckets {
		command += " --create-buckets"
	}
	if k.NoDerivedLocks {
		command += " --no-derived-locks"
	}
	return command
}
