package fromcopy

import (
	"context"
	"errors"
	"fmt"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/progress"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/system/diskfault"
	"holdfast/internal/system/diskspace"
	"holdfast/internal/system/linkguard"
	"holdfast/offsite"
	"holdfast/offsite/remote"
	"holdfast/p2p/reach"
	"holdfast/recovery/download"
	"holdfast/recovery/offline"
	"holdfast/seal"
	"holdfast/vault/local"
)

// Copy is an off-site copy that a command reads. The caller closes it.
type Copy struct {
	*download.Copy
	Address remote.Address
	AsOf    time.Time // zero for the newest state

	TypedKey TypedKey // if Open had to ask

	Unfinished Unfinished // Open has warned of it

	app  *cli.App
	own  []offsite.Own // as they were before the copy was listed
	conn remote.Conn

	config download.Config // that has opened it
	whole  *download.Copy  // nil until Whole has succeeded

	hasShownUploads bool
	line            offsite.Line     // in the place of a friend's address
	callAt          []reach.Endpoint // where he is to call; empty for this machine's own addresses
}

// Open says what the copy has, and downloads its ledger. The copy is read under the context that it returns.
// A folder is read where it is, unless the flags name a time or a place for the download.
func Open(ctx context.Context, a *cli.App, f Flags, key offline.Config) (_ *Copy, _ context.Context, err error) {
	c := &Copy{app: a, own: OwnCopies(a)}
	if err := c.read(f, key.Vault); err != nil {
		return nil, nil, err
	}
	cfg := download.Config{Dir: cli.Absolute(f.CopyTo), AsOf: c.AsOf, Key: key, Limit: int64(a.Down), Warn: a.Warn, Terms: a.Terms}
	if c.AsOf.IsZero() && f.CopyTo == "" {
		cfg.InPlace = c.Address.Folder()
	}
	if h, homeless := cli.Home(); cfg.Dir == "" && cfg.InPlace == "" {
		if homeless != nil {
			return nil, nil, exit.WithHint(homeless, exit.Usage, hintCopyTo)
		}
		cfg.Dir = h.Cache
	}
	credentials, err := c.credentials(ctx, f, key.Entropy)
	if err != nil {
		return nil, nil, err
	}
	if c.conn, err = remote.OpenToRead(c.Address, credentials, ReadingOptions(a)); err != nil {
		return nil, nil, c.explain(err)
	}
	reading, err := c.open(ctx, cfg)
	if err != nil {
		return nil, nil, errors.Join(c.explain(c.offerCalls(ctx, err)), c.conn.Close())
	}
	c.Unfinished = Unfinished{Unfinished: c.Copy.Unfinished(), Address: c.Named(f), KeyFile: f.KeyFile}
	c.Unfinished.Print(a, c.Address.String())
	c.warnOfUnusable()
	return c, reading, nil
}

func (c *Copy) credentials(ctx context.Context, f Flags, words seal.Entropy) (remote.Credentials, error) {
	if c.Address.IsFriend() {
		return FriendKey{c.line, f.KeyFile, words}.Read(c.app, c.Address)
	}
	return f.credentials(ctx, c.app, c.Address, &c.TypedKey)
}

// Named returns what names the copy in a further command, which may need the read-only line again.
func (c *Copy) Named(f Flags) string {
	if c.line.Reads() {
		return f.Address
	}
	if known := Known().At(c.Address); known.IsCalled(f.Address) {
		return known.Argument()
	}
	return c.Address.String()
}

func (c *Copy) open(ctx context.Context, cfg download.Config) (reading context.Context, err error) {
	endBar := func() {}
	defer func() { endBar() }()
	cfg.Store = c.conn
	c.config = cfg
	cfg.Listed = func(listed *download.Copy, ledger download.Cost) error {
		c.Copy = listed
		c.printListed()
		c.offerAsOf(ledger)
		if err := c.Announce(ledgerPart, ledger, 0); err != nil {
			return err
		}
		endBar = c.showProgress(ctx, ledger)
		return nil
	}
	c.Copy, reading, err = download.Open(ctx, cfg)
	return reading, err
}

const hintCopyTo = "add --copy-to DIR, a folder with enough free space for the download"

// Announce says how much traffic and room a download takes, and refuses one that does not fit.
// Restored is the size of the files that are then made of it, or 0.
func (c *Copy) Announce(what string, cost download.Cost, restored int64) error {
	c.printPlan(what, cost, restored)
	if free := diskspace.Free(c.Dir); cost.Room() > free {
		return exit.WithHint(fmt.Errorf("the download needs %s in %s, where %s are free", prose.FormatSize(cost.Room()), c.Dir, prose.FormatSize(free)),
			exit.Full, hintCopyTo)
	}
	return nil
}

// Download is Fetch with a progress bar.
func (c *Copy) Download(ctx context.Context, segments []ident.CID) error {
	defer c.showProgress(ctx, c.CostOf(segments))()
	return c.explain(c.Fetch(ctx, segments))
}

func (c *Copy) showProgress(ctx context.Context, cost download.Cost) (end func()) {
	if cost.Files == 0 {
		return func() {}
	}
	listed, before := c.Copy, c.Received()
	done := func() int64 { return listed.Received() - before }
	return progress.Start(ctx, c.app, []progress.Stage{{Name: "fetch", OfCopy: true, Done: done, Total: func() int64 { return cost.Bytes }}}, nil).Close
}

// Watch shows how much is fetched on demand, until end is called.
func (c *Copy) Watch(ctx context.Context) (end func()) {
	before := c.Received()
	done := func() int64 { return c.Received() - before }
	return progress.Start(ctx, c.app, []progress.Stage{{Name: "fetch", OfCopy: true, Done: done, Total: func() int64 { return 0 }}}, nil).Close
}

// Explain returns the failure of the download in the place of an error that it has caused. It is called before Close.
func (c *Copy) Explain(err error) error {
	if failure := c.Failure(); err != nil && failure != nil {
		return c.explain(failure)
	}
	return err
}

// explain gives an error of the download its exit code and hint.
func (c *Copy) explain(err error) error {
	hinted := func(kind exit.Kind, hint string) error {
		return exit.WithHint(fmt.Errorf("%s: %w", PlaceOf(c.Address), err), kind, hint)
	}
	switch {
	case err == nil || errors.As(err, new(remedy.Error)):
		return err
	case ExplainReading(err, c.Address) != nil:
		return ExplainReading(fmt.Errorf("%s: %w", PlaceOf(c.Address), err), c.Address)
	case ExplainProvider(err) != nil:
		return ExplainProvider(fmt.Errorf("%s: %w", PlaceOf(c.Address), err))
	case errors.Is(err, remote.ErrAway) && c.Address.IsFolder():
		return hinted(exit.Network, "mount the disk, and name the folder that has the folders `ledger` and `shards`")
	case errors.Is(err, remote.ErrAway):
		return hinted(exit.Network, "check the address and this machine's network; the same command continues the download")
	case errors.Is(err, remote.ErrRefused):
		return hinted(exit.NoRight, "give --key-file a key that may list the bucket's versions and read them; the provider's own login can make one")
	case errors.Is(err, remote.ErrNoBucket):
		return hinted(exit.Config, "check the address against the kit")
	case errors.Is(err, remote.ErrClock):
		return hinted(exit.Clock, "set this machine's clock; the provider refuses requests with a wrong time")
	case errors.Is(err, download.ErrTooEarly) && c.Address.IsBucket():
		return hinted(exit.Usage, "give --as-of a later time. If the copy is older, the provider shows renewed locks as uploads: "+
			"leave --as-of out, and choose a --snapshot from --list")
	case errors.Is(err, download.ErrTooEarly):
		return hinted(exit.Usage, c.app.Sprintf("give --as-of a later time; %v shows the uploads", remedy.Command{"recover", "--offsite", "ADDRESS", "--list"}))
	case errors.Is(err, offline.ErrNoVault):
		return exit.WithHint(fmt.Errorf("%s has no copy of the vault", PlaceOf(c.Address)), exit.NoVault,
			"check the address against the kit; after a move, try both kits, since the new vault may not have reached this copy")
	case errors.Is(err, local.ErrBusy):
		return exit.WithHint(errors.New("another command is downloading into the same folder"), exit.Busy, "wait until it has finished")
	case diskfault.Of(err).LacksRoom():
		return exit.WithHint(err, exit.Full, "free disk space, and the same command continues; or "+hintCopyTo)
	}
	return err
}

// Close leaves the download in its folder.
func (c *Copy) Close() {
	c.closeWhole()
	c.Copy.Close()
	_ = c.conn.Close() // nothing was written to it
}

// Discard is Close, and removes the download.
func (c *Copy) Discard() error {
	c.Close()
	if c.IsInPlace() {
		return nil
	}
	return linkguard.RemoveAll(c.Dir)
}
