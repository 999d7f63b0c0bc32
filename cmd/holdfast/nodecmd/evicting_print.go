package nodecmd

import (
	"context"
	"fmt"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/visible"
	"holdfast/node/backupwatch"
	"holdfast/node/evict"
	"holdfast/placement/margin"
)

// evictFactsMessage is what node evict shows of a vault before it changes anything.
type evictFactsMessage struct {
	Vault      string    `json:"vault"`
	Bytes      int64     `json:"bytes"`                // on this node
	LastBackup *cli.Time `json:"last_backup,omitzero"` // or commit of the buckets
	Held       int       `json:"held"`                 // snapshots with an unexpired hold
	Strict     int       `json:"strict"`               // of these, with a strict one
	HeldUntil  *cli.Time `json:"held_until,omitzero"`  // the end of the last of those holds
	Unread     bool      `json:"unread"`               // a part of the history could not be read
	Silent     []string  `json:"silent"`               // members that have not answered, and may know a newer backup

	Before *margin.Margin `json:"margin_with,omitzero"`    // absent on a node that is no member
	After  *margin.Margin `json:"margin_without,omitzero"` // once this node's shards are gone

	Participant string `json:"participant,omitempty"`  // whose vault it is, in a closed network
	Newest      string `json:"newest_vault,omitempty"` // of that participant, if that one has a newer backup
}

func (evictFactsMessage) MessageType() string { return "node_evict_facts" }

// evictionMessage is the stage of one eviction.
type evictionMessage struct {
	Vault    string    `json:"vault"`
	Operator string    `json:"operator,omitempty"` // if another node evicts the vault
	Stage    string    `json:"stage"`              // notice, trash, erased, cancelled or withdrawn; of another node, notice or evicted
	Ends     *cli.Time `json:"ends,omitzero"`      // of the notice or the trash time, if the node runs until then
	Untold   []string  `json:"untold,omitempty"`   // members that have not taken the notice yet
}

func (evictionMessage) MessageType() string { return "node_evict" }

func dateText(t time.Time) string { return t.Local().Format(time.DateOnly) }

func (e *evictCommand) printFacts(vault ident.CID, o evict.Outcome, rows vaultRows) {
	f, participant := o.Facts, ""
	if owner := rows[vault.String()].Owner; owner != nil {
		participant = owner.Label
	}
	newest, isOlder := rows.newestOf(vault.String())
	e.Report(evictFactsMessage{
		Vault: vault.String(), Bytes: f.Stored, LastBackup: cli.TimeIfSet(f.LastBackup), Held: f.Held, Strict: f.Strict,
		HeldUntil: cli.TimeIfSet(f.HeldUntil), Unread: f.Unread, Silent: prose.ListOf(f.Silent), Before: o.With, After: o.Without,
		Participant: participant, Newest: newest.ID,
	}, func() {
		if vault != e.vaults[0] {
			e.Printf("\n")
		}
		e.printRow("vault", vault.String())
		if participant != "" {
			e.printRow("owner", visible.Text(participant))
		}
		e.printRow("stored here", prose.FormatSize(f.Stored))
		e.printRow("last backup", lastBackupText(f, o.Now))
		if isOlder {
			e.printRow("newer vault", backupwatch.ShortID(newest.ID)+" has a backup of "+dateText(newest.LastBackup))
			e.printRow("", "only the owner knows whether that vault has this one's history")
		}
		e.printRow("holds", holdsText(f))
		if o.With == nil {
			e.printRow("margins", "unknown, since this node is no member; a member's node status shows them")
		} else {
			e.printRow("with you", o.With.String())
			e.printRow("without you", o.Without.String())
		}
		if len(f.Silent) > 0 {
			e.printRow("no answer", prose.Some(f.Silent)+", who may know a newer backup")
		}
		for _, r := range o.Heard {
			e.printRow("also", heardText(r))
		}
	})
}

func (e *evictCommand) printRow(label, text string) {
	const labelWidth = 13
	for _, line := range prose.Fold(text, "", e.Width()-labelWidth) {
		e.Printf("%-*s%s\n", labelWidth, label, line)
		label = ""
	}
}

func lastBackupText(f evict.Facts, now time.Time) string {
	const partly = "a part of the history could not be read"
	switch {
	case f.LastBackup.IsZero() && f.Unread:
		return "unknown: " + partly
	case f.LastBackup.IsZero():
		return "none"
	}
	age := "less than a day"
	if days := int(now.Sub(f.LastBackup).Hours() / 24); days > 0 {
		age = prose.Plural(days, "day")
	}
	return fmt.Sprintf("%s (%s ago)%s", dateText(f.LastBackup), age, prose.Mark(f.Unread, ", or later: "+partly))
}

func holdsText(f evict.Facts) string {
	if f.Held == 0 {
		return "none" + prose.Mark(f.Unread, " found")
	}
	strict := prose.Mark(f.Strict > 0, fmt.Sprintf(" (%d strict)", f.Strict))
	return fmt.Sprintf("on %s%s, the longest until %s", prose.Plural(f.Held, "snapshot"), strict, dateText(f.HeldUntil))
}

func heardText(r evict.Report) string {
	if r.Notice.Evicted {
		return fmt.Sprintf("%s evicted it on %s", r.Name, dateText(r.Notice.End()))
	}
	return fmt.Sprintf("%s has given notice until %s", r.Name, dateText(r.Notice.End()))
}

func stageMessage(r evict.Record, untold []string) evictionMessage {
	m := evictionMessage{Vault: r.Vault.String(), Stage: string(r.Stage), Untold: untold}
	if r.Stage == evict.StageNotice || r.Stage == evict.StageTrash {
		m.Ends = cli.TimeIfSet(r.Ends)
	}
	return m
}

func stageText(r evict.Record, now time.Time) string {
	switch {
	case r.Stage == evict.StageNotice && r.Due(now):
		return "the notice has ended; the data stays until you confirm"
	case r.Stage == evict.StageNotice:
		return "notice is given until " + dateText(r.Ends) + "; a new backup or commit cancels it"
	case r.Stage == evict.StageTrash:
		return "the vault is evicted; its space returns from " + dateText(r.Ends)
	case r.Stage == evict.StageErased:
		return "the vault is evicted, and its shards are erased"
	case r.Stage == evict.StageCancelled:
		return "a new backup or commit cancelled the notice on " + dateText(r.Since)
	}
	return "the eviction is withdrawn; the node restores what its trash has of the vault"
}

// printStages ends with one next command for all vaults that are at the same stage.
func (e *evictCommand) printStages(all []evict.Outcome) {
	var due, noticed, evicted []ident.CID
	for _, o := range all {
		switch r := o.Record; {
		case r.Stage == evict.StageNotice && r.Due(o.Now):
			due = append(due, r.Vault)
		case r.Stage == evict.StageNotice:
			noticed = append(noticed, r.Vault)
		case r.Evicted():
			evicted = append(evicted, r.Vault)
		}
		e.printStage(o)
	}
	if len(due) > 0 {
		e.Annotatef("next: %v\n", e.again(due...).With("--confirm"))
	}
	if len(noticed) > 0 {
		e.Annotatef("next: keep the node running, and after that day run:\n  %v\n", e.again(noticed...).With("--confirm"))
	}
	if len(evicted) > 0 {
		e.Annotatef("to take the vault%s again:\n  %v\n", prose.Mark(len(evicted) > 1, "s"), e.again(evicted...).With("--cancel"))
	}
}

func (e *evictCommand) printStage(o evict.Outcome) {
	r := o.Record
	e.Report(stageMessage(r, o.Untold), func() {
		if len(e.vaults) > 1 {
			e.Printf("vault %s\n", r.Vault)
		}
		e.PrintSentence(stageText(r, o.Now))
		if len(o.Untold) > 0 && r.Stands() {
			e.Warn("not told yet: %s; the node keeps trying, but tell them yourself too", prose.Some(o.Untold))
		}
	})
}

func (e *evictCommand) list(ctx context.Context) error {
	o, err := e.order(ctx, evict.List, ident.CID{})
	if err != nil {
		return err
	}
	listed := 0
	show := func(m evictionMessage, text string) {
		listed++
		e.Reportf(m, "vault %s\n  %s\n", m.Vault, text)
	}
	for _, r := range o.Own {
		if r.Stage != evict.StageWithdrawn {
			show(stageMessage(r, nil), stageText(r, o.Now))
		}
	}
	for _, r := range o.Heard {
		m := evictionMessage{Vault: r.Vault.String(), Operator: r.Name, Stage: string(evict.StageNotice), Ends: cli.TimeIfSet(r.Notice.End())}
		if r.Notice.Evicted {
			m.Stage, m.Ends = "evicted", nil
		}
		show(m, heardText(r))
	}
	if listed == 0 {
		e.Say("no vault is being evicted; list the vaults with %v", remedy.Command{"node", "usage"})
	}
	return nil
}
