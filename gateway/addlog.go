package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
	"holdfast/bucket/table"
	"holdfast/bucket/tablestore"
	"holdfast/gateway/bucketvault"
	"holdfast/gateway/logbucket"
	"holdfast/gateway/s3"
	"holdfast/snapshot/dblog"
)

// This file holds how a database gets the bucket and the access key for its log.

const (
	// S3Listen is where the S3 door listens by default.
	S3Listen = "127.0.0.1:9000"

	// DefaultLogQuota suits a database that writes up to 3 GiB of log a day.
	DefaultLogQuota = 16 << 30
	leastLogQuota   = 1 << 30
	// logDays is the longest stay of a record in the bucket: each of its two expiries waits a day, and then for midnight.
	logDays = 4

	logKeyTime    = 30 * time.Second // that AddLog waits for another change of the access keys
	logCommitTime = time.Minute      // that it waits for a commit, which a running backup delays
)

// logRules keep the bucket small. Restores read its history, and not its present state.
const logRules = `<?xml version="1.0" encoding="UTF-8"?>
<LifecycleConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Rule><ID>holdfast-log</ID><Filter></Filter><Status>Enabled</Status>` +
	`<Expiration><Days>1</Days></Expiration>` +
	`<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>` +
	`<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>` +
	`</Rule></LifecycleConfiguration>`

// LogQuota returns a quota under which a database's daily log can grow to four times its present size.
func LogQuota(bytesADay int64) int64 { return max(leastLogQuota, 4*logDays*bytesADay) }

// LogRequest asks for the bucket and the access key of a database's log.
type LogRequest struct {
	Database string // also the name of the key
	Quota    int64  // 0 keeps the bucket's quota, and gives a bucket without one DefaultLogQuota
	Endpoint string // for the key file; empty for that of the gateway on this machine
	Reuse    bool   // an existing key with this name and only this right is returned, and is no ErrExists
}

// AddLog makes a database's bucket, or restores its settings, and adds a key that may only put objects there.
// Without a gateway on this machine it is the vault's writer meanwhile. It may be repeated after any error.
func AddLog(ctx context.Context, c Config, r LogRequest) (logbucket.KeyFile, error) {
	if err := dblog.CheckName(r.Database); err != nil {
		return logbucket.KeyFile{}, err
	}
	profile, err := c.Home.Load(c.Name)
	if err != nil {
		return logbucket.KeyFile{}, err
	}
	key, isStored, err := c.logKey(r)
	if err != nil {
		return logbucket.KeyFile{}, err
	}
	client, err := Connect(ctx, c)
	if err != nil {
		return logbucket.KeyFile{}, err
	}
	name := dblog.Bucket(r.Database)
	_, err = makeLogBucket().Do(ctx, client, Limiting{name, r.Quota}, Streams{})
	_ = client.Close(ctx) // the bucket is durable, and the gateway's start commits it
	if err != nil {
		return logbucket.KeyFile{}, err
	}
	if !isStored {
		locking, cancel := context.WithTimeout(ctx, logKeyTime)
		defer cancel()
		if err := accesskeys.Add(locking, c.Home.AccessKeyFile(c.Name), key); err != nil {
			return logbucket.KeyFile{}, err
		}
	}
	endpoint := cmp.Or(r.Endpoint, client.Door(S3Door), "http://"+S3Listen)
	return logbucket.KeyFile{Endpoint: endpoint, Bucket: name, AccessKey: key.ID, Secret: key.Secret, Vault: profile.Vault.String()}, nil
}

// logKey returns the key for a request. It comes first, so that a name in use leaves no bucket behind.
func (c Config) logKey(r LogRequest) (k accesskeys.Key, isStored bool, _ error) {
	k = accesskeys.Generate(r.Database)
	k.Rights = []accesskeys.Right{{Actions: accesskeys.Write, Bucket: dblog.Bucket(r.Database)}}
	k.NoDerivedLocks = true
	set, err := accesskeys.Load(c.Home.AccessKeyFile(c.Name))
	if err != nil {
		return k, false, err
	}
	stored, err := set.Find(r.Database)
	if errors.Is(err, accesskeys.ErrNotFound) {
		return k, false, nil
	}
	book, err := accesskeys.LoadBook(c.BookFile())
	if err != nil {
		return k, false, err
	}
	onlyWrites := slices.Equal(stored.Rights, k.Rights) && !stored.CreateBuckets
	if r.Reuse && onlyWrites && !book.HasRemoved(*stored) {
		return *stored, true, nil
	}
	return k, false, fmt.Errorf("the access key's name %s is %w", r.Database, accesskeys.ErrExists)
}

// makeLogBucket gives a bucket, which it makes if needed, the settings of a log. The Limit is as LogRequest.Quota.
func makeLogBucket() Task[Limiting, struct{}] {
	run := func(ctx context.Context, s *bucketvault.Store, l Limiting, _ Streams) (struct{}, error) {
		if err := s.Update(ctx, func(tx table.Tx) error { return configureLog(tx, l.Bucket) }); err != nil {
			return struct{}{}, err
		}
		present, err := table.QuotaOf(tablestore.Paged(ctx, s), bucket.Prefix(l.Bucket))
		if err != nil {
			return struct{}{}, err
		}
		if present == nil || l.Limit > 0 {
			if err := s.SetQuota(ctx, bucket.Prefix(l.Bucket), cmp.Or(l.Limit, DefaultLogQuota)); err != nil {
				return struct{}{}, err
			}
		}
		ctx, cancel := context.WithTimeout(ctx, logCommitTime)
		defer cancel()
		_, _ = s.Commit(ctx) // status names the buckets of the newest commit. The store reports a failure, and repeats it.
		return struct{}{}, nil
	}
	return Task[Limiting, struct{}]{Name: "make-log-bucket", Writes: true, Run: run}
}

func configureLog(tx table.Tx, name string) error {
	e, err := bucket.Edit(tx, name)
	if errors.Is(err, bucket.ErrNoBucket) {
		e, err = s3.CreateBucket(tx, name, bucket.Settings{})
	}
	if err != nil {
		return err
	}
	e.SetDocument(bucket.Lifecycle, []byte(logRules))
	settings := e.Settings
	settings.Versioning = bucket.Versioned
	return e.Configure(settings)
}
