package watchcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/bucket"
	"holdfast/bucket/roots"
	"holdfast/bucket/tablestore"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/gateway"
	"holdfast/gateway/bucketloss"
	"holdfast/health/lossalarm"
	"holdfast/internal/errkind"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/snapshot/dblog"
	"holdfast/vault"
	"holdfast/vault/backuprun"
	"holdfast/vault/catalog"
	"holdfast/vault/replica/history"
)

// decision is one run of loss accept or loss watch.
type decision struct {
	accept, always, restored  bool
	bucket, only              string
	pins, allBuckets, foreign bool
}

// decidedMessage is printed by loss accept and loss watch.
type decidedMessage struct {
	Accepted int   `json:"accepted"`                  // losses, drops of locked versions, or snapshots that were made elsewhere
	Always   bool  `json:"always"`                    // later losses were accepted too
	Routine  int64 `json:"routine_seconds,omitempty"` // the age up to which data may now go there without an alarm
}

func (decidedMessage) MessageType() string { return "loss_decided" }

func lossAcceptCommand(a *cli.App) *cobra.Command {
	d := &decision{accept: true}
	c := d.command(a, cobra.Command{
		Use: "accept [SNAP]", Short: "say that a loss was intended, so that its alarm ends and the state before it may expire",
		Long: "Name a source by any of its snapshots, on its machine or on one with full rights. Name a bucket or\n" +
			"the pins on the machine of the gateway that writes; no S3 key or pinning token can do this.\n" +
			"The alarm of a read-only gateway, or of a database's silent log, ends only on the machine that runs this.\n\n" +
			"Young data may then go from the same folders without an alarm, unless the lost data was old, or you\n" +
			"have brought it back. Other folders, and data older than 35 days, stay guarded.\n\n" +
			"If SNAP has this machine's key but was made elsewhere, it counts as this machine's from now on.",
		Example: "  holdfast loss accept 9e07c1aa\n  holdfast loss accept --bucket scratch --always",
	})
	c.Flags().BoolVar(&d.always, "always", false, "also accept every later loss of this source or bucket, or of the pins")
	c.Flags().BoolVar(&d.restored, "restored", false, "the loss was not intended and you have your data back, so the same loss raises the alarm again")
	c.Flags().StringVar(&d.only, "only", "", "accept only the loss with this `id`, which its alarm gives; --always then means only its path")
	c.Flags().BoolVar(&d.allBuckets, "all-buckets", false, "accept the open losses of all buckets and of the pins")
	c.Flags().BoolVar(&d.foreign, "foreign", false, "accept all snapshots that have this machine's key but were made elsewhere")
	return c
}

func lossWatchCommand(a *cli.App) *cobra.Command {
	return (&decision{}).command(a, cobra.Command{
		Use: "watch [SNAP]", Short: "raise alarms again where accept has marked losses as normal",
		Example: "  holdfast loss watch --bucket scratch",
	})
}

func (d *decision) command(a *cli.App, c cobra.Command) *cobra.Command {
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := d.check(args); err != nil {
			return err
		}
		switch {
		case d.foreign:
			return d.aboutForeign(c.Context(), a)
		case len(args) > 0:
			return d.aboutSnapshot(c.Context(), a, args[0])
		}
		return d.aboutBucket(c.Context(), a)
	}
	c.Flags().StringVar(&d.bucket, "bucket", "", "the bucket of this `name`, in place of SNAP")
	c.Flags().BoolVar(&d.pins, "pins", false, "the IPFS pins, in place of SNAP")
	return &c
}

func (d *decision) check(args []string) error {
	named := len(args)
	for _, given := range []bool{d.bucket != "", d.pins, d.allBuckets, d.foreign} {
		if given {
			named++
		}
	}
	if d.bucket = strings.TrimSuffix(strings.TrimPrefix(d.bucket, "s3://"), "/"); d.pins {
		d.bucket = roots.Bucket
	}
	namesBucket := len(args) == 0 && !d.allBuckets && !d.foreign
	switch {
	case named != 1:
		return exit.WithRemedy(errors.New("name one snapshot, one bucket or the pins"), exit.Usage, remedy.Stepf("%v shows the command for each loss", remedy.Command{"loss", "list"}))
	case d.only != "" && d.foreign:
		return exit.Usagef("--only names a loss; to accept one snapshot, name it in place of --foreign")
	case d.restored && d.always:
		return exit.Usagef("--restored keeps the alarm on, and --always turns it off; give only one of them")
	case d.always && (d.allBuckets || d.foreign):
		return exit.Usagef("--always needs one source, one bucket or the pins")
	case namesBucket && !bucket.ValidName(d.bucket) && !bucket.Internal(d.bucket):
		return exit.WithRemedy(fmt.Errorf("%q is not the name of a bucket", d.bucket), exit.Usage, remedy.Stepf("%v shows the buckets", remedy.Command{"bucket", "list"}))
	}
	return nil
}

func bucketWords(name string) string {
	switch name {
	case "":
		return "the buckets"
	case roots.Bucket:
		return "the pins"
	}
	return "bucket " + name
}

func (d *decision) aboutBucket(ctx context.Context, a *cli.App) error {
	c, err := gateways.Config(a)
	if err != nil {
		return err
	}
	var ended answered
	if err := d.acceptSilence(ctx, c, &ended); err != nil {
		return err
	}
	if ended.silenceOf != "" && d.only != "" {
		return d.print(a, bucketWords(d.bucket), ended)
	}
	decision := bucketloss.Decision{Bucket: d.bucket, Accept: d.accept, Always: d.always, Only: d.only, Restored: d.restored}
	file, _ := c.Home.TrusteeFiles(c.Name)
	own, trustee, err := bucketloss.DecideAsTrustee(ctx, file, decision)
	ended.addBook(own)
	if err == nil && (!trustee || !c.OnReadDevice()) {
		err = gateways.With(ctx, a, true, func(c *gateway.Client) error {
			book, err := gateway.DecideLoss().Do(ctx, c, decision, gateway.Streams{})
			ended.addBook(book)
			return err
		})
	}
	isElsewhere := errors.Is(err, tablestore.ErrOtherWriter)
	switch mayNotWrite := errkind.Of(err) == errkind.NoRight; {
	case err == nil, trustee && isElsewhere:
	case ended.silenceOf != "" && isElsewhere, ended.silenceOf != "" && mayNotWrite:
		a.Say("a sudden loss in this bucket can be accepted only on the gateway's machine")
		return d.print(a, bucketWords(d.bucket), ended)
	default:
		return err
	}
	if len(ended.texts) == 0 && bucket.ValidName(d.bucket) {
		warnIfNoBucket(ctx, a, d.bucket)
	}
	return d.print(a, bucketWords(d.bucket), ended)
}

// acceptSilence does nothing unless the decision accepts the silence of a database's log.
func (d *decision) acceptSilence(ctx context.Context, c gateway.Config, ended *answered) (err error) {
	database, isLog := dblog.DatabaseOf(d.bucket)
	isMeant := d.only == "" || d.only == lossalarm.SilenceID
	if !d.accept || !isLog || !isMeant {
		return nil
	}
	ended.silenceOf = database
	ended.wasSilent, err = lossalarm.AcceptSilence(ctx, c.Home, c.Name, database, c.Options.WithDefaults().Now())
	return err
}

func (d *decision) aboutSnapshot(ctx context.Context, a *cli.App, ref string) error {
	s, err := a.OpenToAdd(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if _, err := s.Begin(ctx); err != nil {
		return err
	}
	foreign, err := lossalarm.Foreign(s.Replica)
	if err != nil {
		return err
	}
	foreign = slices.DeleteFunc(foreign, func(l history.Link) bool { return !strings.HasPrefix(l.CID.Hex(), typed.Ref(ref)) })
	namesForeign := len(foreign) == 1 && len(ref) >= catalog.MinPrefix
	acceptsWholeOnce := d.accept && !d.always && d.only == ""
	if namesForeign && acceptsWholeOnce {
		return adopt(a, s, foreign)
	}
	snap, err := s.Catalog.Resolve(ctx, ref, catalog.Filter{})
	if err != nil {
		return err
	}
	losses, err := backuprun.AnswerLosses(ctx, s, snap.Link, backuprun.LossDecision{Accept: d.accept, Always: d.always, Only: d.only, Restored: d.restored, Program: "holdfast " + cli.Version()})
	if err != nil {
		return err
	}
	var ended answered
	place := fmt.Sprintf("the source of snapshot %.8s", snap.ID())
	for _, l := range losses {
		if ended.add(lossalarm.HappenedInPath(l), l.Change); d.only != "" && len(l.Path) > 0 {
			place = visible.Text(string(l.Path))
		}
	}
	return d.print(a, place, ended)
}

func (d *decision) aboutForeign(ctx context.Context, a *cli.App) error {
	s, _, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	foreign, err := lossalarm.Foreign(s.Replica)
	if err != nil {
		return err
	}
	return adopt(a, s, foreign)
}

func adopt(a *cli.App, s *vault.Session, foreign []history.Link) error {
	ids := make([]ident.CID, len(foreign))
	for i, l := range foreign {
		ids[i] = l.CID
	}
	if len(ids) > 0 {
		if err := s.Replica.CountAsSigned(ids...); err != nil {
			return fmt.Errorf("accept the snapshots: %w", err)
		}
	}
	a.Reportf(decidedMessage{Accepted: len(ids)}, "accepted %s from elsewhere as this machine's\n", prose.Plural(len(ids), "snapshot"))
	return nil
}
