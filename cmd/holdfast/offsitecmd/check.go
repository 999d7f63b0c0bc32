package offsitecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

// checking is one run of offsite check.
type checking struct {
	*cli.App
	key              keyFile
	phrase           string
	space            remote.SpaceState // of a friend
	line             offsite.Line      // in the place of a friend's address
	noLocks, readAll bool
	copy             destination.Settings // as far as the flags tell
}

func checkCommand(a *cli.App) *cobra.Command {
	k := &checking{App: a}
	c := &cobra.Command{
		Use: "check ADDRESS|NAME", Short: "check a copy from any machine, with a read-only key and without the words", Args: cli.Exactly(1),
		Long: "Verifies the copy's ledger, looks for every object that its snapshots need, and\n" +
			"samples their bytes and locks. It exits with 8 if the copy is stale, incomplete,\n" +
			"damaged or tampered with, or if a lock ends within 30 days. Run it each week on\n" +
			"another machine, since an intruder can fake the status on yours. Give --vault\n" +
			"the start of the vault's ID; without it, every vault there is checked.\n\n" +
			"At a friend, give his address and the kit, or only his read-only line.",
		Example: "  holdfast offsite check s3:https://s3.example.com/shop-copy --key-file read.txt",
		RunE:    func(c *cobra.Command, args []string) error { return k.run(c.Context(), args[0]) },
	}
	k.key.define(c)
	c.Flags().StringVar(&k.phrase, "phrase-file", "", "at a friend: `file` with the kit or the 24 words; - for standard input")
	c.Flags().BoolVar(&k.noLocks, "no-locks", false, "expect no locks in this bucket")
	c.Flags().BoolVar(&k.readAll, "read-all", false, "verify every byte and every lock; a provider may bill the download")
	cli.SpanFlag(c.Flags(), &k.copy.OverdueAfter, "overdue-after", 0, "fail if the newest backup is this old (default: 10d for a bucket, 17d for a disk or a friend)")
	return c
}

func (k *checking) run(ctx context.Context, address string) (err error) {
	if k.copy.Address, k.line, err = fromcopy.ReadAddress(address, k.In); err != nil {
		return exit.UsageError(err)
	}
	if k.phrase != "" && !k.copy.Address.IsFriend() {
		return exit.Usagef("--phrase-file is for a copy at a friend; any other is checked without the words")
	}
	if k.CheckOnly {
		return cli.ErrChecked
	}
	at, now := k.copy.Address, k.Clock()
	k.copy.Locked = !at.IsFolder() && !k.noLocks
	own := k.ownCopies()
	reports, err := k.check(ctx, now)
	next := k.noteFindings(ctx, own, offsite.Findings{At: at, Reports: reports, Err: err})
	if errors.Is(err, offsite.ErrNoCopy) && next != nil {
		return exit.WithRemedy(fmt.Errorf("%s: %w", fromcopy.PlaceOf(at), err), exit.Attention, next...)
	}
	if errors.Is(err, offsite.ErrNoCopy) {
		return exit.WithHint(fmt.Errorf("%s: %w", fromcopy.PlaceOf(at), err), exit.Attention, "check the address and --vault; if they are right, the copy is gone")
	}
	if errors.Is(err, remote.ErrNoCredentials) { // the usual hint is for the vault's own machine
		return exit.WithHint(err, exit.Config, "give --key-file a file with the bucket's read-only key")
	}
	if err != nil {
		return cmp.Or(fromcopy.ExplainReading(err, at), explain(err, at))
	}
	return k.conclude(reports, next, now)
}

// conclude prints the reports. Next is the step for a copy of this machine, and may be nil.
func (k *checking) conclude(reports []offsite.Report, next remedy.Plan, now time.Time) error {
	var failed []string
	for _, r := range reports {
		troubles := k.troubles(r, now)
		if k.tell(r, troubles, now); len(troubles) > 0 {
			failed = append(failed, r.Vault.Hex()[:shortID])
		}
	}
	switch {
	case len(failed) == 0 && next == nil:
		return nil
	case len(failed) == 0:
		return exit.WithRemedy(errors.New("the copy of this machine's vault is no longer there"), exit.Attention, next...)
	}
	err := fmt.Errorf("the copy of vault %s needs attention", strings.Join(failed, " and "))
	if next != nil {
		return exit.WithRemedy(err, exit.Attention, next...)
	}
	hint := "look at the vault's machine; if it shows no such trouble, suspect an intruder"
	switch {
	case slices.ContainsFunc(reports, func(r offsite.Report) bool { return r.Unfinished }):
		hint = "let that upload finish, and keep an earlier vault's kit and copy until then; if its machine is lost, name another vault with --vault"
	case len(failed) < len(reports):
		hint = "if that vault is no longer in use, name the other with --vault"
	}
	return exit.WithHint(err, exit.Attention, hint)
}

func (k *checking) check(ctx context.Context, now time.Time) ([]offsite.Report, error) {
	at, err := fromcopy.SpaceIn(k.copy.Address, ident.CID{})
	if err != nil {
		return nil, err
	}
	key, err := k.readKey(ctx, at)
	if err != nil {
		return nil, err
	}
	conn, err := remote.OpenToRead(at, key, fromcopy.ReadingOptions(k.App))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", fromcopy.PlaceOf(at), err)
	}
	defer conn.Close()
	reports, err := offsite.Check(ctx, conn, offsite.CheckOptions{Vault: k.isMeant(), Depth: depthOf(true, k.readAll), Now: now, NoLocks: !k.copy.Locked})
	if err == nil {
		k.space, err = remote.StateOf(ctx, conn)
	}
	if err != nil && !errors.Is(err, offsite.ErrNoCopy) {
		err = fmt.Errorf("the check of %s did not finish: %w", fromcopy.PlaceOf(at), err)
	}
	return reports, err
}

func (k *checking) readKey(ctx context.Context, at remote.Address) (remote.Credentials, error) {
	if !at.IsFriend() {
		return k.key.read(ctx, k.App, at)
	}
	given := fromcopy.FriendKey{Line: k.line, File: string(k.key)}
	if k.phrase != "" {
		kit, err := k.ReadKit(k.phrase)
		if err != nil {
			return remote.Credentials{}, err
		}
		given.Words = kit.Entropy
	}
	return given.Read(k.App, at)
}

// isMeant reads --vault as the start of an ID, or as the name of a vault on this machine.
func (k *checking) isMeant() func(ident.CID) bool {
	ref := k.VaultRef()
	if h, err := cli.Home(); err == nil && ref != "" {
		if p, err := h.Load(ref); err == nil {
			ref = p.Vault.Hex()
		}
	}
	return func(id ident.CID) bool {
		return strings.HasPrefix(id.Hex(), ref) || strings.HasPrefix(id.String(), ref)
	}
}

// troubles returns what needs a person, in words.
func (k *checking) troubles(r offsite.Report, now time.Time) (all []string) {
	note := func(holds bool, text string) {
		if holds {
			all = append(all, text)
		}
	}
	note(r.Forked, "its history has forked: the vault's machine was set back, or an intruder has its keys")
	note(r.Unfinished, "its first upload has not finished, so it lacks the newest backups")
	note(r.Missing > 0, "it lacks "+prose.Plural(r.Missing, "object"))
	note(r.Damaged > 0, "it has "+prose.Plural(r.Damaged, "damaged object"))
	note(r.Snapshots == 0, "it has no snapshot that is not deleted")
	isOld := func(t time.Time) bool { return now.Sub(t) > k.copy.Patience() }
	note(!r.Newest.IsZero() && isOld(r.Newest) && isOld(r.Idle), "its newest backup is "+prose.Age(r.Newest, now)+" old")
	note(r.Foreign > 0, fmt.Sprintf("objects were overwritten or marked as deleted in the last 30 days: %d", r.Foreign))
	note(!k.space.Ends.IsZero(), "the friend has given notice, and deletes it on "+health.Date(k.space.Ends, now))
	if k.copy.Locked {
		endsSoon := r.Unlocked == 0 && !r.LockedUntil.IsZero() && r.LockedUntil.Before(now.Add(destination.LockWarning))
		note(r.Unlocked > 0, fmt.Sprintf("%d of %d sampled objects are not locked", r.Unlocked, r.Sampled))
		note(endsSoon, "its locks are not renewed, and end on "+health.Date(r.LockedUntil, now))
		note(r.ShortHeld > 0, "the locks of its held states are shorter than promised")
	}
	return all
}

// checkMessage is printed by offsite check for each vault at the address.
type checkMessage struct {
	Vault       string    `json:"vault"`
	Sound       bool      `json:"sound"`                  // the check has found no trouble
	Troubles    []string  `json:"troubles,omitempty"`     // what is wrong with the copy
	Snapshots   int       `json:"snapshots"`              // that are not deleted, with the commits of buckets
	Deleted     int       `json:"deleted_snapshots"`      // in the last 60 days
	Newest      *cli.Time `json:"newest,omitempty"`       // when the last snapshot arrived, by the provider's clock
	Objects     int64     `json:"objects"`                // that the snapshots need
	Bytes       int64     `json:"bytes"`                  // their size
	Missing     int       `json:"missing"`                // of those, the ones that the copy lacks
	Sampled     int       `json:"sampled"`                // objects whose content was tested
	Damaged     int       `json:"damaged"`                // objects that have failed the test
	Foreign     int       `json:"foreign"`                // delete markers and overwrites of the last 30 days
	Unlocked    int       `json:"unlocked"`               // samples
	LockedUntil *cli.Time `json:"locked_until,omitempty"` // the earliest end of a sampled lock
}

func (checkMessage) MessageType() string { return "offsite_check" }

func (k *checking) tell(r offsite.Report, troubles []string, now time.Time) {
	k.Report(checkMessage{
		r.Vault.String(), len(troubles) == 0, troubles, r.Snapshots, r.Deleted, cli.TimeIfSet(r.Newest), r.Objects, r.Bytes,
		r.Missing, r.Sampled, r.Damaged, r.Foreign, r.Unlocked, cli.TimeIfSet(r.LockedUntil),
	}, func() {
		locks := "not locked, so not safe from root"
		if r.Unlocked == 0 && r.LockedUntil.After(now) {
			locks = "locked until " + health.Date(r.LockedUntil, now)
		}
		if len(troubles) == 0 {
			k.Printf("The copy of vault %.8s is sound; %s.\n", r.Vault.Hex(), locks)
		} else {
			k.Printf("The copy of vault %.8s NEEDS ATTENTION:\n", r.Vault.Hex())
		}
		for _, trouble := range troubles {
			k.Printf("  - %s\n", trouble)
		}
		if !r.Newest.IsZero() {
			k.Printf("  the newest backup arrived at %s\n", health.Moment(r.Newest, now))
		}
		if r.Idle.After(r.Newest) {
			k.Printf("  the gateway had no new writes at %s\n", health.Moment(r.Idle, now))
		}
		k.Printf("  %s%s\n", prose.Plural(r.Snapshots, "snapshot"), prose.Mark(r.Deleted > 0, fmt.Sprintf("; %d more were deleted in the last 60 days", r.Deleted)))
		k.Printf("  %s in %s, of which %d were sampled\n", prose.FormatSize(r.Bytes), prose.Plural(int(r.Objects), "object"), r.Sampled)
	})
}
