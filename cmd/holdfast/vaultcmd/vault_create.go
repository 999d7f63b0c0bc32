package vaultcmd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/ruleflags"
	"holdfast/erasure"
	"holdfast/health/newstext"
	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/internal/visible"
	"holdfast/ledger"
	"holdfast/recovery/keptkit"
	"holdfast/vault"
	"holdfast/vault/charters"
	"holdfast/vault/deletion/longpast"
	"holdfast/vault/follow"
	"holdfast/vault/local"
)

// createFlags are the flags of `vault create`.
type createFlags struct {
	bootstrap                  []string
	network, code, operators   string
	retention, cooling, rights string
	kit, phraseOut, device     string
	guardians                  []string
	untold                     []string // guardians that were not invited, once the vault exists
	threshold                  int
	trash, expiryAfter         string
	expiryNewer                int64
	language, pointer          string
	yes, noPaper               bool
	strictHolds, quota         string
	past                       ruleflags.LongPastFlags
	guarded                    bool
	following                  charters.Following
}

func vaultCreate(a *cli.App) *cobra.Command {
	var f createFlags
	c := &cobra.Command{
		Use: "create NAME [--bootstrap ADDR]", Short: "create a vault and its recovery kit", Args: cli.Exactly(1),
		Long: "Finds operators, writes the vault's rules, has its members accept them, and enrols this machine.\n" +
			"The recovery kit is written before anything is published. holdfast keeps no other copy of the 24\n" +
			"words. Each operator that is left out is named, with the reason.\n\n" +
			"Beside the kit go a page for printing, which is as secret as the kit, and a card for each guardian.\n" +
			"Without --yes, you are then asked for three of the words.",
		Example: "  holdfast vault create shop\n  holdfast vault create shop --bootstrap /ip4/192.0.2.1/tcp/4710/p2p/12D3Koo...\n  holdfast vault create shop --bootstrap net/bootstrap --kit kit.txt --yes\n" +
			"  holdfast vault create shop --bootstrap ADDR --guardian anna.key.pub --guardian ben.key.pub --guardian cleo.key.pub --threshold 2",
		RunE: func(c *cobra.Command, args []string) error {
			create, err := createConfig(a, args[0], f)
			if err != nil {
				return err
			}
			return createHint(runCreate(c.Context(), a, create, f))
		},
	}
	fl := c.Flags()
	fl.StringSliceVar(&f.bootstrap, "bootstrap", nil, "address of a node (multiaddr), or a file with one address per line (default: the nodes of this machine's closed network)")
	fl.StringVar(&f.network, "network", "", "name of the network (default: that of the bootstrap node)")
	fl.StringVar(&f.code, "code", "", "erasure code K/N, such as 4/8 (default: chosen by the number of operators)")
	fl.StringVar(&f.operators, "operators", "", "file with the operators to choose from, one public key per line (default: the current operators of a closed network, or all that are found)")
	cli.TermFlag(fl, &f.retention, "retention", "30d", "minimum time for which every snapshot is kept, such as 30d")
	cli.TermFlag(fl, &f.cooling, "cooling-off", "14d", "waiting time in which a deletion can be vetoed, such as 14d")
	cli.TermFlag(fl, &f.trash, "trash", "7d", "how long nodes keep deleted data, so that a deletion can be undone")
	cli.TermFlag(fl, &f.expiryAfter, "expiry-after", "", "automatic expiry: age after which snapshots can be deleted without guardians, such as 90d (default: never)")
	fl.Int64Var(&f.expiryNewer, "expiry-newer", expiryNewer, "automatic expiry: number of newer complete snapshots of the same device and source that must exist")
	cli.TermFlag(fl, &f.strictHolds, "strict-holds", "0", strictHoldsHelp)
	f.past.Define(fl, "on with --expiry-after")
	ruleflags.DefineAbsentAfter(fl, &f.following, ruleflags.NewVaultsFollow)
	fl.BoolVar(&f.guarded, "guarded-membership", false, guardedHelp)
	fl.StringVar(&f.rights, "rights", string(ledger.Full), "what this machine may do: append, gateway or full")
	quotaFlag(fl, &f.quota)
	fl.StringVar(&f.kit, "kit", "", "where to write the recovery kit (default: NAME-kit.txt)")
	fl.StringVar(&f.phraseOut, "phrase-out", "", "also write the 24 words, without the rest of the kit, to this file")
	fl.StringVar(&f.device, "device", cli.Hostname(), "device name of this machine")
	fl.StringSliceVar(&f.guardians, "guardian", nil, guarding.NameHelp+"; repeat for each guardian, at least twice")
	fl.IntVar(&f.threshold, "threshold", 0, "number of guardians needed to recover the vault or approve a request (default: a majority)")
	fl.BoolVar(&f.yes, "yes", false, "do not ask for confirmation, or for words of the kit")
	fl.BoolVar(&f.noPaper, "no-paper", false, "write neither the kit's page for printing nor the guardians' cards")
	fl.StringVar(&f.pointer, "pointer", "", access.KitPointerHelp)
	guarding.LanguageFlag(c.Flags(), &f.language)
	return c
}

func createConfig(a *cli.App, name string, f createFlags) (vault.CreateOptions, error) {
	f.device = typed.Name(f.device)
	c := vault.CreateOptions{Name: typed.Plain(name), Network: typed.Plain(f.network), Device: f.device, Options: a.Options()}
	err := cli.PlainName("--device", f.device)
	if err != nil {
		return c, err
	}
	if c.Guardians, err = guarding.GuardiansOf(f.guardians); err != nil {
		return c, err
	}
	c.Threshold = f.threshold
	if c.Bootstrap, err = a.Addresses(f.bootstrap); err != nil {
		return c, err
	}
	if f.code != "" {
		if c.Code, err = erasure.ParseCode(strings.NewReplacer(" ", "", "of", "/").Replace(typed.Plain(f.code))); err != nil {
			return c, exit.UsageError(err)
		}
	}
	if c.Rights, err = ledger.ParseRights(f.rights); err != nil || !c.Rights.CanAppend() {
		return c, exit.BadValuef("rights", "%q is not append, gateway or full", f.rights)
	}
	if c.Quota, err = readQuota(f.quota, c.Rights); err != nil {
		return c, err
	}
	if c.Retention, err = cli.ParseSpan(f.retention); err != nil {
		return c, err
	}
	if c.Cooling, err = cli.ParseSpan(f.cooling); err != nil {
		return c, err
	}
	if c.Trash, err = cli.ParseSpan(f.trash); err != nil {
		return c, err
	}
	if err = f.protections(&c); err != nil {
		return c, err
	}
	if c.Expiry, err = f.expiry(); err != nil {
		return c, err
	}
	if err = f.checkTimes(true); err != nil { // the lower bound waits until the plan names the network
		return c, err
	}
	if f.operators != "" {
		if c.Operators, err = cli.ReadOperators(f.operators); err != nil {
			return c, err
		}
	}
	return c, nil
}

// protections reads guarded membership, following, the limit of strict holds and the long past.
func (f createFlags) protections(c *vault.CreateOptions) (err error) {
	c.GuardedMembers, c.Following = f.guarded, f.following
	c.StrictHolds, err = cli.ParseSpan(cmp.Or(f.strictHolds, "0"))
	c.LongPast = f.longPast()
	return errors.Join(err, f.past.Check())
}

// longPast is on by default where automatic expiry could delete the last good backup.
func (f createFlags) longPast() longpast.Rule {
	if f.expiryAfter == "" {
		return f.past.Apply(longpast.Rule{})
	}
	return f.past.Apply(longpast.Default())
}

// expiryNewer is how many newer snapshots automatic expiry asks for, if nothing else is said.
const expiryNewer = 7

// expiry is the automatic expiry that the flags describe; none without --expiry-after.
func (f createFlags) expiry() (ledger.Expiry, error) {
	if f.expiryAfter == "" {
		return ledger.Expiry{}, nil
	}
	after, err := cli.ParseSpan(f.expiryAfter)
	if err == nil && (after < time.Second || f.expiryNewer < 0) {
		err = exit.Usagef("--expiry-after must be at least a second, and --expiry-newer must not be negative")
	}
	return ledger.Expiry{After: int64(after / time.Second), Newer: f.expiryNewer}, err
}

func runCreate(ctx context.Context, a *cli.App, c vault.CreateOptions, f createFlags) error {
	h, err := cli.Home()
	if err != nil {
		return err
	}
	if f.kit == "" {
		f.kit = c.Name + "-kit.txt"
	}
	language, err := guarding.LanguageOf(f.language)
	if err != nil {
		return err
	}
	if f.pointer, err = access.PlaceForKit(f.pointer); err != nil {
		return err
	}
	files := &local.KitFiles{Kit: f.kit, Words: f.phraseOut}
	if err := files.Check(); err != nil {
		return err
	}
	if err := inClosedNetwork(ctx, h, &c); err != nil {
		return err
	}
	confirm := c.Confirm
	if !f.yes {
		confirm = func(p vault.Plan) error { return confirmPlan(a, p) }
	}
	c.Confirm = func(p vault.Plan) error {
		if err := f.checkTimes(ruleflags.AllowsShortTimes(p.Network)); err != nil || confirm == nil {
			return err
		}
		return confirm(p)
	}
	var kit local.Kit
	c.KeepKit = func(k local.Kit) error {
		k.Pointer = f.pointer
		kit = keptkit.WithPlaces(h, k)
		return files.Write(kit)
	}
	p, plan, err := vault.Create(ctx, h, c)
	if err != nil {
		if !errors.Is(err, vault.ErrDeclined) { // the plan has named them
			ShowLeftOut(a, plan.LeftOut)
		}
		emitUnusable(a, plan.LeftOut)
		return errors.Join(err, files.Remove())
	}
	_ = keptkit.NotePaper(h, kit) // otherwise status asks for the places again
	access.HintsAbout(a, p)
	noteMissed(a, h, p.Vault, plan)
	var printed papers
	if !f.noPaper {
		printed = firstPapers(a, language, f.kit, kit, p)
	}
	a.NoteKitFiles(f.kit, f.phraseOut, printed.page)
	f.untold = guarding.Appointed(ctx, a, p.Name, c.Guardians)
	Created(a, p, plan, f, printed)
	if first, err := p.FirstCharter(); err == nil { // it has just been made
		sayOwnQuota(a, c.Quota, p, first)
	}
	if !f.yes {
		askWords(a, kit.Entropy, cmp.Or(printed.page, f.kit))
	}
	return nil
}

// noteMissed keeps operators that could not take data from counting as declined.
func noteMissed(a *cli.App, h local.Home, id ident.CID, plan vault.Plan) {
	var keys []ident.PublicKey
	for _, u := range plan.LeftOut {
		keys = append(keys, u.Operator)
	}
	if err := follow.SaveMissed(h.Dir, id, keys); err != nil {
		a.Warn("%v", err)
	}
}

func Created(a *cli.App, p local.Profile, plan vault.Plan, f createFlags, printed papers) {
	if plan.Thin {
		a.Warn("%d operators for %v: some hold more than one shard of a segment", len(plan.Members), plan.Code)
	}
	if held := newstext.HeldBack(plan.HeldBackBy); !held.IsZero() {
		a.Warn("%v", held)
	}
	a.SayLaw(plan.Law)
	ShowLeftOut(a, plan.LeftOut)
	a.Report(createdMessage{
		ID: p.Vault.String(), Vault: p.Vault.String(), Name: p.Name, Network: plan.Network, Version: plan.Version, Code: plan.Code.String(),
		Members: len(plan.Members), Guardians: len(plan.Guardians), Threshold: plan.Threshold, Law: prose.ListOf(plan.Law),
		AbsentAfter: plan.Follow.AbsentAfter, Kit: f.kit, Device: p.Device.Public().String(), LeftOut: unusableOf(plan.LeftOut), paperFiles: printed.files(),
	}, func() {
		a.Printf("vault %s %s\ncode %v on %d operators\nkit %s\n", p.Name, p.Vault, plan.Code, len(plan.Members), cli.FileName(f.kit))
		showPapers(a, printed)
		guarding.ShowGuardians(a, a.Out, plan.Guardians, plan.Threshold)
		showAlone(a, a.Out, plan)
		if trust := newstext.TrustText(plan.Follow); trust != "" {
			a.Say("%s", trust)
		}
		if past := f.longPast(); past.On() {
			a.Say("%s", ruleflags.LongPastText(past))
		}
		guarding.AskToConfirm(a, p.Vault, len(plan.Guardians), f.untold)
		if f.pointer != "" {
			a.Say("publish at %s the output of: %v", f.pointer, remedy.Command{"vault", "pointer", "--phrase-file", f.kit})
		}
		if printed.page == "" {
			a.Say("print %s and keep it in a safe place, away from this machine; next: %v", f.kit, remedy.Command{"backup", "PATH"})
			return
		}
		a.Say("print %s and keep it in a safe place, away from this machine; then delete it and %s: both hold the words; next: %v",
			printed.page, f.kit, remedy.Command{"backup", "PATH"})
	})
}

// confirmPlan shows the operators with their fingerprints, and asks.
func confirmPlan(a *cli.App, p vault.Plan) error {
	if !cli.Terminal(a.In) {
		return exit.Usagef("cannot ask for confirmation: standard input is not a terminal; use --yes")
	}
	ShowPlan(a, p)
	cli.Writef(a.Err, "create this vault? [y/N] ")
	line, err := bufio.NewReader(a.In).ReadString('\n')
	if err != nil {
		return vault.ErrDeclined
	}
	if !isYes(line) {
		return vault.ErrDeclined
	}
	return nil
}

func ShowPlan(a *cli.App, p vault.Plan) {
	cli.Writef(a.Err, "network %s, code %v: any %d of %d shards rebuild a segment\n", p.Network, p.Code, p.Code.K, p.Code.N)
	for _, m := range p.Members {
		cli.Writef(a.Err, "  operator %-20s %s   zone %s\n", visible.Name(m.Name), m.Operator.Short(), visible.Name(m.Zone))
	}
	ShowLeftOut(a, p.LeftOut)
	for _, line := range p.Law {
		cli.Writef(a.Err, "  law: %s\n", line)
	}
	if trust := newstext.TrustText(p.Follow); trust != "" {
		cli.Writef(a.Err, "%s\n", trust)
	}
	if held := newstext.HeldBack(p.HeldBackBy); !held.IsZero() {
		cli.Writef(a.Err, "%s\n", a.Sprintf("%v", held))
	}
	guarding.ShowGuardians(a, a.Err, p.Guardians, p.Threshold)
	showAlone(a, a.Err, p)
}

// showAlone says what one person with the kit can do where there are no guardians.
func showAlone(a *cli.App, w io.Writer, p vault.Plan) {
	if len(p.Guardians) > 0 {
		return
	}
	when := "in " + prose.FormatSpan(p.Alone) + ", unless the request is vetoed"
	if situation.IsOneStore(ledger.Charter{Network: p.Network, Members: p.Members}) {
		when = "at once, since --now skips the waiting times in a store of your own"
	}
	guard := remedy.Stepf("to require approval, add guardians: %v", remedy.Command{"vault", "change", "--phrase-file", "KIT", "--guardian", "FILE", "--guardian", "FILE"})
	cli.Writef(w, "%s\n", a.Sprintf("the kit alone is enough to delete everything %s; %v", when, guard))
}

// checkTimes refuses the times that the new vault cannot have.
func (f createFlags) checkTimes(allowsShort bool) error {
	for _, t := range []struct {
		flag, text string
		within     ruleflags.TimeRange
	}{
		{"retention", f.retention, ruleflags.TimeRange{Most: ledger.MostRetention}},
		{"cooling-off", f.cooling, ruleflags.TimeRange{Least: ledger.LeastCooling, Most: ledger.MostCooling}},
		{"trash", f.trash, ruleflags.TimeRange{Most: ledger.MostTrash}},
		{"strict-holds", f.strictHolds, ruleflags.TimeRange{Most: ledger.MostStrictHolds}},
	} {
		if _, err := t.within.Parse(t.text, allowsShort); err != nil && t.text != "" {
			return exit.BadValue(t.flag, err)
		}
	}
	return nil
}
