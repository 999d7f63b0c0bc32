package health

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/vault"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/replica/history"
)

// The concerns about the long past that the ledger shows.
const (
	LongPastOff     concern.Kind = "long_past_off"     // automatic expiry runs without it
	LongPastOverdue concern.Kind = "long_past_overdue" // a device has not held this month's first state
)

func longPastOff(_ context.Context, s *vault.Session) ([]concern.Concern, error) {
	t := s.Replica.Charter().Terms()
	if t.Expiry == (ledger.Expiry{}) || longpast.Of(s.Replica.Chain()).On() {
		return nil, nil
	}
	window := max(t.Retention, time.Duration(t.Expiry.After)*time.Second)
	subject := "what one key deletes unnoticed can be gone for good after " + prose.FormatSpan(window)
	next := remedy.Command{"vault", "change"}.WithIf(!s.Replica.Charter().Upgraded(), "--upgrade").With("--long-past", "--phrase-file", "KIT").Step()
	return []concern.Concern{note(LongPastOff, subject, next)}, nil
}

// askLongPast needs a device that reads, since no other can tell a new snapshot from the copy of an old one.
func (f *Facts) askLongPast(ctx context.Context, s *vault.Session) {
	if !s.Replica.Rights().CanRead() {
		return
	}
	survey := longpast.NewSurvey(s.Catalog)
	cover, err := survey.Cover(ctx)
	f.LongPast = cover
	f.Note(PartReports, err)
	backups, err := overdueBackups(ctx, s, survey)
	buckets, failure := f.overdueBuckets(ctx, survey)
	if len(buckets) > 0 && Has(f.Reported, bucketview.GatewayLongPast, longpast.TrusteeAlarm) {
		f.report(source{}, backups, err) // a gateway on this machine says more, and no alarm has ended
		return
	}
	f.report(source{kinds: []concern.Kind{LongPastOverdue}}, append(backups, buckets...), errors.Join(err, failure))
}

// overdueBackups returns one concern for each device.
func overdueBackups(ctx context.Context, s *vault.Session, survey *longpast.Survey) (all []concern.Concern, _ error) {
	devices := map[string]bool{}
	for _, of := range survey.Backups() {
		if late, err := survey.Overdue(ctx, of); err != nil {
			return nil, err
		} else if late {
			devices[s.Replica.History.DeviceName(of.Lane)] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(devices)) {
		all = append(all, warning(LongPastOverdue, name, "machine "+name+" has not held this month's first snapshot",
			remedy.Stepf("update holdfast on that machine, and back up again")))
	}
	return all, nil
}

// overdueBuckets passes over a writer's first month, in which the buckets may still be empty.
func (f *Facts) overdueBuckets(ctx context.Context, survey *longpast.Survey) ([]concern.Concern, error) {
	b := f.Status.Buckets
	if b == nil {
		return nil, nil
	}
	of := longpast.Source{Lane: b.Commit.Lane, ID: history.BucketSource()}
	if isNew, err := survey.IsNew(ctx, of); err != nil || isNew {
		return nil, err
	}
	if late, err := survey.Overdue(ctx, of); err != nil || !late {
		return nil, err
	}
	subject := "the gateway on " + b.Writer + " has not held this month's first state"
	return []concern.Concern{warning(LongPastOverdue, "/buckets", subject, remedy.Stepf("update holdfast on that machine, and restart the gateway"))}, nil
}
