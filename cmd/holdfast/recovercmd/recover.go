package recovercmd

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/progress"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/cmd/holdfast/thisstore"
	"holdfast/cmd/holdfast/vaulttext"
	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/p2p"
	"holdfast/p2p/network/invitation"
	"holdfast/p2p/poll"
	"holdfast/recovery/keptkit"
	"holdfast/recovery/settings"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/devices"
	"holdfast/vault/local"
	"holdfast/vault/replica/lookup"
	"holdfast/vault/replica/pointer"
)

// recoverLife is how long a recovered machine may read before it has to show the
// words again.
const recoverLife = 30 * 24 * time.Hour

// recoverFlags are how a recovery was typed, from the network or from disks.
type recoverFlags struct {
	phrase, name      string
	store             thisstore.Folders
	bootstrap, shares []string
	guardians         []string
	lines             []invitation.Envelope // what guardians holds
	pointer           string
	published         access.Published // what pointer names
	restore           restoring.Flags  // of all hosts; restore.options.Target is --target, and may be empty
	plan              *plan

	early     *access.Secrets // that were read before the place of the data was known
	inNetwork bool            // the answer to where that is
}

func RecoverCommand(a *cli.App) *cobra.Command {
	f := recoverFlags{restore: restoring.Flags{AllHosts: true, ReportAll: true, SkipsBases: true}, plan: &plan{App: a}}
	c := &cobra.Command{
		Use: "recover [VAULT] [--phrase-file FILE | --guardian LINE --guardian LINE | --share FILE --share FILE]", Short: "recover a vault on a new machine, with the kit or with guardians", Args: cli.Between(0, 1),
		Long: "Finds the vault, verifies its history from its beginning, reports whether newer snapshots\n" +
			"may exist, and gives this machine read access. With --phrase-file, FILE is the recovery kit or a\n" +
			"file with only the 24 words. With --share, each FILE comes from a guardian: the output of\n" +
			"holdfast guardian share show, or the guardian's key file. With neither, it asks on the terminal,\n" +
			"where you can type, paste or scan them. With only the words, it also asks where the data is.\n\n" +
			"With --guardian, each LINE comes from holdfast guardian assist. You read ten words to each guardian\n" +
			"by telephone, and their shares then arrive sealed for this machine. No address or ID is needed.\n\n" +
			"With --target it also restores the newest snapshots of all hosts, and the same command continues\n" +
			"after an interruption. It keeps files that were changed since, and exits with 3 unless --overwrite\n" +
			"is given. Without --target, run holdfast snapshots and holdfast restore next.\n\n" +
			"If a source's newest snapshot follows a sudden loss, nothing is replaced or put back until you choose one\n" +
			"of its snapshots with --use-snapshot.\n\n" +
			"At a terminal it offers to put each source back at its old path, if that is absent or empty. A script\n" +
			"names each with --put-back. It ends with the commands that load the dumps and resume the backups.\n\n" +
			"It counts the vault's objects, buckets, locked versions and IPFS roots, and names the commands that\n" +
			"restore them.",
		Example: "  holdfast recover --phrase-file kit.txt --target /srv/restore --first '*.sql'\n  holdfast recover --phrase-file kit.txt --store /mnt/a --target /srv/restore\n" +
			"  holdfast recover --pointer holdfast.example.com\n  holdfast recover --phrase-file words.txt --bootstrap /ip4/192.0.2.1/tcp/4710/p2p/12D3Koo...\n" +
			"  holdfast recover --guardian hfinv1... --guardian hfinv1...\n  holdfast recover --share anna.txt --share ben.txt\n  holdfast recover VAULT --share anna.key --share ben.txt --bootstrap ADDR",
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.read(); err != nil {
				return err
			}
			if err := f.readLines(a); err != nil {
				return err
			}
			if name, ok := f.recoveredBefore(a, args); ok {
				if _, err := f.openStore(c.Context(), a, local.Kit{}); err != nil {
					return err
				}
				return restoreRecovered(c.Context(), a, name, f)
			}
			return recoverOnline(c.Context(), a, args, f)
		},
	}
	fl := c.Flags()
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	fl.StringArrayVar(&f.shares, "share", nil, "a guardian's share or key file; repeat for each guardian; - for standard input")
	fl.StringArrayVar(&f.guardians, "guardian", nil, "the line that a guardian has sent, or a file that holds it; repeat for each guardian")
	fl.StringVar(&f.name, "name", "", "name of the vault on this machine (default: its old name, from the kit or the backups)")
	fl.StringSliceVar(&f.bootstrap, "bootstrap", nil, "address of a node (multiaddr), the line of holdfast node address, or a file with them")
	fl.StringVar(&f.pointer, "pointer", "", "DNS name or URL where the owner has published the output of holdfast vault pointer (default: the kit's, if its addresses fail)")
	fl.StringVar(&f.restore.Options.Target, "target", "", "also restore the newest snapshot of every host and source, into DIR/HOST")
	f.store.Flag(c.Flags(), "a `folder` of your own store, wherever it is mounted now; repeat for each that you have")
	fl.StringArrayVar(&f.plan.accepted, "put-back", nil, "move this source to its old `path`, which must be absent or empty; can be repeated")
	f.restore.WorstDayFlags(c)
	a.LineFlags(c)
	run := withOffline(a, c, &f).RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := f.settleRestore(c); err != nil {
			return err
		}
		return run(c, args)
	}
	return c
}

// settleRestore checks and completes the flags of the restore, for every kind of recovery.
func (f *recoverFlags) settleRestore(c *cobra.Command) error {
	if c.Flags().Changed("target") && f.restore.Options.Target == "" {
		return exit.BadValue("target", cli.ErrEmptyValue)
	}
	f.restore.NeverAsks = true
	if len(f.plan.accepted) > 0 && f.restore.Options.Target == "" {
		return exit.Usagef("--put-back needs --target DIR, where the files are restored first")
	}
	f.plan.flags, f.restore.Before = f, f.plan.before
	return nil
}

// read checks the flags, and completes f.restore.options.
func (f *recoverFlags) read() error {
	if err := f.readPlace(); err != nil {
		return err
	}
	if r := &f.restore; r.Options.Target == "" && len(r.First) == 0 && !r.Options.Partial && r.Report == "" && !r.HasOverwrite() {
		return nil
	}
	return f.restore.Read(catalog.Latest)
}

// recoverOnline gives this machine read access through the network, and restores if there is a target.
func recoverOnline(ctx context.Context, a *cli.App, args []string, f recoverFlags) (err error) {
	claim, err := claimFrom(ctx, a, args, f)
	if err != nil {
		return access.WithBootstrapHint(err)
	}
	restores := f.restore.Options.Target != ""
	claim.Life, claim.Resume, claim.Judges = recoverLife, restores, !restores
	h, err := cli.Home()
	if err != nil {
		return err
	}
	got, err := claimNamed(ctx, a, h, claim)
	if errors.Is(err, local.ErrExists) && len(f.bootstrap) > 0 { // the device that is here may lack only the address
		err = cmp.Or(access.MeetBootstrap(ctx, a, h, cmp.Or(claim.Name, claim.Kit.Name), claim.Bootstrap), err)
	}
	if err != nil {
		return access.WithBootstrapHint(f.withStoreHint(err, claim.Kit))
	}
	_ = keptkit.NotePaper(h, claim.Kit)                    // otherwise status asks for the places again
	defer thisstore.WarnOfNewerVault(a, got.Profile.Vault) // last, where it is read
	defer func() {
		if err == nil {
			f.forgetLines(a, got.Profile.Vault)
		}
	}()
	if !restores {
		defer warnWithoutQuorum(a, got.Charter, got.Standing.Answers)
		return vaulttext.Claimed(ctx, a, h, got, ledger.Read, "recover")
	}
	a.Vault = got.Profile.Name
	s, st, err := a.SyncedToRead(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if f.takesDatabase() {
		progress.SayMissing(a, st)
		return f.restoreOnline(ctx, s, st)
	}
	has, err := vaulttext.ContentOf(ctx, a, s, st)
	if err != nil {
		return err
	}
	got.Standing = st
	has.OnlySnapshots()
	f.restore.HasOnlyLogs = has.HasOnlyLogs() || f.plan.isIncident()
	has.NamesNoSteps = f.plan.isIncident()
	vaulttext.PrintClaimed(a, got, has, ledger.Read, "recover")
	return f.restoreOnline(ctx, s, st)
}

// restoreOnline restores a database or all hosts from the nodes, and names the next steps.
func (f recoverFlags) restoreOnline(ctx context.Context, s *vault.Session, st poll.Standing) error {
	if f.takesDatabase() {
		return restoring.DatabaseIn(ctx, f.plan.App, s, st, f.restore.Database)
	}
	databases := restoring.DatabasesAt(s, st)
	f.plan.steps = databases.Tell(ctx, f.plan.App)
	f.plan.restoreDatabases(ctx, databases)
	databases.Close()
	err := restoring.RestoreIn(ctx, f.plan.App, s, st, catalog.Latest, f.restore)
	if f.plan.isIncident() && errors.Is(err, catalog.ErrOnlyBuckets) { // their steps are the recovery
		f.plan.prepared = true
		err = nil
	}
	err = f.plan.finish(ctx, err, func() []settings.Machine {
		machines, _ := settings.Read(ctx, s.Catalog, time.Time{}) // setup reports that
		return machines
	})
	warnWithoutQuorum(f.plan.App, s.Replica.Charter(), s.Replica.ConfirmedVoters(ctx).Able)
	last := f.setupSteps(ctx, s)
	if f.plan.isIncident() && f.plan.restored {
		last = f.incidentSteps(ctx, s, st, last)
	}
	f.plan.printNext(last)
	return err
}

// warnWithoutQuorum is for a vault in a network. The disks of a store show a newer vault themselves.
//
// SPEC: A recovery without a quorum warns that a newer vault may exist, and keeps its exit code.
func warnWithoutQuorum(a *cli.App, c ledger.Charter, voters int) {
	if voters < c.Quorum() && !situation.IsOneStore(c) {
		a.WarnAs(messages.WarnNoQuorum, "this vault has no quorum and takes no backups, so a newer vault may exist; if a move was begun, recover the later backups with the new kit too")
	}
}

// claimFrom gathers what recover works with: the words, from the owner or from guardians, and where
// to find a node.
func claimFrom(ctx context.Context, a *cli.App, args []string, f recoverFlags) (c devices.ClaimOptions, err error) {
	c = devices.ClaimOptions{Rights: ledger.Read, Name: f.name, Device: cli.Hostname(), Options: a.Options()}
	c.Options.Unheard = unheardOnce(a)
	if len(args) == 1 {
		if c.Vault, err = ident.ParseCID(args[0]); err != nil {
			return c, exit.Usagef("VAULT: %w", err)
		}
	}
	if c.Bootstrap, err = a.Addresses(f.bootstrap); err != nil {
		return c, err
	}
	s, err := f.secrets(ctx, a)
	if err != nil {
		return c, err
	}
	f.plan.secrets = s
	own, err := f.openStore(ctx, a, s.Kit)
	if err != nil {
		return c, err
	}
	if c.Bootstrap, err = waysIn(ctx, a, &f, s, append(own, c.Bootstrap...)); err != nil {
		return c, err
	}
	if f.pointer != "" {
		s.Kit.Pointer = "" // the flag replaces it
	}
	if c.Kit = s.Kit; len(s.Shares) == 0 {
		return c, nil
	}
	if c.Kit, err = combine(ctx, a, c, s); err == nil {
		if len(args) == 0 {
			access.WarnOfUnnamed(a, s.Shares)
		}
		access.CheckPointer(a, f.published, c.Kit.Entropy.OwnerKey().Public())
		a.Say("if the kit is lost, %v afterwards carries everything into a new vault with a new kit", remedy.Command{"vault", "move"})
	}
	return c, err
}

// unheardOnce returns a function that names silent addresses at its first call. Their operators' names are
// known only when the vault is found.
func unheardOnce(a *cli.App) func([]string) {
	var once sync.Once
	return func(addrs []string) {
		once.Do(func() { a.Warn("no answer yet from %s; still trying", prose.Some(addrs)) })
	}
}

// waysIn adds the addresses of --pointer to those given. If there are none at all, it asks a person who
// has typed the secrets.
func waysIn(ctx context.Context, a *cli.App, f *recoverFlags, s access.Secrets, given []string) ([]string, error) {
	known := len(given)+s.Addresses() > 0
	switch {
	case f.pointer != "":
	case known || s.Kit.Pointer != "":
		return given, nil
	case !s.Typed && len(s.Shares) > 0:
		return nil, guarding.ErrNoAddress()
	case !s.Typed && !f.inNetwork:
		return nil, errNoPlace()
	default:
		if addrs, err := f.askForNode(ctx, a); err != nil || len(addrs) > 0 {
			return addrs, err
		}
	}
	var owner ident.PublicKey
	if len(s.Shares) == 0 {
		owner = s.Kit.Entropy.OwnerKey().Public()
	}
	more, err := access.Follow(ctx, a, &f.published, owner, known)
	return append(given, more...), err
}

// askForNode returns the addresses that a person gives, or else sets the pointer.
func (f *recoverFlags) askForNode(ctx context.Context, a *cli.App) (addrs []string, err error) {
	_, err = a.AskUntil(ctx, "address of a node, or the DNS name or URL of a pointer", func(text string) (err error) {
		if _, noLine := invitation.Open([]byte(text)); noLine == nil || p2p.CheckAddress(text) == nil {
			addrs, err = a.Addresses([]string{text})
			return err
		}
		f.pointer = text
		return f.readPlace()
	})
	return addrs, err
}

// combine opens the vault's secret with what guardians bring.
func combine(ctx context.Context, a *cli.App, c devices.ClaimOptions, s access.Secrets) (local.Kit, error) {
	r := devices.Recovery{Lookup: lookup.Lookup{Vault: c.Vault, Bootstrap: c.Bootstrap, Options: c.Options}, Contributions: s.Shares}
	kit, err := r.Kit(ctx)
	if !s.Typed || !errors.Is(err, devices.ErrUnnamed) {
		return kit, err
	}
	if _, err := a.AskUntil(ctx, "the vault's ID, which begins with baf", func(text string) (err error) {
		r.Vault, err = ident.ParseCID(text)
		return err
	}); err != nil {
		return kit, err
	}
	return r.Kit(ctx)
}

// readPlace checks --pointer.
func (f *recoverFlags) readPlace() (err error) {
	if f.pointer == "" {
		return nil
	}
	if f.published.Place, err = pointer.ParsePlace(typed.Plain(f.pointer)); err != nil {
		return exit.BadValue("pointer", err)
	}
	return nil
}
