//go:build slow

package bucketloss

import (
	"context"
	"time"

	"holdfast/bucket/tablestore"
)

// Step is one round of Run, without an audit.
func (t *Trustee) Step(ctx context.Context, s *tablestore.Store) error {
	_, err := t.judgeFollowed(ctx, s)
	t.save(ctx, time.Minute)
	return err
}

// Audit loads the table from the commits now.
func (t *Trustee) Audit(ctx context.Context, s *tablestore.Store) error {
	t.nextAudit = time.Time{}
	return t.audit(ctx, s)
}

// AuditEvery is the shortest time between two audits.
const AuditEvery = auditEvery

// PutInParts is for the benchmark.
var PutInParts = putInParts
