package health

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/health/lossalarm"
	"holdfast/internal/concern"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/local"
)

// source is another package that finds concerns of its own kinds. It has one of the two functions.
type source struct {
	kinds []concern.Kind
	read  func(h local.Home, name string, now time.Time) ([]concern.Concern, error) // from this machine's files, also without a network
	ask   func(context.Context, *vault.Session) ([]concern.Concern, error)          // after a Sync
}

// sources lists them all. Their concerns reach every outlet.
func sources() []source {
	return []source{
		{kinds: bucketview.GatewayKinds(), read: bucketview.GatewayConcerns},
		{kinds: []concern.Kind{lossalarm.TrusteeLoss}, read: lossalarm.OfTrustee},
		{kinds: []concern.Kind{lossalarm.LogSilent}, read: lossalarm.OfSilences},
		{kinds: []concern.Kind{lossalarm.SuddenLoss}, ask: lossalarm.OfBackups},
		{kinds: []concern.Kind{lossalarm.ForeignSnapshot}, ask: foreignSnapshots},
		{kinds: []concern.Kind{ObjectsExposed}, ask: exposedObjects},
		{kinds: []concern.Kind{LongPastOff}, ask: longPastOff},
		{kinds: []concern.Kind{longpast.TrusteeAlarm}, read: longpast.OfTrustee},
		{kinds: OffsiteKinds(), read: OfOffsite},
	}
}

// readSources reads the files of every profile: all of them share one record of what a route was told.
func (f *Facts) readSources(h local.Home, now time.Time) {
	names := Profiles(h, f.Vault)
	for _, name := range names {
		f.news = append(f.news, backuprun.GoneFolders(h, name)...)
		f.Asked = append(f.Asked, lossalarm.FolderGone)
	}
	for _, src := range sources() {
		if src.read == nil || len(names) == 0 {
			continue
		}
		var all []concern.Concern
		var failed error
		for _, name := range names {
			found, err := src.read(h, name, now)
			all, failed = append(all, found...), errors.Join(failed, err)
		}
		f.report(src, all, failed)
	}
}

func (f *Facts) askSources(ctx context.Context, s *vault.Session) {
	for _, src := range sources() {
		if src.ask != nil {
			found, err := src.ask(ctx, s)
			f.report(src, found, err)
		}
	}
	if Has(f.Reported, lossalarm.SuddenLoss) {
		f.findEmptied(ctx, s)
	}
	if b := f.Status.Buckets; b == nil || b.Err == nil && !b.Blind { // each of these is a concern of its own
		book, err := lossalarm.BookOf(b)
		f.news = append(f.news, book.News...)
		found := append(lossalarm.OfBuckets(book), lossalarm.OfDrops(book)...)
		f.report(source{kinds: []concern.Kind{lossalarm.BucketLoss, lossalarm.LocksDropped, lossalarm.PrefixGone}}, found, err)
	}
	f.askLongPast(ctx, s)
	idle, err := f.idleGateways(s)
	f.report(source{kinds: []concern.Kind{bucketview.GatewayIdle}}, idle, err)
	if seesLess(s) { // it must not end an alarm that the other profile has raised
		f.Asked = slices.DeleteFunc(f.Asked, func(kind concern.Kind) bool { return kind == lossalarm.SuddenLoss || kind == ObjectsExposed })
	}
}

// idleGateways needs the ledger, because a gateway that has stopped does not learn of its successor.
func (f *Facts) idleGateways(s *vault.Session) (all []concern.Concern, failed error) {
	for _, name := range Profiles(s.Replica.Home, f.Vault) {
		p, err := s.Replica.Home.Load(name)
		if failed = errors.Join(failed, err); err != nil || f.Status.Buckets.TakenFrom(p.Device.Public(), s.Replica.History) {
			continue
		}
		found, err := bucketview.IdleGateway(s.Replica.Home, name, s.Replica.Options.Now())
		all, failed = append(all, found...), errors.Join(failed, err)
	}
	return all, failed
}

// report takes in what a source has found. Members that have not answered may know of more in the ledger.
func (f *Facts) report(src source, found []concern.Concern, err error) {
	f.Reported = append(f.Reported, found...)
	if f.Note(PartReports, err); err == nil && (src.read != nil || f.Standing.Enough() == nil) {
		f.Asked = append(f.Asked, src.kinds...)
	}
}
