//go:build slow

package offsite_test

import (
	"bytes"
	"context"
	"encoding/pem"
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"holdfast/internal/dev/effort"
	"holdfast/internal/dev/race"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/layout"
	"holdfast/offsite/remote"
	"holdfast/offsite/remote/remotetest"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/vault/clienttest"
)

// This file holds the one suite of behaviour for all providers: a copy is added, made, verified, checked and recovered.

var serverKey = remote.Credentials{AccessKey: "test-key", SecretKey: "secret-of-the-test"}

type opener = func(remote.Address, remote.Credentials, remote.Options) (remote.Conn, error)

// customer is a vault with backups, and with a copy in a folder that shows what every copy must have.
type customer struct {
	*clienttest.Merchant
	config       offsite.Config
	source, disk string
}

func newCustomer(t *testing.T) *customer {
	effort.Slow(t)
	race.Skip(t, race.Sequential)
	c := &customer{Merchant: clienttest.CreateVault(t, clienttest.NewNetwork(t, 4, 4)), source: t.TempDir(), disk: t.TempDir()}
	name, err := c.Home.Find("")
	must(t, err)
	c.config = offsite.Config{Home: c.Home, Options: c.Options()}
	c.config.Profile, err = c.Home.Load(name)
	must(t, err)
	c.backup(t, 400_000)
	c.backup(t, 1000)
	return c
}

func (c *customer) backup(t *testing.T, size int) {
	clienttest.WriteRandom(t, filepath.Join(c.source, "file"), size)
	c.Backup(c.source)
}

// account is a customer's place at one provider.
type account struct {
	*customer
	t       *testing.T
	config  offsite.Config
	address remote.Address
	key     remote.Credentials
	id      string
	warning string // is a part of the only one that a recovery may give; empty for none
}

func (c *customer) at(t *testing.T, address string, open opener) *account {
	a := &account{customer: c, t: t, config: c.config, key: serverKey}
	var err error
	a.config.Connect = open
	a.address, err = remote.ParseAddress(address)
	must(t, err)
	return a
}

// atServer returns an account at a new server, which has no front yet.
func (c *customer) atServer(t *testing.T) (*account, *remotetest.Server) {
	s := remotetest.NewServer(t, remotetest.NewMemory(time.Now), httptest.NewServer)
	return c.at(t, remotetest.Quirk{}.Address(), s.Open), s
}

func (a *account) open() remote.Conn {
	conn, err := a.config.Connect(a.address, a.key, remote.Options{Now: time.Now})
	must(a.t, err)
	a.t.Cleanup(func() { conn.Close() })
	return conn
}

func (a *account) try() (*offsite.Trial, error) {
	return offsite.Try(a.t.Context(), a.config, offsite.Addition{Address: a.address, Key: a.key})
}

func (a *account) add(locks bool) {
	a.t.Helper()
	trial, err := a.try()
	if must(a.t, err); trial.Record.Locked != locks || !trial.MayDelete {
		a.t.Fatalf("%+v", trial)
	}
	must(a.t, trial.Accept(a.t.Context()))
	a.id = trial.Record.ID
	a.t.Cleanup(func() { must(a.t, offsite.Remove(context.Background(), a.config, a.id)) })
}

func (a *account) run(depth offsite.Depth) (offsite.Result, error) {
	return offsite.Run(a.t.Context(), a.config, a.id, offsite.RunOptions{Depth: depth})
}

func (a *account) runsCalmly(depth offsite.Depth) offsite.Result {
	a.t.Helper()
	r, err := a.run(depth)
	if must(a.t, err); len(r.Troubles(time.Now())) > 0 || !r.IsComplete() {
		a.t.Fatalf("%+v", r)
	}
	return r
}

func (a *account) check(locks bool) ([]offsite.Report, error) {
	return offsite.Check(a.t.Context(), a.open(), offsite.CheckOptions{Now: time.Now(), Depth: offsite.Wholly, NoLocks: !locks})
}

func (a *account) checksCalmly(locks bool) {
	a.t.Helper()
	reports, err := a.check(locks)
	must(a.t, err)
	if r := reports[0]; r.Snapshots < 2 || r.Sampled == 0 || r.Missing+r.Damaged+r.Foreign > 0 || locks != (r.Unlocked == 0) {
		a.t.Fatalf("%+v", r)
	}
}

// recover downloads everything into a new folder.
func (a *account) recover() (*download.Copy, error) {
	warn := func(format string, args ...any) {
		if a.warning == "" || !strings.Contains(format, a.warning) {
			a.t.Errorf(format, args...)
		}
	}
	c, ctx, err := download.Open(a.t.Context(), download.Config{Store: a.open(), Dir: a.t.TempDir(), Key: offline.Config{Entropy: a.Kit.Entropy}, Warn: warn})
	if err != nil {
		return nil, err
	}
	a.t.Cleanup(c.Close)
	return c, c.Fetch(ctx, c.Segments())
}

// recoversCalmly wants each shard and each entry of the copy in the folder back, byte for byte.
func (a *account) recoversCalmly() {
	a.t.Helper()
	c, err := a.recover()
	must(a.t, err)
	if _, ignored := c.Total(); ignored.Markers+ignored.Overwrites+c.Unusable+c.Unnamed > 0 {
		a.t.Fatalf("%+v, %d unusable, %d unnamed", ignored, c.Unusable, c.Unnamed)
	}
	compared := 0
	must(a.t, fs.WalkDir(os.DirFS(a.disk), ".", func(name string, _ fs.DirEntry, err error) error {
		if _, o, ok := layout.Parse(name); ok && !o.Spare && (o.Kind == layout.Shard || o.Kind == layout.Entry) {
			want, _ := os.ReadFile(filepath.Join(a.disk, name))
			if got, err := os.ReadFile(filepath.Join(c.Dir, name)); err != nil || !bytes.Equal(got, want) {
				a.t.Errorf("%s did not come back: %v", name, err)
			}
			compared++
		}
		return err
	}))
	if compared == 0 {
		a.t.Error("nothing was compared")
	}
}

// copyToDisk makes the copy with which recoveries are compared.
func (c *customer) copyToDisk(t *testing.T) {
	disk := c.at(t, c.disk, remote.Open)
	disk.key = remote.Credentials{}
	trial, err := disk.try()
	must(t, err)
	must(t, trial.Accept(t.Context()))
	disk.id = trial.Record.ID
	disk.runsCalmly(offsite.Weekly)
}

// behaves is the suite. It follows copyToDisk.
func (a *account) behaves(locks bool) {
	a.add(locks)
	a.runsCalmly(offsite.Weekly)
	if again := a.runsCalmly(offsite.Wholly); again.Sent > 0 || again.Sampled == 0 {
		a.t.Errorf("the verification: %+v", again.Tally)
	}
	a.checksCalmly(locks)
	a.recoversCalmly()
}

func TestCopyWorksInSpiteOfEachQuirk(t *testing.T) {
	t.Parallel()
	c := newCustomer(t)
	c.copyToDisk(t)
	for i, q := range remotetest.Quirks(nil) {
		t.Run(q.Provider, func(t *testing.T) {
			_, s := c.atServer(t)
			s.NoLocks = !q.Locks
			s.SetFront(remotetest.Quirks(s.Clock)[i].Front)
			c.at(t, q.Address(), s.Open).behaves(q.Locks)
		})
	}
}

func TestHundredRequestsASecondAndAMinutesOutage(t *testing.T) {
	t.Parallel()
	c := newCustomer(t)
	for range 20 {
		c.backup(t, 100)
	}
	c.copyToDisk(t)
	a, s := c.atServer(t)
	a.add(true)
	var throttled, told atomic.Int64
	a.config.Options.Warn = func(string) { told.Add(1) }
	tooMany := func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		throttled.Add(1)
		remotetest.Refuse(w, http.StatusTooManyRequests, "TooManyRequests", "")
	}
	for _, step := range []struct {
		outage remotetest.Front
		do     func()
	}{
		{remotetest.LoseAnswer, func() { a.runsCalmly(offsite.Weekly) }},
		{remotetest.Refusal(http.StatusServiceUnavailable, "ServiceUnavailable", ""), func() { a.runsCalmly(offsite.Wholly) }},
		{remotetest.WebPage(http.StatusBadGateway), func() { a.checksCalmly(true) }},
		{remotetest.LoseAnswer, a.recoversCalmly},
	} {
		begun := s.Clock.Elapsed()
		s.SetFront(remotetest.Chain(remotetest.When(remotetest.During(time.Minute, 50, s.Clock), step.outage), remotetest.When(remotetest.Beyond(100, s.Clock), tooMany)))
		if step.do(); s.Clock.Elapsed()-begun < time.Minute {
			t.Error("the step has not met the outage")
		}
	}
	if throttled.Load() == 0 || told.Load() == 0 {
		t.Errorf("throttled %d times, and said %d times that it waits", throttled.Load(), told.Load())
	}
}

// The invariant: a read that the provider does not serve is an error with its own name, and neither damage nor success.
func TestUnservedReadsAreNoDamage(t *testing.T) {
	t.Parallel()
	a, s := newCustomer(t).atServer(t)
	a.add(true)
	a.runsCalmly(offsite.Weekly)
	readsShard := func(r *http.Request) bool {
		return remotetest.IsDownload(r) && strings.Contains(r.URL.Path, "/shards/")
	}
	for _, c := range []struct {
		front remotetest.Front
		want  error
	}{
		{remotetest.Refusal(http.StatusTooManyRequests, "TooManyRequests", ""), remote.ErrAway},
		{remotetest.WebPage(http.StatusNotFound), remote.ErrAway},
		{remotetest.Refusal(http.StatusForbidden, "AccessDenied", "download bandwidth or transaction (Class B) cap exceeded"), remote.ErrCapped},
		{remotetest.Refusal(http.StatusForbidden, "InvalidObjectState", ""), remote.ErrArchived},
		{remotetest.Refusal(http.StatusBadRequest, "Unheard", ""), remote.ErrAnswer},
	} {
		s.SetFront(remotetest.When(readsShard, c.front))
		r, unverified := a.run(offsite.Samples)
		_, unchecked := a.check(true)
		_, unrecovered := a.recover()
		named := errors.Is(unverified, c.want) && errors.Is(unchecked, c.want) && errors.Is(unrecovered, c.want)
		if !named || r.Harm != (destination.Harm{}) || r.Sent > 0 || r.Failure.Cause == destination.Refused {
			t.Errorf("%v: %v; %v; %v; %+v", c.want, unverified, unchecked, unrecovered, r)
		}
	}
}

func TestCapOnDownloadsStopsNoUpload(t *testing.T) {
	t.Parallel()
	a, s := newCustomer(t).atServer(t)
	a.add(true)
	a.runsCalmly(offsite.Weekly)
	a.backup(t, 1000)
	s.SetFront(remotetest.When(remotetest.IsDownload, remotetest.Refusal(http.StatusForbidden, "download_cap_exceeded", "")))
	if r, err := a.run(offsite.Weekly); !errors.Is(err, remote.ErrCapped) || r.Sent == 0 {
		t.Errorf("%v, %+v", err, r.Tally)
	}
	if s.SetFront(nil); a.runsCalmly(offsite.Samples).Sent > 0 {
		t.Error("the run under the cap has not sent everything")
	}
}

func TestPrivateAuthorityIsKept(t *testing.T) {
	t.Parallel()
	s := remotetest.NewServer(t, remotetest.NewMemory(time.Now), httptest.NewTLSServer)
	a := newCustomer(t).at(t, s.HTTP().URL+"/"+remotetest.Bucket, s.Open)
	if _, err := a.try(); !errors.Is(err, remote.ErrCertificate) {
		t.Fatalf("without the authority: %v", err)
	}
	own := remote.Authority(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.HTTP().Certificate().Raw}))
	a.key.Authority = remote.Authority(strings.Repeat(string(own), 50)) // as large as a system's bundle
	a.add(true)
	a.runsCalmly(offsite.Weekly)
	a.key = remote.Credentials{AccessKey: "new-key", SecretKey: "new-secret"}
	trial, err := a.try()
	must(t, err)
	must(t, trial.Accept(t.Context()))
	if kept := offsite.KeptKey(a.Home, a.address); kept.Authority != own || kept.AccessKey != a.key.AccessKey {
		t.Errorf("the key %s is kept with %d bytes of certificates", kept.AccessKey, len(kept.Authority))
	}
}

func TestUnreadableObjectsAreSetAsideAndReplaced(t *testing.T) {
	t.Parallel()
	c := newCustomer(t)
	c.copyToDisk(t)
	a, s := c.atServer(t)
	a.add(true)
	a.runsCalmly(offsite.Weekly)
	var shard, entry remote.Version
	for v := range s.List(t.Context(), "") {
		switch _, o, _ := layout.Parse(strings.TrimPrefix(v.Name, "shop/")); {
		case o.Kind == layout.Entry && !o.Spare:
			entry = v
		case v.Size > shard.Size:
			shard = v
		}
	}
	reads := func(v remote.Version) func(*http.Request) bool {
		return func(r *http.Request) bool { return remotetest.IsDownload(r) && r.URL.Query().Get("versionId") == v.ID }
	}
	s.SetFront(remotetest.Chain(remotetest.When(reads(shard), remotetest.BadRange(50_000, 90_000)),
		remotetest.When(reads(entry), remotetest.Refusal(http.StatusServiceUnavailable, "ServiceUnavailable", ""))))
	a.warning = "is set aside"
	a.recoversCalmly()
	if r, err := a.run(offsite.Wholly); err != nil || r.Sent != 2 || r.Harm != (destination.Harm{Damaged: 2}) {
		t.Fatalf("%v, %+v", err, r)
	}
	a.runsCalmly(offsite.Samples)
}
