package setup

import (
	"context"
	"errors"
	"slices"
	"time"

	"holdfast/app/logsetup"
	"holdfast/bucket/tablestore"
	"holdfast/erasure"
	"holdfast/gateway"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/recovery/dbrestore"
	"holdfast/recovery/resume"
	"holdfast/snapshot/dblog"
	"holdfast/vault"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/jobs"
)

// LogSite is what the vault and its gateway offer to a log.
type LogSite struct {
	logsetup.Site
	Endpoint  string // of the gateway that runs on this machine; empty if there is none
	TakesOver bool   // the vault's gateway was on a machine that is gone

	elsewhere string   // why only another machine can make the bucket
	vault     string   // its ID; empty while it is not open
	foreign   []string // the names of other machines' databases
}

// siteFor adds the commands that make a log's bucket on another machine, whose own databases may have the usual names.
func (p *Plan) siteFor(l *Log, s LogSite) logsetup.Site {
	if s.elsewhere == "" {
		return s.Site
	}
	name := NameAfter(string(l.Facts.Product)+"-"+p.Host, func(name string) bool { return p.isNameOfOtherJob(name, l.Job) })
	s.NoGateway = &logsetup.Refusal{
		Why:   s.elsewhere,
		Next:  "Run the first command on the machine of the vault's gateway, bring its file here, and run the second:",
		Lines: []string{remedy.Command{"s3", "key", "add", name, "--for-log"}.String() + " >log-key.toml", p.SetupAgain("--log-key-file", "log-key.toml")},
	}
	return s.Site
}

// PlannedLogSite returns the site of a vault that is not open yet. Its room is the most that it can turn out to have.
func (p *Plan) PlannedLogSite(past longpast.Rule) LogSite {
	s := LogSite{Site: p.siteOnDisks()}
	s.States = past.Monthly + past.Yearly
	if p.Span(Expiry) > 0 || p.Start != StartNew {
		s.History = max(p.Span(Expiry), p.Span(Retention), time.Second)
	}
	if p.Start != StartNew {
		return s
	}
	s.Code, _ = erasure.ForOperators(len(p.Chosen)) // a store has no operators yet, and gets the smallest code
	s.HasRoom = true
	for _, op := range p.Chosen {
		s.Room += op.Space
	}
	for _, folder := range s.Store {
		s.Room += min(diskspace.Free(logsetup.NearestExisting(folder)), mostSpace)
	}
	return s
}

func (p *Plan) siteOnDisks() (s logsetup.Site) {
	for _, f := range p.Own.Folders {
		s.Store = append(s.Store, f.Path)
	}
	book := jobs.OpenBook(p.Home.Dir)
	for _, j := range p.JobsOfVault() {
		state, _ := book.State(j.Name, p.Now())
		mayUnmount := j.Text(jobs.Unmount) != "" && state.Started.IsZero() // after a run, the book knows
		if unmounts := mayUnmount || len(state.Unmounted) > 0; unmounts && p.OnStore() {
			s.UnmountedBy = j.Name
		}
	}
	return s
}

// LogSite asks the vault's nodes, and looks for its gateway. It changes nothing.
func (r Run) LogSite(ctx context.Context) (LogSite, error) {
	config, err := r.ForLogs.Gateway()
	if err != nil {
		return LogSite{}, err
	}
	v, err := vault.Open(ctx, config.Home, config.Name, config.Options)
	if err != nil {
		return LogSite{}, err
	}
	defer v.Close()
	if _, err := v.Replica.Sync(ctx); err != nil {
		return LogSite{}, err
	}
	status, err := v.Inspector.Status(ctx, 0)
	if err != nil {
		return LogSite{}, err
	}
	charter := v.Replica.Charter()
	past, _ := longpast.Stated(charter)
	s := LogSite{Site: r.siteOnDisks(), vault: v.Replica.Vault().String()}
	s.Code, s.States = charter.Coded(), past.Monthly+past.Yearly
	s.Churns = charter.Retention == 0 && charter.Expiry.Newer == 1 // see CreateOptions
	if charter.Expiry.After > 0 {
		s.History = time.Duration(max(charter.Expiry.After, charter.Retention)) * time.Second
	}
	s.Room, s.HasRoom = s.WithRedundancy(status.Capacity.Bytes), status.Capacity.Known

	buckets := status.Buckets
	switch {
	case !v.Replica.Rights().CanWriteBuckets(), r.LastingRights() == ledger.Append:
		s.elsewhere = "this machine may only add backups, so it cannot make the log's bucket"
	case buckets == nil, buckets.Commit.Lane == v.Replica.Device():
		r.findGateway(ctx, &s)
	case r.isGone(buckets.Commit.Lane) && r.Words != nil:
		s.TakesOver = true
	case r.isLost(buckets.Commit.Lane):
		s.NoGateway = &logsetup.Refusal{
			Why: "the vault's gateway was on the machine " + visible.Name(buckets.Writer), Next: "If that is gone for good, let this one take its place:",
			Lines: []string{r.SetupAgain("--continuous", "--take-over", "--phrase-file", "KIT")},
		}
	default:
		s.elsewhere = "the vault's gateway is on the machine " + visible.Name(buckets.Writer)
	}
	if buckets != nil && s.elsewhere == "" {
		s.foreign, err = r.foreignDatabases(ctx, v, config)
	}
	return s, err
}

// findGateway refuses to replace a gateway that the owner has set up, since its flags would be lost.
func (r Run) findGateway(ctx context.Context, s *LogSite) {
	running, runs := gateway.Running(ctx, r.Home, r.Name)
	s.Endpoint = running.Doors[gateway.S3Door]
	switch {
	case s.Endpoint != "":
	case runs:
		s.NoGateway = &logsetup.Refusal{Why: "the gateway on this machine does not serve S3", Next: "Let it serve both, with its other flags, and run setup again:",
			Lines: []string{remedy.Command{"s3", "service", "install", "--ipfs-listen", "ADDRESS"}.String()}}
	case r.ForLogs.HasGatewayService(ctx):
		s.NoGateway = &logsetup.Refusal{Why: "the gateway's service on this machine does not run", Next: "Start it, with the flags that it had, and run setup again:",
			Lines: []string{remedy.Command{"s3", "service", "install"}.String()}}
	}
}

func (p *Plan) isLost(device ident.PublicKey) bool {
	record, _ := p.Successor().Book().Load() // Run.Recall reports that
	return slices.ContainsFunc(record.Machines, func(l resume.Lost) bool { return l.Device == device })
}

// isGone reports whether the owner has said that this machine replaces a device.
func (p *Plan) isGone(device ident.PublicKey) bool {
	record, _ := p.Successor().Book().Load() // Run.Recall reports that
	replacesOnlyOne := p.TakeOver && len(record.Machines) == 1
	return slices.ContainsFunc(record.Machines, func(l resume.Lost) bool {
		isReplaced := l.IsGone() || replacesOnlyOne
		return l.Device == device && isReplaced
	})
}

// foreignDatabases returns the names that have a bucket, unless their newest base is this machine's or a gone one's.
func (p *Plan) foreignDatabases(ctx context.Context, v *vault.Session, config gateway.Config) (names []string, _ error) {
	config.ReadOnly = true
	client, err := gateway.Connect(ctx, config)
	if errors.Is(err, tablestore.ErrNoTable) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer client.Close(ctx) // it has only read
	listing, err := gateway.ListBuckets().Do(ctx, client, struct{}{}, gateway.Streams{})
	if err != nil {
		return nil, err
	}
	for _, bucket := range listing.Buckets {
		name, isLog := dblog.DatabaseOf(bucket.Name)
		if !isLog {
			continue
		}
		maker, err := dbrestore.LastMaker(ctx, v.Catalog, name)
		if err != nil {
			return nil, err
		}
		if maker != v.Replica.Device() && !p.isGone(maker) {
			names = append(names, name)
		}
	}
	return names, nil
}
