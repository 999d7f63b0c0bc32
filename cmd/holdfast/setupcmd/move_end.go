package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/messages"
	"holdfast/app/move"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/offsite/destination"
	"holdfast/recovery/resume"
	"holdfast/vault/oldvault"
)

func (m *mover) showLost(i move.Item) {
	if m.session.JSON {
		m.session.Emit(moveLostMessage{i.Kind, i.Name, prose.OneLine(i.Err.Error())})
		return
	}
	m.session.WarnAs(messages.WarnNotCarried, "%s %s is not carried: %v", i.Kind.Singular(), i.Name, i.Err)
}

// hintsAbout keeps hints from naming the vault where commands find it anyway.
func (m *mover) hintsAbout(id ident.CID) {
	if usual, _ := m.plan.Home.Find(""); usual != m.plan.Name { // without a usual one the name is needed
		m.session.Hints.About(m.plan.Home, m.plan.Name, id)
		return
	}
	m.session.Hints.ReachedBy(func(r *cli.VaultReach) { r.Name, r.ID = "", "" }) // a job may have named the new vault as it was called before the switch
}

// accept lets the person decide about a copy that may lack something.
func (m *mover) accept(ctx context.Context, r move.Result) error {
	if m.anyway {
		return nil
	}
	if m.session.asks(true) {
		m.showResult(r)
		return m.agree(ctx, "Switch this machine to the new vault anyway? The old one stays readable.")
	}
	m.showResult(r)
	m.emitEnd(nil)
	if m.copy != nil {
		return exit.WithRemedy(m.unproven(r), exit.Explain(m.unproven(r)).Exit,
			remedy.Remedy{Text: "run the same command with another copy, which adds what this one lacks"},
			situation.GivingUp("to go on without that: "+remedy.Here+" with the same --from-offsite and kit", remedy.Command{"vault", "move", "--switch-anyway"}).
				Then(", and then %v", remedy.Command{"setup", "PATH"}))
	}
	return m.unproven(r)
}

// unproven is the end of a run that does not switch, because the copy may lack something.
func (m *mover) unproven(r move.Result) error {
	plan := remedy.Plan{
		{Text: "remove the cause that is named above, and run the same command again"},
		situation.GivingUp("if nodes are gone for good, add --switch-anyway", nil),
	}
	if m.retry != nil {
		plan = remedy.Plan{
			{Text: "remove the cause that is named above, then", Command: m.retry},
			situation.GivingUp("if nodes are gone for good", m.retry.With("--switch-anyway")),
		}
	}
	if r.Lost > 0 {
		lost := prose.Plural(int(r.Lost), "item")
		return exit.WithRemedy(fmt.Errorf("this machine was not switched: %s could not be carried", lost), exit.Unread, plan...)
	}
	return exit.WithRemedy(errors.New("this machine was not switched: the old vault may have data that the new one lacks"), exit.Network, plan...)
}

func (m *mover) showResult(r move.Result) {
	if has := r.Kinds.Handled(); has == "" {
		m.session.say("This run found nothing in the old vault that it could carry.")
	} else {
		m.session.say("The new vault has %s. The copy was read back. The last run carried %s.", has, prose.FormatSize(r.Sent))
	}
	for _, line := range r.Kinds.Omissions() {
		m.session.say("%s", line)
	}
	if r.Lost > 0 {
		m.session.say("NOT CARRIED: %s; the warnings name each.", prose.Plural(int(r.Lost), "item"))
	}
	for _, doubt := range r.Doubts {
		m.session.say("NOT PROVEN to be complete: %s.", doubt)
	}
}

// conclude ends a run whose passes have ended.
func (m *mover) conclude(undone []string) error {
	r := m.move.Result
	m.plan.Written = m.move.Kit()
	if p, err := m.plan.Home.Load(m.plan.Name); err == nil && p.Vault == m.move.New {
		m.plan.Charter, _ = p.FirstCharter() // the vault has been opened with it
		m.hintsAbout(p.Vault)
	}
	m.showResult(r)
	if m.move.Stage != move.Moved {
		m.session.say("This machine still uses the old vault%s. To switch, run the command without --no-switch.",
			prose.Mark(m.goesFirst, ", but its jobs back up into the new one, so keep both kits"))
		if m.emitEnd(nil); !r.Proven() {
			return m.unproven(r)
		}
		return m.errUnfinished()
	}
	m.warnOfOldLocks()
	for _, advice := range move.Stranded(m.plan.Home, m.plan.Name) {
		m.session.Warn("%s", advice)
	}
	var todo []messages.Todo
	if m.copy == nil {
		m.session.say("\nVault %s is moved. On this machine the name %s now means the new vault, for jobs, watch, gateway and access keys too.",
			m.plan.Name, m.plan.Name)
		m.showBehind(r.Behind)
		todo = m.todoAfter(r, undone)
	} else {
		todo = m.concludeCopy(r, undone)
	}
	if m.ofSetup { // it ends with a list of its own, which has the kit
		m.forSetup = slices.Concat(m.session.left, todo)
		m.emitEnd(nil)
		return nil
	}
	todo = slices.Concat(m.session.papersOf(m.plan.Charter), m.session.left, todo)
	m.session.say("\nWhat you still have to do:")
	m.session.showTodo(todo)
	if m.emitEnd(todo); len(undone) > 0 {
		return exit.WithHint(errors.New("the vault is moved, but "+undone[0]), exit.Attention, "the list above has all that is left")
	}
	if m.unsaved {
		return exit.WithHint(errors.New("the vault is moved, but a job has not saved today's files"), exit.Attention, "the list above has all that is left")
	}
	return m.errUnfinished()
}

// warnOfOldLocks is for the off-site copies, which follow the new vault from the switch on.
func (m *mover) warnOfOldLocks() {
	p, err := m.plan.Home.Load(m.plan.Name)
	if err != nil {
		return
	}
	records, _ := destination.Open(m.plan.Home, p).List() // status reports one that cannot be read
	for _, r := range records {
		if old, now := r.Former, m.session.Clock(); old.Vault == m.move.Old && old.LockedUntil.After(now) {
			m.session.Warn("no run will renew the locks of the old vault's copy at %s, so it is locked only until %s; to copy the new vault there now: %v",
				r.Place(), health.Date(old.LockedUntil, now), remedy.Command{"offsite", "run"})
		}
	}
}

// carryLate lists strict holds as the move did, which a plain copy would not.
func (m *mover) carryLate(ctx context.Context) (err error) {
	if m.move.Stage != move.Moved && oldvault.Is(m.plan.Home, m.move.Name) {
		return exit.WithRemedy(fmt.Errorf("--late continues only the last move, and that was not out of %s", m.move.Name), exit.Usage,
			remedy.Stepf("to copy its snapshots instead: %v", remedy.Command{"copy", "--vault", m.move.Name, "--to", "NEW"}))
	}
	if m.move.Stage != move.Moved {
		return exit.Usagef("--late is for a vault that has been moved; run the command without it")
	}
	if m.move.Result, err = m.move.CarryLate(ctx); err != nil {
		return err
	}
	r := m.move.Result
	m.showResult(r)
	if m.emitEnd(nil); r.Lost > 0 {
		return exit.WithHint(fmt.Errorf("%s could not be carried", prose.Plural(int(r.Lost), "item")), exit.Unread, "the warnings say why")
	}
	if !r.Proven() {
		return exit.WithHint(errors.New("the old vault may have data that the new one lacks"), exit.Network, "remove the cause that is named above, and run the same command again")
	}
	if !r.Behind.Quorum && m.copy == nil {
		m.session.showTodo(m.endOfOld(r))
	}
	return nil
}

func (m *mover) showBehind(b move.Behind) {
	m.session.say("\nNothing was deleted. The old vault is now called %s, and these stayed in it:", m.move.OldName)
	item := func(is bool, text string) {
		if is {
			m.session.line("  - %s", text)
		}
	}
	item(true, "the ledger, which old receipts refer to, with its requests, news and drills; the copies have new snapshot IDs")
	item(b.Past, "the past of the buckets: a rewind in the new vault reaches back only to this move, and to held states")
	item(!m.move.BucketsAt.IsZero(), "all writes to the buckets after "+typed.FormatTime(m.move.BucketsAt))
	item(b.Deleted > 0, prose.Plural(b.Deleted, "deleted snapshot")+", which may still be in the trash")
	item(b.Checkpoints > 0, prose.Plural(b.Checkpoints, "checkpoint")+" that later snapshots have replaced")
	item(b.NoRoom > 0, fmt.Sprintf("the snapshots and held states that had no room (%d), with their holds", b.NoRoom))
	item(b.Buckets, "the buckets, which had no room, with their locks")
	item(len(m.move.Leave) > 0, "the strict holds and locks of "+strings.Join(m.move.Leave, ", "))
	item(len(m.move.Skip) > 0, "the data of "+strings.Join(m.move.Skip, ", "))
	if b.Quorum {
		m.session.say("The old vault keeps its space until its data is deleted in the usual way, with its waiting times.")
	} else {
		m.session.say("The old vault has no quorum, so nothing can be deleted from it, and it keeps its space on the remaining nodes.")
	}
	m.session.say("Anyone who has the old words can still read the old vault, but not the new one.")
}

// isReplaced reports whether a device is a lost machine whose work this one has taken over.
func (m *mover) isReplaced(d move.Device) bool {
	record, _ := m.plan.Successor().Book().Load() // without it the device is listed
	return slices.ContainsFunc(record.Machines, func(l resume.Lost) bool { return l.IsGone() && l.Device == d.Key })
}

func (m *mover) todoAfter(r move.Result, undone []string) (all []messages.Todo) {
	add := func(kind, text string, items ...string) {
		all = append(all, messages.Todo{Kind: kind, Message: text, Items: prose.ListOf(items)})
	}
	for _, text := range undone {
		add("fix_switch", "Fix this: "+text+".")
	}
	if people := guarding.Serving(m.plan.Charter); len(people) > 0 {
		add("tell_guardians", "Ask each guardian to confirm their share of the new vault. An invited one needs no flags:",
			remedy.Command{"guardian", "confirm", "--key", "FILE", "--vault", m.move.New.String(), "--bootstrap", "ADDR"}.String())
	}
	late := remedy.Command{"vault", "move", "--late", "--vault", m.plan.Name}.Step()
	devices := slices.DeleteFunc(slices.Clone(r.Behind.Devices), m.isReplaced)
	for _, d := range devices {
		commands := []string{remedy.Command{"vault", "join", "--name", "NAME", "--rights", string(d.Rights), "--phrase-file", "NEW-KIT"}.String()}
		if d.Gateway {
			add("copy_late", "If a gateway still runs on device "+d.Name+", stop it. Then carry its last writes, on this machine:", late.String())
			commands = append(commands, remedy.Command{"serve", "s3", "--vault", "NAME", "--take-over", "--phrase-file", "NEW-KIT"}.String())
		}
		add("join_device", "Device "+d.Name+" still uses the old vault. If it is yours, it must join the new one, and name that in its jobs"+
			prose.Mark(d.Gateway, ". Copy its s3-keys.toml and ipfs-tokens.toml into the new vault's folder")+":", commands...)
	}
	if len(devices) > 0 {
		add("copy_late", "Afterwards carry the backups that those devices have made meanwhile:", late.String())
	}
	add("restart", "Restart a gateway, watch, page or mount that you have started by hand.")
	add("keep_old", "Keep the old nodes until the new kit is off this machine and the new vault passes this check"+prose.Mark(r.Thin, ", which it does not yet")+":",
		remedy.Command{"status", "--exit-code", "--vault", m.plan.Name}.String())
	if move.SourceOf(m.plan.Home, m.move.New).Whole && destination.Any(m.plan.Home, m.plan.Name) {
		add("keep_old_kit", "Keep the old kit as long as the old vault has off-site copies. Check that each copy of the new vault becomes complete:", remedy.Command{"offsite", "list", "--vault", m.plan.Name}.String())
	}
	return append(all, m.endOfOld(r)...)
}
