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
	"holdfast/health"
	"holdfast/health/situation"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
)

func (m *mover) show(event move.Event) {
	switch e := event.(type) {
	case move.Step:
		m.session.Say("%s", e.Text)
	case move.NotCarried:
		i := e.Item
		m.session.Report(moveLostMessage{i.Kind, i.Name, prose.OneLine(i.Err.Error())}, func() {
			m.session.WarnAs(messages.WarnNotCarried, "%s %s is not carried: %v", i.Kind.Singular(), i.Name, i.Err)
		})
	case move.SpaceCounted:
		m.showSpace(e)
	case move.NotSetAside:
		m.session.Warn("the gateway needs --vault %s from now on: %v", m.plan.Name, e.Err)
	}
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
	for _, seconds := range r.Behind.Seconds {
		m.session.say("Only the old vault can restore %s. The log goes on in the new one from its next base.", seconds)
	}
	if r.Lost > 0 {
		m.session.say("NOT CARRIED: %s; the warnings name each.", prose.Plural(int(r.Lost), "item"))
	}
	for _, doubt := range r.Doubts {
		m.session.say("NOT PROVEN to be complete: %s.", doubt)
	}
}

// conclude ends a run whose passes have ended.
func (m *mover) conclude(out move.Outcome) error {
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
	for _, c := range m.move.OldLocks() {
		m.session.Warn("no run will renew the locks of the old vault's copy at %s, so it is locked only until %s; to copy the new vault there now: %v",
			c.Place(), health.Date(c.Former.LockedUntil, m.session.Clock()), remedy.Command{"offsite", "run"})
	}
	for _, advice := range move.Stranded(m.plan.Home, m.plan.Name) {
		m.session.Warn("%s", advice)
	}
	var todo []messages.Todo
	if m.copy == nil {
		m.session.say("\nVault %s is moved. On this machine the name %s now means the new vault, for jobs, watch, gateway and access keys too.",
			m.plan.Name, m.plan.Name)
		m.showBehind(r.Behind)
		todo = todoOf(m.move.Todo(m.plan, out))
	} else {
		m.concludeCopy(r)
		todo = todoOf(m.move.SetInterimAside())
		todo = append(todo, todoOf(m.move.TodoAfterCopy(m.plan, out, m.ofSetup))...)
	}
	if m.ofSetup { // it ends with a list of its own, which has the kit
		m.forSetup = slices.Concat(m.session.left, todo)
		m.emitEnd(nil)
		return nil
	}
	todo = slices.Concat(m.session.papersOf(m.plan.Charter), m.session.left, todo)
	m.session.say("\nWhat you still have to do:")
	m.session.showTodo(todo)
	if m.emitEnd(todo); len(out.Undone) > 0 {
		return exit.WithHint(errors.New("the vault is moved, but "+out.Undone[0]), exit.Attention, "the list above has all that is left")
	}
	if m.unsaved {
		return exit.WithHint(errors.New("the vault is moved, but a job has not saved today's files"), exit.Attention, "the list above has all that is left")
	}
	return m.errUnfinished()
}

// concludeLate ends a run of --late.
func (m *mover) concludeLate(out move.Outcome) error {
	r := m.move.Result
	m.showResult(r)
	if m.emitEnd(nil); r.Lost > 0 {
		return exit.WithHint(fmt.Errorf("%s could not be carried", prose.Plural(int(r.Lost), "item")), exit.Unread, "the warnings say why")
	}
	if !r.Proven() {
		return exit.WithHint(errors.New("the old vault may have data that the new one lacks"), exit.Network, "remove the cause that is named above, and run the same command again")
	}
	if !r.Behind.Quorum && m.copy == nil {
		m.session.showTodo(todoOf(m.move.EndOfOld(out)))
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
	item(b.NoRoom > 0, fmt.Sprintf("the snapshots and held states that did not fit (%d), with their holds", b.NoRoom))
	item(b.Buckets, "the buckets, which did not fit, with their locks")
	item(len(m.move.Leave) > 0, "the strict holds and locks of "+strings.Join(m.move.Leave, ", "))
	item(len(m.move.Skip) > 0, "the data of "+strings.Join(m.move.Skip, ", "))
	if b.Quorum {
		m.session.say("The old vault keeps its space until its data is deleted in the usual way, with its waiting times.")
	} else {
		m.session.say("The old vault has no quorum, so nothing can be deleted from it, and it keeps its space on the remaining nodes.")
	}
	m.session.say("Anyone who has the old words can still read the old vault, but not the new one.")
}
