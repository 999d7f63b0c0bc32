package releasecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/ordering"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/health/newstext"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/snapshot/retention"
	"holdfast/vault"
	"holdfast/vault/catalog"
	"holdfast/vault/deletion/forget"
	"holdfast/vault/deletion/requests"
)

func ForgetCommand(a *cli.App) *cobra.Command {
	var f deleting.ForgetFlags
	var now ordering.Flags
	var warnRepeated func()
	c := &cobra.Command{
		Use: "forget [SNAP...]", Short: "delete snapshots, by ID or by --keep-* rules",
		Long: "Name the snapshots to delete, or choose with --keep-* which to keep. Keep rules apply to each\n" +
			"machine, host and set of paths separately, or as --group-by says. Each of these sources always\n" +
			"keeps its newest complete snapshot that is not empty.\n\n" +
			"Without --apply the command only prints a list. With --apply it requests the\n" +
			"deletion. Snapshots that automatic expiry covers, and no hold, are deleted at once. The others\n" +
			"wait for the guardians' approval and the cooling-off period, and any guardian can veto. Once the\n" +
			"request has passed, the same command or holdfast release run carries it out.\n\n" +
			"With --keep-* the command can run every night: it requests only what may be deleted now, carries\n" +
			"out requests that have passed, leaves the rest for a later run, and exits with 0. It sends the\n" +
			"guardians one request at a time. A snapshot whose deletion was vetoed or undone is requested\n" +
			"again only if you name it. For named snapshots, exit code 14 means that the request is still\n" +
			"waiting.\n\n" +
			"In a store of your own, --now with the kit asks, deletes for good, and frees the space today.",
		Example: "  holdfast forget --keep-daily 7 --keep-weekly 4 --keep-monthly 12\n  holdfast forget --keep-last 30 --apply\n  holdfast forget --group-by host,tags --keep-within-daily 1m --keep-within-monthly 2y6m\n  holdfast forget 9e07c1aa --apply --reason \"wrong folder\"\n  holdfast forget 9e07c1aa --now --phrase-file kit.txt",
		RunE: func(c *cobra.Command, args []string) error {
			f.EmptyTag = a.LikeRestic()
			if err := f.Finish(args); err != nil {
				return err
			}
			warnRepeated()
			if now.Now {
				return forgetNow(c.Context(), a, args, f, now.Yes)
			}
			if a.CheckOnly {
				return cli.ErrChecked
			}
			choice, err := runForget(c.Context(), a, args, f)
			isPreview := !f.Apply && !f.Hold
			if err == nil && isPreview && len(choice.Leave) > 0 {
				a.SayNow()
			}
			return err
		},
	}
	warnRepeated = defineForget(a, c, &f, &now)
	return c
}

func defineForget(a *cli.App, c *cobra.Command, f *deleting.ForgetFlags, now *ordering.Flags) (warnRepeated func()) {
	fl := c.Flags()
	KeepFlags(cli.KeyFlags{Set: fl}, f)
	fl.BoolVar(&f.Apply, "apply", false, "request the deletion, and carry out what is allowed now (default: only print the list)")
	fl.BoolVar(&f.Prune, "prune", false, "the same as --apply: nodes free the space by themselves")
	fl.BoolVarP(&f.DryRun, "dry-run", "n", false, "only print the list, even with --apply or --prune")
	fl.StringVar(&f.Reason, "reason", "", "reason shown to the guardians")
	fl.StringVar(&f.Phrase, "phrase-file", "", "sign the request as the owner: file with the kit or the 24 words; - for standard input")
	now.Define(fl)
	c.MarkFlagsMutuallyExclusive("now", "hold")
	warnRepeated = watchRepeatedRules(a, fl)
	var filters cobra.Command
	snaps.FilterFlags(&filters, &f.Filter)
	filters.Flags().Lookup("host").Shorthand = "" // -H is --keep-hourly
	fl.AddFlagSet(filters.Flags())
	return warnRepeated
}

func runForget(ctx context.Context, a *cli.App, args []string, f deleting.ForgetFlags) (forget.Choice, error) {
	s, _, err := a.SyncedPromptly(ctx)
	if err != nil {
		return forget.Choice{}, err
	}
	defer s.Close()
	if f.Apply {
		holdObjectsFirst(ctx, a, s)
	}
	choice, err := s.Forget.Choose(ctx, forget.Forget{Refs: args, Filter: f.Filter, Policy: f.Policy, Early: f.Phrase != ""})
	if err != nil {
		return forget.Choice{}, err
	}
	return choice, followChoice(ctx, a, s, choice, f, len(args) > 0)
}

// followChoice prints a choice, and with --apply carries it out. Named says that IDs have made it, and not rules.
func followChoice(ctx context.Context, a *cli.App, s *vault.Session, choice forget.Choice, f deleting.ForgetFlags, named bool) error {
	if err := checkKeepTag(a, f, choice); f.Apply && err != nil {
		return err
	}
	if a.IsResticJSON() {
		a.EmitDocument(resticChoice(choice))
		for _, snap := range choice.Closed {
			a.Warn("kept: %s", snaps.ClosedLine(snap))
		}
		defer a.Divert()() // the document stays alone on standard output
	} else {
		PrintChoice(a, choice)
	}
	snaps.TellUnmatchedFilter(ctx, s, f.Filter, a.Warn)
	warnUnmatchedTags(a, f, choice)
	for _, k := range choice.Contested {
		kept := choice.Spares(k)
		a.Warn("request %.8s asks to delete %s that this policy keeps, such as %.8s; it is not carried out here; next: %v",
			k.ID(), prose.Plural(len(kept), "snapshot"), kept[0], remedy.Command{"release", "show", fmt.Sprintf("%.8s", k.ID())})
	}
	if err := checkAskedVersions(ctx, s, choice); err != nil {
		return err
	}
	var unheld error // it ends the command, but stops no deletion of other snapshots
	if f.Hold {
		unheld = holdKept(ctx, a, s, choice, !f.Apply)
	}
	if !f.Apply {
		needsKit := named && len(s.Replica.Charter().Guardians) == 0
		tellPreview(a, choice, f.DryRun, needsKit && f.Phrase == "")
		return nil
	}
	if err := deleting.AskFor(ctx, a, s, choice.Unasked(), f); err != nil {
		return errors.Join(unheld, err)
	}
	if named {
		return deleting.RunNamed(ctx, a, s, choice)
	}
	return errors.Join(unheld, runPolicy(ctx, a, s, choice))
}

func checkKeepTag(a *cli.App, f deleting.ForgetFlags, c forget.Choice) error {
	if !f.DryRun && a.LikeRestic() && slices.ContainsFunc(c.Groups, f.Policy.MissesGroup) {
		return exit.Usagef("--keep-tag is the only rule, and matches no snapshot of a group; nothing was deleted; check the tag with --dry-run, or add --keep-last 1")
	}
	return nil
}

func warnUnmatchedTags(a *cli.App, f deleting.ForgetFlags, c forget.Choice) {
	for _, tags := range f.Policy.UnmatchedTags(c.Groups) {
		a.Warn("--keep-tag %q keeps nothing: no snapshot has it", strings.Join(tags, ","))
	}
}

// checkAskedVersions refuses to delete a snapshot whose original or replacement is to go too, unless both are named.
func checkAskedVersions(ctx context.Context, s *vault.Session, c forget.Choice) error {
	versions, err := s.Forget.AskedVersions(ctx, c)
	if err != nil {
		return fmt.Errorf("look for other versions of these snapshots: %w", err)
	}
	if len(versions) == 0 {
		return nil
	}
	v := versions[0]
	return exit.WithRemedy(fmt.Errorf("nothing was changed: request %.8s asks to delete %.8s, another version of snapshot %.8s, so both would go", v.Request.Hex(), v.Other, v.Named),
		exit.Usage,
		remedy.Stepf("to delete both, name both; to keep %.8s, first run: %v", v.Other, remedy.Command{"release", "veto", fmt.Sprintf("%.8s", v.Request.Hex())}))
}

// tellPreview says that nothing was changed. A script made for restic expects otherwise, and gets a warning.
func tellPreview(a *cli.App, c forget.Choice, dryRun, lacksKit bool) {
	if len(c.Unasked()) > 0 {
		deleting.SayWhatCopiesKeep(a)
	}
	tell, next := a.Say, "with --apply"+prose.Mark(lacksKit, " --phrase-file KIT")
	if dryRun {
		next += " and without --dry-run"
	} else if a.LikeRestic() {
		tell = a.Warn
	}
	tell("%s would be requested for deletion%s; nothing was changed; next: run the same command %s", prose.Plural(len(c.Unasked()), "snapshot"), later(c, ", "), next)
}

// later says how many snapshots a policy leaves for a later run, behind a separator; nothing
// if there are none.
func later(c forget.Choice, separator string) string {
	if len(c.Later) == 0 {
		return ""
	}
	var first time.Time
	for _, w := range c.AllWaits {
		if !w.Until.IsZero() && (first.IsZero() || w.Until.Before(first)) {
			first = w.Until
		}
	}
	text := fmt.Sprintf("%s%d left for a later run", separator, len(c.Later))
	if !first.IsZero() {
		text += ", to be deleted after " + typed.FormatTime(first) + " at the earliest"
	}
	return text
}

// runPolicy carries out what has passed of what a policy lets go of, and what earlier
// requests have freed together. What waits is said, and is no failure: the same command goes
// on with it on another night.
func runPolicy(ctx context.Context, a *cli.App, s *vault.Session, c forget.Choice) error {
	if a.Stranded != nil {
		a.Stranded(c.Stranded)
	}
	waiting, err := deleting.CarryOut(ctx, a, s, func(k requests.Case) bool {
		covers := c.Covers(k)
		if !covers && c.Concerns(k) && k.State.Open() && len(c.Spares(k)) == 0 {
			a.Say("request %.8s also names snapshots outside this selection, and is not carried out; next: %v",
				k.ID(), remedy.Command{"release", "show", fmt.Sprintf("%.8s", k.ID())})
		}
		return covers
	})
	if err == nil {
		err = deleting.RunLeftover(ctx, a, s)
	}
	if err != nil {
		return err
	}
	for _, k := range waiting {
		a.Say("request %.8s is %s: %s; the same command carries it out when it has passed", k.ID(), k.State, k.Why)
		if k.NeedsAttention() {
			a.Say("%s; %v", newstext.WaitsFor(k, s.Replica.Charter()), newstext.WhoMayVeto(k, s.Replica.Charter()))
		}
	}
	if text := later(c, ""); text != "" {
		a.Say("%s", text)
	}
	return nil
}

// PrintChoice lists each snapshot under the heading of its source. Those without a known source come
// before the first heading. JSON has no headings, and lists all that is kept first.
func PrintChoice(a *cli.App, c forget.Choice) {
	if a.JSON || len(c.Groups) == 0 {
		for _, g := range c.Groups {
			printKept(a, g)
		}
		printKeptClosed(a, c.Closed)
		printLeaving(a, c, c.Leave)
		return
	}
	printKeptClosed(a, c.Closed)
	for i, leave := range c.LeaveByGroup() {
		g := c.Groups[i]
		printGroupHeading(a, g)
		printKept(a, g)
		printLeaving(a, c, leave)
	}
}

func printGroupHeading(a *cli.App, g retention.Group) {
	if !g.By.AnyHost {
		a.Printf("host %s  ", g.Host)
	}
	if !g.By.AnyPaths {
		a.Printf("paths %s  ", strings.Join(g.Paths, " "))
	}
	if g.By.Tags {
		a.Printf("tags [%s]  ", strings.Join(g.Tags, ","))
	}
	a.Printf("%s %s\n", a.Column("device", "machine"), g.Device)
}

func printKept(a *cli.App, g retention.Group) {
	for _, d := range g.Decisions {
		if d.Stays() {
			printDecision(a, decision{id: d.ID, at: d.Time, action: "keep", why: d.Reasons})
		}
	}
}

func printKeptClosed(a *cli.App, closed []catalog.Snapshot) {
	for _, snap := range closed {
		a.Reportf(forgetMessage{ID: snap.ID(), ShortID: snap.ID()[:8], Action: "keep", Closed: prose.OneLine(snap.Closed.Error())},
			"  %-7s  %s\n", "keep", snaps.ClosedLine(snap))
	}
}

func printLeaving(a *cli.App, c forget.Choice, leave []catalog.Snapshot) {
	for _, snap := range leave {
		d := decision{id: snap.ID(), at: snap.When(), action: "forget"}
		if id, refused := c.Refused[snap.Link.CID]; refused {
			d.action, d.request = "refused", id.Hex()
		}
		if id, asked := c.Asked[snap.Link.CID]; asked {
			d.action, d.request = "asked", id.Hex()
		}
		if w, ok := c.Later[snap.Link.CID]; ok {
			all := c.AllWaits[snap.Link.CID]
			d.why, d.notBefore, d.deletable = []string{waitText(all)}, w.Until, all.Until
		}
		printDecision(a, d)
	}
}

// waitText says why a snapshot is asked for on a later run.
func waitText(w forget.Wait) string {
	if w.Until.IsZero() {
		return "later: " + w.Why
	}
	return fmt.Sprintf("not before %s: %s", typed.FormatTime(w.Until), w.Why)
}

// decision is what becomes of one snapshot: keep, forget, asked for already, or refused
// before, which a policy does not ask for again.
type decision struct {
	id        string
	at        time.Time
	action    string
	why       []string
	request   string
	notBefore time.Time // when it is asked for; zero for now, or if no clock tells
	deletable time.Time // when all its waits can be over; likewise
}

// forgetMessage is printed by forget for each snapshot that it has judged.
type forgetMessage struct {
	ID        string    `json:"id"` // of the snapshot
	ShortID   string    `json:"short_id"`
	Time      *cli.Time `json:"time,omitzero"`       // absent with closed
	Action    string    `json:"action"`              // keep, forget, asked (a request exists) or refused (one was vetoed or undone)
	Reasons   []string  `json:"reasons,omitempty"`   // why it is kept, or left for a later run
	Request   string    `json:"request,omitempty"`   // with asked and refused
	NotBefore *cli.Time `json:"not_before,omitzero"` // when a later run may request it
	Deletable *cli.Time `json:"deletable,omitzero"`  // when later runs can have deleted it, with all waits counted
	Closed    string    `json:"closed,omitempty"`    // why this machine cannot open it
}

func (forgetMessage) MessageType() string { return "forget" }

func printDecision(a *cli.App, d decision) {
	a.Report(forgetMessage{
		ID: d.id, ShortID: d.id[:8], Time: new(cli.Time(d.at)), Action: d.action, Reasons: d.why, Request: d.request,
		NotBefore: cli.TimeIfSet(d.notBefore), Deletable: cli.TimeIfSet(d.deletable),
	}, func() {
		why := strings.Join(d.why, ", ")
		if d.request != "" {
			why = "request " + d.request[:8]
		}
		a.Printf("  %-7s  %s  %s  %s\n", d.action, d.id[:8], typed.FormatTime(d.at), why)
	})
}
