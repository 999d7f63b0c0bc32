package vaulttext

import (
	"cmp"
	"context"
	"slices"

	"holdfast/app/messages"
	"holdfast/bucket/roots"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/p2p/poll"
	"holdfast/recovery/dbrestore"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/datakind"
	"holdfast/vault/devices"
	"holdfast/vault/local"
)

// Claimed says what a machine has come to, and how sure it is of the newest head.
func Claimed(ctx context.Context, a *cli.App, h local.Home, got devices.Claimed, rights ledger.Rights, messageType string) error {
	s, err := vault.Open(ctx, h, got.Profile.Name, a.Options())
	if err != nil {
		return err
	}
	defer s.Close()
	has, err := ContentOf(ctx, a, s, got.Standing)
	if err != nil {
		return err
	}
	access.HintsAbout(a, got.Profile)
	a.WarnStanding(got.Standing)
	PrintClaimed(a, got, has, rights, messageType)
	if messageType == "recover" {
		restoring.TellDatabases(ctx, a, s, got.Standing)
	}
	next := remedy.Stepf("%v, %v", remedy.Command{"snapshots"}, remedy.Command{"restore", "latest", "--target", "DIR"})
	switch {
	case !rights.CanRead():
		next = remedy.Command{"backup", "PATH"}.Step()
	case s.Catalog.OnlyBuckets():
		next = snaps.HintRestoreBucket().Step()
	case !rights.CanAppend(): // it has no snapshots of its own
		next = remedy.Stepf("%v, %v", remedy.Command{"snapshots"}, remedy.Command{"restore", "latest", "--all-hosts", "--target", "DIR"})
	}
	a.Say("this machine has rights %q; next: %v", rights, next)
	return nil
}

func PrintClaimed(a *cli.App, got devices.Claimed, has Content, rights ledger.Rights, messageType string) {
	st := got.Standing
	a.Report(messages.Claimed{
		Type: messageType, Name: got.Profile.Name, Vault: got.Profile.Vault.String(), Network: got.Charter.Network, Rights: rights, Snapshots: has.Snapshots, Buckets: has.Buckets,
		Kinds:     has.Kinds,
		Freshness: st.Freshness.String(), Answers: st.Answers, Members: st.Members, Silent: prose.ListOf(st.Down()), Refused: st.Refused, ClockOffsetSeconds: st.Clock.Seconds(),
	}, func() {
		a.Printf("vault %s %s\n", got.Profile.Name, got.Profile.Vault)
		a.Printf("%s\n", a.NewestFound(st))
		a.Printf("%s\n", has.found)
		if !has.NamesNoSteps {
			printBuckets(a, has.Buckets, rights)
		}
		a.SayOmissions(has.Kinds)
		progress.SayMissing(a, st)
	})
}

// printBuckets names the buckets, and the commands that bring them back.
func printBuckets(a *cli.App, names []string, rights ledger.Rights) {
	names = slices.DeleteFunc(slices.Clone(names), dbrestore.IsLog) // a log has a command of its own
	if len(names) == 0 {
		return
	}
	a.Printf("%s: %s\n", prose.Plural(len(names), "bucket"), prose.Some(names))
	if i := slices.IndexFunc(names, func(name string) bool { return name != roots.Bucket }); i >= 0 {
		a.Say("to get a bucket's objects as files: %v", remedy.Command{"restore", "--bucket", names[i], "--target", "DIR"})
	}
	if slices.Contains(names, roots.Bucket) {
		a.Say("%v lists the IPFS roots; to get one: %v", remedy.Command{"ipfs", "pins"}, remedy.Command{"export", "car", "CID", "--output", "FILE"})
	}
	if rights.CanWriteBuckets() {
		a.Say("to replace their gateway with this machine: %v", remedy.Command{"serve", "s3", "--take-over", "--phrase-file", "KIT"})
		return
	}
	a.Say("to serve them for reading: %v", remedy.Command{"serve", "s3", "--read-only"})
	a.Say("to replace their gateway with this machine: %v", remedy.Command{"vault", "join", "--name", "gateway", "--rights", "gateway", "--phrase-file", "KIT"})
	a.Say("and then: %v", remedy.Command{"serve", "s3", "--vault", "gateway", "--take-over", "--phrase-file", "KIT"})
}

// Content is what a vault holds.
type Content struct {
	Snapshots int
	Buckets   []string
	Kinds     datakind.Report

	NamesNoSteps bool // the command ends with its own for the buckets

	found string // names all kinds, whatever is restored
}

// ContentOf looks into a vault whose last Sync has given st.
func ContentOf(ctx context.Context, a *cli.App, s *vault.Session, st poll.Standing) (Content, error) {
	all, err := s.Catalog.Snapshots(ctx, catalog.Filter{Brief: true, Objects: true})
	if err != nil {
		return Content{}, err
	}
	snapshots, objects := catalog.CountKinds(all)
	has := Content{Snapshots: int(snapshots), Kinds: datakind.NewReport()}
	has.Kinds.Handle(datakind.Snapshots, snapshots)
	has.Kinds.Handle(datakind.Objects, objects)
	has.Buckets = snaps.CountBuckets(ctx, a, s, st, has.Kinds)
	has.found = cmp.Or(has.Kinds.Handled(), datakind.Snapshots.Count(0))
	return has, nil
}

// HasOnlyLogs reports whether the vault has buckets, and all are logs of databases.
func (c Content) HasOnlyLogs() bool {
	return len(c.Buckets) > 0 && !slices.ContainsFunc(c.Buckets, func(name string) bool { return !dbrestore.IsLog(name) })
}

// OnlySnapshots notes that a recovery restores no other kind of data.
func (c Content) OnlySnapshots() {
	if c.HasOnlyLogs() {
		c.Kinds.Handle(datakind.BucketObjects, 0)
	}
	for kind, how := range map[datakind.Kind]string{
		datakind.Objects:        "holdfast snapshots --objects lists them, and holdfast get CID gets one",
		datakind.BucketObjects:  "to get them: " + snaps.HintRestoreBucket().String(),
		datakind.LockedVersions: "to get them: holdfast restore --bucket NAME --versions locked --target DIR",
		datakind.IPFSRoots:      "to get one: holdfast export car CID --output FILE",
	} {
		if of := c.Kinds.Of(kind); of.LeftOut != "" || *of.Count > 0 {
			of.Count, of.LeftOut = nil, how
		}
	}
}
