package requeststest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/vault/replica/history"
	"holdfast/vault/replica/releases"
)

// ArchiveSeat is a StoreSeat that is also a ledgerrpc.Archive.
type ArchiveSeat struct{ StoreSeat }

func (s ArchiveSeat) CasesSince(_ context.Context, vault, after ident.CID, since int64) ([][]byte, error) {
	return s.Store.Cases(vault, after, since)
}

func (s ArchiveSeat) FinishedSummary(_ context.Context, vault ident.CID, before time.Time) (ledger.FinishedSummary, error) {
	return s.Store.FinishedSummary(vault, before)
}

func (s ArchiveSeat) Finished(_ context.Context, vault ident.CID, before time.Time, from int64) (ledger.FinishedList, int64, error) {
	return s.Store.Finished(vault, before, from)
}

// Job is a chamber of four members in which the device backs up and lets snapshots expire.
type Job struct {
	*Chamber
	Links    []history.Link // of the device's lane
	Segments map[ident.CID][]ident.CID
	Live     []ident.CID // oldest first
}

// NewJob has automatic expiry after a time, and no guardians.
func NewJob(t *testing.T, after time.Duration) *Job {
	t.Helper()
	j := &Job{Segments: map[ident.CID][]ident.CID{}, Chamber: NewChamberOf(t, 4, 0, func(c *ledger.Charter) {
		c.Retention, c.Expiry = 0, ledger.Expiry{After: int64(after / time.Second), Newer: 1}
	})}
	var err error
	j.Council.Chain, err = ledger.NewChain(j.Vault.Signed)
	j.Must(err)
	for i, m := range j.Vault.Members {
		j.Seats[m.Node.Public()] = ArchiveSeat{StoreSeat{j.Stores[i]}}
	}
	return j
}

// Backup adds a snapshot with one segment, and then lets time pass.
func (j *Job) Backup(wait time.Duration) {
	j.T.Helper()
	step, segments := j.Draft(fmt.Sprint("backup ", len(j.Links)), 1)
	id := j.Run(j.Lane, step)
	j.Links = append(j.Links, history.Link{CID: id, Entry: step.Entry})
	j.Segments[id], j.Live, j.Now = segments, append(j.Live, id), j.Now.Add(wait)
}

// Expire has the oldest snapshots released by a key's request, and returns that.
func (j *Job) Expire(key ident.PrivateKey, count int) ident.CID {
	j.T.Helper()
	targets := slices.Clone(j.Live[:count])
	j.Live = j.Live[count:]
	var segments []ident.CID
	for _, id := range targets {
		segments = append(segments, j.Segments[id]...)
	}
	r := j.Vault.DraftRequest(ledger.RequestExpiry, targets...)
	r.Clock = ledger.Millis(j.Now)
	request, err := ledger.SignRequest(key, r)
	j.Must(err)
	release := j.Vault.Release(request.CID(), segments...)
	var consents []ident.Signed
	for _, s := range j.Stores {
		j.Must(s.Request(j.Vault.ID(), request, ident.Signed{}))
		consent, err := s.Consent(j.Vault.ID(), ident.PublicKey{}, release)
		j.Must(err)
		consents = append(consents, consent)
	}
	cert, _, err := ledger.NewReleaseCertificate(release, consents[:3], j.Vault.Charter)
	j.Must(err)
	for _, s := range j.Stores {
		j.Must(s.Release(j.Vault.ID(), cert))
	}
	return request.CID()
}

// Lanes returns what the device knows of the ledger.
func (j *Job) Lanes() releases.Lanes { return releases.Lanes{j.Lane.Key.Public(): j.Links} }

// Sync returns the releases as a command learns them that keeps its cache in dir.
func (j *Job) Sync(dir string) *releases.Set {
	j.T.Helper()
	ctx, r := j.T.Context(), releases.New(dir)
	r.Load(j.Charters())
	_, err := releases.Learn(ctx, j.Council, r, releases.Ask(ctx, j.Council, r)(), j.Charters())
	j.Must(err)
	r.Finish(ctx, j.Council, j.Lanes(), j.Charters())
	r.Save()
	return r
}
