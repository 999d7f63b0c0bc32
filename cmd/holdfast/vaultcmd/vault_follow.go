package vaultcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/internal/remedy"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/seal"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/follow"
	"holdfast/vault/holders"
	"holdfast/vault/local"
)

const followHelp = "In a closed network, --follow-network gathers the arrivals, departures and renewals that are due into\n" +
	"one change. You confirm each new operator: on a terminal, or with --accept or --yes. A new operator takes\n" +
	"a seat of your own store, if you have one, and the kit's file then gets the new addresses. One such seat\n" +
	"does not protect against the loss of your machine; with one friend, see holdfast offsite keep."

// followFlags are the flags of `vault change --follow-network`.
type followFlags struct {
	on, dryRun      bool
	accept, decline []string
}

func (f *followFlags) define(fl *pflag.FlagSet) {
	fl.BoolVar(&f.on, "follow-network", false, "make the changes that the closed network's arrivals and departures call for")
	fl.BoolVar(&f.dryRun, "dry-run", false, "with --follow-network: show the change and make none; needs no recovery kit")
	fl.StringSliceVar(&f.accept, "accept", nil, "take back --decline for this operator, by name or fingerprint; with --follow-network, also confirm it")
	fl.StringSliceVar(&f.decline, "decline", nil, "bring this operator in neither now nor later, by name or fingerprint; needs --follow-network unless the vault follows its operators")
}

// check refuses flags that do not go together.
func (f followFlags) check(c *cobra.Command, args []string) (err error) {
	own, shared := []string{"dry-run"}, []string{"accept", "decline", "follow-network", "phrase-file", "yes", "reason", "request-only"}
	c.LocalNonPersistentFlags().VisitAll(func(flag *pflag.Flag) {
		switch {
		case !flag.Changed || slices.Contains(shared, flag.Name) || f.on == slices.Contains(own, flag.Name):
		case f.on:
			err = exit.Usagef("--follow-network does not go with --%s; make that change on its own", flag.Name)
		default:
			err = exit.Usagef("--%s needs --follow-network", flag.Name)
		}
	})
	if f.on && len(args) > 0 {
		return exit.Usagef("--follow-network takes no REQUEST; repeat the command as it was, or give the request alone")
	}
	return err
}

var (
	errUnconfirmed = errors.New("nothing was changed, because a new operator is not confirmed")
	errCannotApply = errors.New("a change is due, and cannot be made now")
	errNotAgreed   = errors.New("declined, so nothing was changed")
)

// following is one run of `vault change --follow-network`.
type following struct {
	*cli.App
	followFlags
	change  ChangeFlags
	session *vault.Session
	facts   follow.Facts
	skip    []ident.PublicKey // newcomers that are left for another day
	named   []ident.PublicKey // by --decline
	kit     *local.Kit        // once it is read
}

func followNetwork(ctx context.Context, a *cli.App, flags followFlags, change ChangeFlags) error {
	s, _, err := a.Synced(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	facts, list, err := follow.Gather(ctx, s)
	if errors.Is(err, pass.ErrUnclaimed) {
		return cli.OrReplace(err, exit.Usage, "name the operators yourself")
	}
	if err != nil {
		return err
	}
	r := &following{App: a, followFlags: flags, change: change, session: s, facts: facts}
	if err := r.takeNames(list); err != nil {
		return err
	}
	if err := r.recordRefusals(ctx); err != nil {
		return err
	}
	if err := r.awaitGuardians(ctx); err != nil {
		return err
	}
	r.adviseOnGrowth(r.plan())
	r.adviseOnSilentSeat(r.plan())
	if plan := r.plan(); r.dryRun || !plan.Has(follow.Included) {
		return r.preview(ctx, plan)
	}
	if err := s.Charters.CheckKnownQuorum(ctx); err != nil {
		return err
	}
	kit, err := r.readKit()
	if err != nil {
		return err
	}
	defer afterHandover(a, s, s.Replica.Charter(), facts.Silent, kit, change.phrase)
	return r.apply(ctx, kit.Entropy)
}

// readKit reads the kit once, since it may come from standard input.
func (r *following) readKit() (local.Kit, error) {
	if r.kit != nil {
		return *r.kit, nil
	}
	kit, err := r.ReadKit(r.change.phrase)
	if err != nil {
		return kit, err
	}
	r.kit = &kit
	return kit, r.session.Replica.CheckWords(kit.Entropy)
}

func (r *following) plan() follow.Plan { return r.facts.Plan(r.skip...) }

// pending returns the open request for the first guardians, if there is one.
func (r *following) pending(ctx context.Context) holders.Pending {
	open, _ := r.session.Requests.OpenCases(ctx) // a change asks again, and names what it voids
	return requests.PendingFor(open, r.session.Replica.Charter())
}

func (r *following) nextWithoutGuardians(ctx context.Context) string {
	next := health.NextWhileWaiting(r.session.Replica.Charter(), r.pending(ctx), health.FollowNetwork()).String()
	isRefusedNewcomer := func(s follow.Step) bool { return s.Kind == follow.Arrives && s.Outcome == follow.NeedsGuardians }
	if slices.ContainsFunc(r.plan().Steps, isRefusedNewcomer) {
		next += "; " + health.NextForOwnServer().String()
	}
	needsAdmission := func(s follow.Step) bool {
		_, brings := s.Newcomer()
		hasNewServer := brings || s.Kind == follow.NewNode
		return hasNewServer && s.Outcome == follow.NeedsGuardians
	}
	if r.session.Replica.Charter().Follows() && slices.ContainsFunc(r.plan().Steps, needsAdmission) {
		return fmt.Sprintf("the operators can bring the new server in without you, if a quorum of them runs: %v; otherwise, %s", remedy.Command{"network", "admit", "NAME"}, next)
	}
	return next
}

// awaitGuardians keeps a mere arrival from voiding the request for the guardians that an urgent change needs.
func (r *following) awaitGuardians(ctx context.Context) error {
	plan := r.plan()
	urgent := slices.ContainsFunc(plan.Steps, func(s follow.Step) bool { return s.Urgent && s.Taken() })
	mayWait := !urgent && plan.Has(follow.NeedsGuardians)
	if r.dryRun || !mayWait || r.pending(ctx).Appoints == nil {
		return nil
	}
	return exit.WithHint(cli.Waiting{Err: charters.ErrUnguarded, Text: "nothing was changed, because the vault's first guardians are not appointed yet"},
		exit.Forbidden, r.nextWithoutGuardians(ctx))
}

func (r *following) asks() bool { return !r.change.yes && r.IsInteractive() }

// takeNames reads --accept and --decline. Once a newcomer is named, the others are left for another day.
func (r *following) takeNames(list *network.List) error {
	accepted, err := operatorsIn(list, "--accept", r.accept)
	if err != nil {
		return err
	}
	declined, err := operatorsIn(list, "--decline", r.decline)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(declined, func(o ident.PublicKey) bool { return slices.Contains(accepted, o) }) {
		return exit.Usagef("--accept and --decline name the same operator")
	}
	r.facts.Accepted, r.named = accepted, declined
	var others []ident.PublicKey
	arrivals := slices.DeleteFunc(r.facts.Due(), func(i follow.Item) bool { return i.Kind != follow.Arrives })
	for _, i := range arrivals {
		if !slices.Contains(accepted, i.Key) {
			others = append(others, i.Key)
		}
	}
	if len(others) < len(arrivals) && !r.change.yes {
		r.skip = others
	}
	return r.remember(declined...)
}

func operatorsIn(list *network.List, flag string, refs []string) (keys []ident.PublicKey, err error) {
	for _, ref := range refs {
		p, err := list.Find(ref)
		if err != nil {
			return nil, exit.Usagef("%s: %w", flag, err)
		}
		if !p.Operator {
			return nil, exit.Usagef("%s: %s is a merchant, and holds no shards", flag, p.Label)
		}
		keys = append(keys, p.Key)
	}
	return keys, nil
}

// remember adds operators to the declined ones, and takes the accepted ones off. A preview saves nothing.
func (r *following) remember(declined ...ident.PublicKey) error {
	before := r.facts.Declined
	r.facts.Declined = slices.DeleteFunc(slices.Concat(before, declined), func(o ident.PublicKey) bool { return slices.Contains(r.facts.Accepted, o) })
	if r.dryRun || slices.Equal(before, r.facts.Declined) {
		return nil
	}
	return r.session.Charters.SetDeclined(r.facts.Declined)
}

// preview shows a plan that is not carried out. Outside a dry run it fails if something is due and cannot be done.
func (r *following) preview(ctx context.Context, plan follow.Plan) error {
	if err := r.session.Charters.CheckView(); err != nil && !plan.Change.Renew { // a rescue has no quorum
		return err
	}
	ShowFollowing(r.App, plan)
	switch {
	case plan.Has(follow.Included):
		outlook, err := r.session.Charters.Foresee(ctx, seal.Entropy{}, plan.Change)
		if err == nil {
			_, err = reviewVoiding(r.App, r.session, true).ReviewVoiding(ctx, outlook.Voids)
			r.Say("this was a preview; %v", r.afterPreview())
		}
		return err
	case r.dryRun:
		return nil
	case plan.Has(follow.NeedsGuardians):
		return exit.WithHint(charters.ErrUnguarded, exit.Forbidden, r.nextWithoutGuardians(ctx))
	case plan.Has(follow.NeedsOperator, follow.Unusable):
		return exit.WithHint(errCannotApply, exit.Failed, "run the same command again when another operator has joined and its node is up")
	}
	return nil
}

func (r *following) afterPreview() remedy.Remedy {
	if r.session.Replica.Voters().LacksAnswers() {
		return remedy.Stepf("the vault lacks the quorum for a change, and %v says what to do first", remedy.Command{"status"})
	}
	return remedy.Stepf("to make the change: %v", health.HintFollow())
}

// apply makes the part that passes soonest, and then asks for the rest.
func (r *following) apply(ctx context.Context, words seal.Entropy) error {
	for {
		plan, err := r.confirmed(ctx)
		if err != nil {
			return err
		}
		if !plan.Has(follow.Included) {
			return r.preview(ctx, plan)
		}
		ShowFollowing(r.App, plan)
		removesOperators := len(plan.Change.Expel)+len(plan.Change.Replace) > 0
		if r.asks() && removesOperators && !isYes(r.ask(ctx, "make this change? [y/N] ")) {
			return errNotAgreed
		}
		plan.Change.Reason, plan.Change.RequestOnly = r.change.reason, r.change.requestOnly
		before := r.session.Replica.Charter()
		err = applyChange(ctx, r.App, r.session, words, plan.Change, r.change.yes)
		renewsKit := len(follow.HandedOver(r.session.Replica.Chain(), before)) > 0
		changed := err == nil && r.session.Replica.Charter().CID() != before.CID()
		if changed && removesOperators && !renewsKit {
			r.Say("the kit has the addresses of the old operators; print a new one: %v", remedy.Command{"vault", "paper", "--phrase-file", "KIT"})
		}
		if err == nil && plan.Has(follow.NeedsGuardians) {
			r.Say("next: %s", r.nextWithoutGuardians(ctx))
		}
		if err != nil || !plan.Has(follow.Later) || r.session.Replica.Charter().CID() == before.CID() {
			return err
		}
		r.facts.Update(r.session)
		r.facts.Lost = nil // the change has asked for new keys, so each round leaves less to do
	}
}

// confirmed returns a plan that brings in only operators that the owner has confirmed.
func (r *following) confirmed(ctx context.Context) (follow.Plan, error) {
	for {
		plan := r.plan()
		i := slices.IndexFunc(plan.Steps, func(s follow.Step) bool {
			n, brings := s.Newcomer()
			if !brings || !s.Taken() {
				return false
			}
			accepted := r.change.yes || slices.Contains(r.facts.Accepted, n.Key)
			return !accepted
		})
		if i < 0 {
			return plan, nil
		}
		n, _ := plan.Steps[i].Newcomer()
		if !r.asks() {
			ShowFollowing(r.App, plan)
			return plan, exit.WithHint(errUnconfirmed, exit.Usage,
				fmt.Sprintf("ask %s for its fingerprint; then add --accept %s or --decline %[2]s to the command, or --yes to accept all", n.Name, n.Key.Short()))
		}
		if err := r.askAbout(ctx, n); err != nil {
			return plan, err
		}
	}
}

// askAbout has the owner accept or decline a newcomer. Any other answer ends the command, since a plan without
// the newcomer may shrink the vault.
func (r *following) askAbout(ctx context.Context, n follow.Item) error {
	cli.Writef(r.Err, "%s. Ask it for its fingerprint, and whether the same person runs another operator here.\n", n.Text())
	switch answer := r.ask(ctx, "trust it with this vault's shards? [y/n] "); {
	case isYes(answer):
		r.facts.Accepted = append(r.facts.Accepted, n.Key)
		return nil
	case answer == "n" || answer == "no":
		r.named = []ident.PublicKey{n.Key}
		return errors.Join(r.remember(n.Key), r.recordRefusals(ctx))
	}
	return exit.WithHint(errUnconfirmed, exit.Failed, "run the same command again, and answer y or n")
}

func (r *following) ask(ctx context.Context, question string) string {
	cli.Writef(r.Err, "%s", question)
	line, _ := r.ReadKeys(ctx, 0) // no answer is no consent
	return strings.ToLower(strings.TrimSpace(string(line)))
}
