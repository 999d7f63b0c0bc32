package vaultcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/app/messages"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/cmd/holdfast/ruleflags"
	"holdfast/erasure"
	"holdfast/health"
	"holdfast/health/newstext"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/ledger"
	"holdfast/seal"
	"holdfast/store/seats"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/longpast"
)

// ChangeFlags are the flags of `vault change`.
type ChangeFlags struct {
	phrase, reason              string
	replace, add, remove, admit []string
	expel                       []string
	renew, rotate, requestOnly  bool
	retention, cooling, Trash   string
	ExpiryAfter                 string
	ExpiryNewer                 int64
	Code                        string
	guardians, newGuardians     []string
	replacedGuardians           []string
	threshold                   int
	upgrade, yes, now           bool
	strictHolds                 string
	guarded, setsGuarded        bool
	past                        ruleflags.LongPastFlags
	following                   charters.Following
	decline, accept             []string
	asksMore                    bool // than --replace-guardian
}

func vaultChange(a *cli.App) *cobra.Command {
	var f ChangeFlags
	var follow followFlags
	c := &cobra.Command{
		Use: "change [REQUEST] --phrase-file FILE", Short: "change the vault's rules: members, guardians and waiting times", Args: cli.Between(0, 1),
		Long: "Signs new rules and puts them into force with a quorum of the members. A change that raises\n" +
			"protection, or replaces only a few members, takes effect at once. A change that lowers\n" +
			"protection becomes a request, which waits for the guardians and the cooling-off period. Complete\n" +
			"it by running the same command again, or by giving its ID as REQUEST. Every change gives the\n" +
			"members new vote keys, and voids all other open requests. It names them first, and asks on a terminal.\n\n" +
			"--absent-after lets the operators admit newcomers and replace absent members, so that you need the kit\n" +
			"for neither. It waits like a deletion, and needs a current holdfast on every node and with every guardian.\n\n" +
			"--upgrade needs a current holdfast on every node, and older programs cannot use the vault afterwards.\n" +
			"With guardians, it takes effect at once if each has run guardian confirm with a current program,\n" +
			"and otherwise after the cooling-off, in which any of them can veto it.\n\n" +
			"If so many members have lost their votes that no quorum is left, --renew requests a rescue. The\n" +
			"guardians approve it, it waits at least 30 days (60 without guardians), and the same command\n" +
			"completes it. No stored data is sent again.\n\n" +
			"In a store of your own without guardians, --now skips these waits, as for allowing compliance locks.\n\n" + followHelp,
		Example: "  holdfast vault change --absent-after 30d --phrase-file kit.txt\n" +
			"  holdfast vault change --follow-network --phrase-file kit.txt\n" +
			"  holdfast vault change --replace alpha=omega --phrase-file kit.txt\n" +
			"  holdfast vault change --guardian anna.key.pub --guardian ben.key.pub --guardian cleo.key.pub --threshold 2 --phrase-file kit.txt\n" +
			"  holdfast vault change --add-guardian Dora --phrase-file kit.txt\n" +
			"  holdfast vault change --replace-guardian Anna --phrase-file kit.txt\n" +
			"  holdfast vault change --strict-holds 1y --now --phrase-file kit.txt\n" +
			"  holdfast vault change --retention 7d --reason \"less space\" --phrase-file kit.txt",
		RunE: func(c *cobra.Command, args []string) error {
			if err := follow.check(c, args); err != nil {
				return err
			}
			if follow.on {
				return followNetwork(c.Context(), a, follow, f)
			}
			f.decline, f.accept = follow.decline, follow.accept
			f.setsGuarded = c.Flags().Changed("guarded-membership")
			c.LocalFlags().VisitAll(func(fl *pflag.Flag) {
				f.asksMore = f.asksMore || fl.Changed && !slices.Contains([]string{"replace-guardian", "phrase-file", "yes", "reason"}, fl.Name)
			})
			change, err := f.Change()
			if err != nil {
				return err
			}
			request := ""
			if len(args) == 1 {
				request = args[0]
			}
			return changeVault(c.Context(), a, change, f, request)
		},
	}
	f.define(c)
	follow.define(c.Flags())
	for _, other := range []string{"request-only", "follow-network", "guardian", "add-guardian", "replace-guardian"} {
		c.MarkFlagsMutuallyExclusive("now", other)
	}
	return c
}

func (f *ChangeFlags) define(c *cobra.Command) {
	fl := c.Flags()
	fl.StringVar(&f.phrase, "phrase-file", "", "file with the recovery kit or the 24 words; - for standard input")
	fl.StringSliceVar(&f.replace, "replace", nil, "replace a member with another operator: OLD=NEW, by name or public key")
	fl.StringSliceVar(&f.add, "add-member", nil, "add this operator as a member, by name or public key")
	fl.StringSliceVar(&f.remove, "remove-member", nil, "remove this member, by name or public key")
	fl.StringSliceVar(&f.admit, "admit", nil, "allow this operator's nodes to hold shards, by name or public key")
	fl.StringSliceVar(&f.expel, "remove-operator", nil, "remove this operator as a holder of shards and as a member, by name or public key")
	fl.BoolVar(&f.renew, "renew", false, "give all members new vote keys, without other changes")
	fl.BoolVar(&f.rotate, "rotate", false, "encrypt new data with a new vault key")
	cli.TermFlag(fl, &f.retention, "retention", "", "minimum time for which every snapshot is kept, such as 30d")
	cli.TermFlag(fl, &f.cooling, "cooling-off", "", "waiting time in which a deletion can be vetoed, such as 14d")
	cli.TermFlag(fl, &f.Trash, "trash", "", "how long a deletion can be undone, such as 7d")
	cli.TermFlag(fl, &f.ExpiryAfter, "expiry-after", "", "automatic expiry: age after which snapshots can be deleted without guardians, such as 90d; 0 turns it off")
	fl.Int64Var(&f.ExpiryNewer, "expiry-newer", -1, "automatic expiry: number of newer snapshots of the same source that must exist; -1 keeps the current number, or 7 if none is set")
	fl.StringVar(&f.Code, "code", "", "erasure code K/N for new data (default: unchanged, or chosen by the number of operators if the current code allows no backup)")
	fl.StringSliceVar(&f.guardians, "guardian", nil, guarding.NameHelp+"; repeat for every guardian, including those who stay")
	fl.StringSliceVar(&f.newGuardians, "add-guardian", nil, guarding.NameHelp+", to serve beside the present ones")
	fl.StringSliceVar(&f.replacedGuardians, "replace-guardian", nil, "replace a guardian who has lost the key (NAME), or with another person (OLD=NEW); invites the successor if need be")
	fl.IntVar(&f.threshold, "threshold", 0, "number of guardians needed to recover the vault or approve a request (default: a majority)")
	fl.BoolVar(&f.requestOnly, "request-only", false, "only submit the request for a change that has to wait; do not try to complete it")
	fl.StringVar(&f.reason, "reason", "", "reason shown to the guardians")
	fl.BoolVar(&f.yes, "yes", false, voidYesHelp+"; with --follow-network, also accept every new operator")
	fl.BoolVar(&f.now, "now", false, "in a store of your own: ask, and make a change at once that would wait")
	fl.BoolVar(&f.upgrade, "upgrade", false, "upgrade the rules to version 2, which allows holds and guarded membership")
	cli.TermFlag(fl, &f.strictHolds, "strict-holds", "", strictHoldsHelp+"; a higher limit waits like a deletion")
	f.past.Define(fl, "unchanged")
	ruleflags.DefineAbsentAfter(fl, &f.following, "unchanged")
	fl.BoolVar(&f.guarded, "guarded-membership", false, guardedHelp+"; =false turns it off, which lowers protection")
}

// Change reads the flags that need no network. Operators are found later.
func (f ChangeFlags) Change() (charters.Change, error) {
	c := charters.Change{Renew: f.renew, Rotate: f.rotate, Upgrade: f.upgrade, RequestOnly: f.requestOnly, Reason: f.reason, Coded: f.Code != ""}
	c.Following = f.following
	alter, err := f.times()
	if err := errors.Join(err, f.past.Check()); err != nil {
		return c, err
	}
	var code erasure.Code
	if f.Code != "" {
		if code, err = erasure.ParseCode(f.Code); err != nil {
			return c, exit.UsageError(err)
		}
	}
	c.Alter = func(ch *ledger.Charter) error {
		for _, set := range alter {
			set(ch)
		}
		if f.Code != "" {
			ch.Code = ledger.Code(code)
		}
		if f.setsGuarded {
			ch.GuardedMembers = f.guarded
		}
		return nil
	}
	return c, nil
}

// times returns what the flags of durations do to a charter.
func (f ChangeFlags) times() ([]func(*ledger.Charter), error) {
	out := []func(*ledger.Charter){func(c *ledger.Charter) {
		if c.Expiry == (ledger.Expiry{}) {
			c.Expiry.Newer = expiryNewer
		}
	}}
	for _, t := range []struct {
		text string
		of   func(*ledger.Charter) *int64
	}{
		{f.retention, func(c *ledger.Charter) *int64 { return &c.Retention }},
		{f.cooling, func(c *ledger.Charter) *int64 { return &c.Cooling }},
		{f.Trash, func(c *ledger.Charter) *int64 { return &c.Trash }},
		{f.strictHolds, func(c *ledger.Charter) *int64 { return &c.StrictHolds }},
		{f.ExpiryAfter, func(c *ledger.Charter) *int64 { return &c.Expiry.After }},
	} {
		if t.text == "" {
			continue
		}
		d, err := cli.ParseSpan(t.text)
		if err != nil {
			return nil, err
		}
		out = append(out, func(c *ledger.Charter) { *t.of(c) = int64(d / time.Second) })
	}
	if f.ExpiryNewer >= 0 {
		out = append(out, func(c *ledger.Charter) { c.Expiry.Newer = f.ExpiryNewer })
	}
	out = append(out, func(c *ledger.Charter) {
		if c.Expiry.After == 0 {
			c.Expiry = ledger.Expiry{}
		}
	})
	return out, nil
}

func changeVault(ctx context.Context, a *cli.App, c charters.Change, f ChangeFlags, request string) error {
	edit, err := f.guardianEdit()
	if err != nil {
		return err
	}
	if edit.Replace, err = successors(ctx, a, f.replacedGuardians); err != nil {
		return err
	}
	if len(f.replacedGuardians) > 0 && len(edit.Replace) == 0 && !f.asksMore {
		return nil
	}
	if f.now {
		if err := ordering.RestartOld(ctx, a); err != nil {
			return err
		}
	}
	s, kit, err := openAsOwner(ctx, a, f.phrase)
	if err != nil {
		return err
	}
	defer s.Close()
	if _, err := s.Replica.Sync(ctx); err != nil {
		return err
	}
	if err := f.operators(&c, func(ref string) (ident.PublicKey, error) { return findOperator(ctx, a, s, ref) }); err != nil {
		return err
	}
	if err := carryRefusals(ctx, s, &c); err != nil {
		return err
	}
	c.Alter = f.past.Alter(longpast.Of(s.Replica.Chain()), c.Alter)
	if request != "" {
		k, err := s.Requests.Case(ctx, request)
		if err != nil {
			return err
		}
		c.Request = k.Request.CID()
	}
	reviewReplacements(a, s, c)
	defer afterHandover(a, s, s.Replica.Charter(), silentMembers(s), kit, f.phrase)
	if len(edit.All)+len(edit.Add)+len(edit.Replace) > 0 {
		return changeGuardians(ctx, a, s, kit.Entropy, edit, c, f.yes)
	}
	if f.now {
		return changeNow(ctx, a, s, kit.Entropy, c, f.yes)
	}
	return applyChange(ctx, a, s, kit.Entropy, c, f.yes)
}

// changeNow is applyChange for the owner of every seat.
func changeNow(ctx context.Context, a *cli.App, s *vault.Session, words seal.Entropy, c charters.Change, yes bool) error {
	owner := ordering.WithWords(a, words, "", yes)
	if err := owner.Check(ctx, s); err != nil {
		return err
	}
	review := func(waiting charters.Changed) error { return ordering.ReviewChange(ctx, a, owner, s, waiting) }
	return ReportOn(ctx, a, s, yes, func() (charters.Changed, error) { return owner.Change(ctx, s, c, review) })
}

// applyChange makes a change, and says what has become of it. With yes it voids requests without asking.
func applyChange(ctx context.Context, a *cli.App, s *vault.Session, words seal.Entropy, c charters.Change, yes bool) error {
	err := ReportOn(ctx, a, s, yes, func() (charters.Changed, error) { return s.Charters.Change(ctx, words, c) })
	if errors.Is(err, charters.ErrUnguarded) && len(c.Admit)+len(c.Add) > 0 {
		next := exit.Explain(err).Hint
		if s.Replica.Charter().Follows() {
			next = remedy.Planf("the operators can bring it in without you, if a quorum of them runs: %v", remedy.Command{"network", "admit", "NAME"})
		}
		return exit.WithRemedy(err, exit.Forbidden, remedy.Stepf("%v; %v", next, health.NextForOwnServer()))
	}
	return err
}

// ReportOn is applyChange for any way to make the change.
func ReportOn(ctx context.Context, a *cli.App, s *vault.Session, yes bool, change func() (charters.Changed, error)) error {
	before, voided := s.Replica.Charter(), reviewVoiding(a, s, yes)
	past := longpast.Of(s.Replica.Chain())
	wasReady := charters.ReadinessOf(s.Replica.Chain(), s.Replica.Options.Now()) == charters.Ready
	out, err := change()
	if unusable := new(charters.UnusableError); errors.As(err, &unusable) {
		out.Unusable = unusable.Operators
	}
	if ledger.Upgrades(before, s.Replica.Charter()) {
		a.Say("the rules are upgraded to version %d: every device, watcher and guardian of this vault now needs a current holdfast, "+
			"and its nodes cannot go back to an older one", s.Replica.Charter().V)
	}
	err = versionHint(err)
	hasNothingToShow := !out.Request.Defined() || errors.Is(err, charters.ErrKeepsRequests)
	if err != nil && !out.Done && hasNothingToShow {
		emitUnusable(a, out.Unusable)
		return err
	}
	if s.Replica.Charter().CID() == before.CID() {
		voided.told = nil
	}
	ReportChange(a, out, voided.told, err)
	if now := s.Replica.Charter(); now.Follow != before.Follow {
		a.Say("%s", cmp.Or(newstext.TrustText(now.Follow), newstext.FollowText(now)))
	}
	if now := longpast.Of(s.Replica.Chain()); now != past {
		a.Say("%s", ruleflags.LongPastText(now))
	}
	if code, better := charters.BestCode(out.Charter); better && out.Charter.Operators() > before.Operators() {
		a.Say("new data keeps the code %v. %d operators allow %v, but removing one of them then needs guardians: %v",
			out.Charter.Coded(), out.Charter.Operators(), code, remedy.Command{"vault", "change", "--code", fmt.Sprintf("%v", code), "--phrase-file", "KIT"})
	}
	if out.Done && len(out.Charter.Secret) > 0 && !ledger.SameShares(before, out.Charter) {
		a.Say("all shares are new: ask each guardian to confirm their share now: %v; invited guardians need none of these flags",
			remedy.Command{"guardian", "confirm", "--key", "FILE", "--vault", s.Replica.Vault().String(), "--bootstrap", "ADDR"})
	}
	if wasReady && charters.ReadinessOf(s.Replica.Chain(), s.Replica.Options.Now()) != charters.Ready && !seats.IsNetwork(before.Network) {
		a.Say("%s; %v says how to be ready for the next loss", health.TextSpent, remedy.Command{"status"})
	}
	if out.Done && ledger.Appoints(before, out.Charter) {
		sayAfterAppointment(ctx, a, s)
	}
	return waitHint(ctx, s, err, out)
}

// findOperator says whom a name was taken to mean: anyone can give himself any name.
func findOperator(ctx context.Context, a *cli.App, s *vault.Session, ref string) (ident.PublicKey, error) {
	key, err := s.Charters.FindOperator(ctx, ref)
	if err == nil && ref != key.String() {
		a.Say("%s is operator %s", ref, key.Short())
	}
	return key, err
}

// operators finds out whom the flags mean.
func (f ChangeFlags) operators(c *charters.Change, find func(ref string) (ident.PublicKey, error)) error {
	for _, list := range []struct {
		refs []string
		to   *[]ident.PublicKey
	}{{f.add, &c.Add}, {f.remove, &c.Remove}, {f.admit, &c.Admit}, {f.expel, &c.Expel}, {f.decline, &c.Decline}, {f.accept, &c.Accept}} {
		for _, ref := range list.refs {
			key, err := find(ref)
			if err != nil {
				return err
			}
			*list.to = append(*list.to, key)
		}
	}
	for _, pair := range f.replace {
		old, other, ok := strings.Cut(pair, "=")
		if !ok {
			return exit.BadValuef("replace", "%q is not OLD=NEW", pair)
		}
		from, err := find(old)
		if err != nil {
			return err
		}
		to, err := find(other)
		if err != nil {
			return err
		}
		if c.Replace == nil {
			c.Replace = map[ident.PublicKey]ident.PublicKey{}
		}
		c.Replace[from] = to
	}
	return nil
}

// ReportChange says what has become of a change.
func ReportChange(a *cli.App, out charters.Changed, voided []messages.Voided, err error) {
	state := "done"
	switch {
	case err != nil && !out.Done:
		state = "waits"
	case !out.Done:
		state = "requested"
	}
	a.ReportFunc(func() cli.Message {
		m := messages.Charter{State: state, Number: out.Charter.Number, Charter: out.Charter.CID().String(), Version: out.Charter.V, Lowers: out.Lowers}
		m.Voided, m.Unusable = voided, unusableOf(out.Unusable)
		if out.Request.Defined() {
			m.Request = out.Request.Hex()
		}
		if r := out.Rescue; len(r.Lost) > 0 {
			m.Rescue = &messages.RescueVotes{Lost: r.Lost, Kept: r.Kept, Needed: r.Needed, Certain: r.Certain}
		}
		return m
	}, func() {
		if out.Done {
			a.Printf("%s %d %s\n", a.Column("charter", "rule set"), out.Charter.Number, out.Charter.CID())
			return
		}
		a.Printf("request %s\n", out.Request.Hex())
		for _, why := range append(out.Lowers, rescueWaits(out)...) {
			a.Say("it waits: %s", why)
		}
	})
}
