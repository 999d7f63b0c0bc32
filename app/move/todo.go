package move

import (
	"slices"

	"holdfast/app/setup"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
	"holdfast/recovery/resume"
	"holdfast/vault/oldvault"
)

// Task is a step that is left to a person.
type Task struct {
	Kind    string
	Message string
	Items   []string // commands
}

// Todo returns what is left to a person after the switch. The plan has the new vault's charter.
func (m *Move) Todo(plan *setup.Plan, out Outcome) (all []Task) {
	r := m.Result
	add := func(kind, text string, items ...string) {
		all = append(all, Task{Kind: kind, Message: text, Items: prose.ListOf(items)})
	}
	for _, text := range out.Undone {
		add("fix_switch", "Fix this: "+text+".")
	}
	if len(plan.Charter.Guardians) > 0 {
		add("tell_guardians", "Ask each guardian to confirm their share of the new vault. An invited one needs no flags:",
			remedy.Command{"guardian", "confirm", "--key", "FILE", "--vault", m.New.String(), "--bootstrap", "ADDR"}.String())
	}
	late := remedy.Command{"vault", "move", "--late", "--vault", m.Name}.Step()
	devices := slices.DeleteFunc(slices.Clone(r.Behind.Devices), func(d Device) bool { return isReplaced(plan, d) })
	for _, d := range devices {
		commands := []string{remedy.Command{"vault", "join", "--name", "NAME", "--rights", string(d.Rights), "--phrase-file", "NEW-KIT"}.String()}
		if d.Gateway {
			add("copy_late", "If a gateway still runs on device "+d.Name+", stop it. Then carry its last writes, on this machine:", late.String())
			commands = append(commands, remedy.Command{"serve", "s3", "--vault", "NAME", "--take-over", "--phrase-file", "NEW-KIT"}.String())
		}
		add("join_device", "Device "+d.Name+" still uses the old vault. If it is yours, it must join the new one, and name that in its jobs"+
			prose.Mark(len(r.Behind.Seconds) > 0, ". Until then, no later second of a database on it can be restored")+
			prose.Mark(d.Gateway, ". Copy its s3-keys.toml and ipfs-tokens.toml into the new vault's folder")+":", commands...)
	}
	if len(devices) > 0 {
		add("copy_late", "Afterwards carry the backups that those devices have made meanwhile:", late.String())
	}
	add("restart", "Restart a gateway, watch, web UI or mount that you have started by hand.")
	add("keep_old", "Keep the old nodes until the new kit is off this machine and the new vault passes this check"+prose.Mark(r.Thin, ", which it does not yet")+":",
		remedy.Command{"status", "--exit-code", "--vault", m.Name}.String())
	if SourceOf(m.Home, m.New).Whole && destination.Any(m.Home, m.Name) {
		add("keep_old_kit", "Keep the old kit as long as the old vault has off-site copies. Check that each copy of the new vault becomes complete:", remedy.Command{"offsite", "list", "--vault", m.Name}.String())
	}
	return append(all, m.EndOfOld(out)...)
}

// isReplaced reports whether a device is a lost machine whose work this one has taken over.
func isReplaced(plan *setup.Plan, d Device) bool {
	record, _ := plan.Successor().Book().Load() // without it the device is listed
	return slices.ContainsFunc(record.Machines, func(l resume.Lost) bool { return l.IsGone() && l.Device == d.Key })
}

// EndOfOld returns the last steps of a move: how the old vault's space comes back, or why it must not yet.
// Whether an off-site copy makes up for a gap is left to status.
func (m *Move) EndOfOld(out Outcome) []Task {
	old, _ := oldvault.Finished(m.Home, m.Old)
	var writes oldvault.Writes
	if old.Carried != nil {
		writes = old.Carried.Writes
	}
	check := []string{remedy.Command{"status", "--vault", m.OldName}.String()}
	switch gap, isOpen := old.Gap(writes); {
	case isOpen:
		keep := "Keep the old kit, and let no operator evict the old vault"
		if m.IsOnOwnDisks() {
			keep = "Keep the old kit and the old vault"
		}
		return []Task{{Kind: "keep_old_vault", Message: keep + ", because " + gap.Why + ". This says how to go on:", Items: check}}
	case m.Result.Behind.Quorum:
		return []Task{{Kind: "end_old", Message: "Then end the old vault, which still takes space, and keep the old kit until that is done. This says how:", Items: check}}
	case m.Result.Thin || m.IsOnOwnDisks() || out.WasDone:
		return []Task{{Kind: "end_old", Message: "Keep the old kit until then. Afterwards this says how to end the old vault:", Items: check}}
	}
	evict := oldvault.Eviction(m.Old)
	return []Task{{Kind: "evict_old", Message: "The new vault has everything. To get the old vault's space back, " + evict.Text + ":", Items: []string{evict.Command.String()}}}
}
